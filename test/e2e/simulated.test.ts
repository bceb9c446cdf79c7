/** kubectl's output for pods on simulated nodes, on the host and in a virtual cluster. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { resources } from '../../src/index.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { findKubectl, skipWithout } from '../support/kubernetes.ts'

const program = findKubectl()

suite('pods in which nothing runs', { skip: skipWithout(program, 'kubectl') }, () => {
  let chain: Chain
  before(async () => {
    chain = await startChain('namespaces', 1)
    await chain.run('web')
    await chain.host.client.create(resources.pods, podOf('web'), at)
    await eventually(
      'the pod runs',
      async () => (await chain.host.client.get(resources.pods, 'web', at))['status'].phase === 'Running',
    )
  })
  after(() => chain[Symbol.asyncDispose]())

  for (const side of ['host', 'tenant'] as const) {
    test(side, async () => {
      using kubectl = new Kubectl(program!, chain[side].kubeconfig)
      for (const words of ['exec web -- true', 'attach web', 'cp /etc/hostname web:/tmp/x', 'port-forward web :80']) {
        const { stderr, code } = await kubectl.try(words)
        assert.equal(code, 1, words)
        assert.match(stderr, /node node-1 is simulated: no program runs in its pods/, words)
      }
    })
  }
})
