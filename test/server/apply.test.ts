/** Compares server-side apply through kubectl with the responses of a real kube-apiserver. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { startCluster } from '../../src/cluster/cluster.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { memoryStore } from '../../src/store/memory.ts'
import { readResults, runScenario } from './apply/scenario.ts'
import { Kubectl } from '../support/kubectl.ts'
import { findKubectl, skipWithout } from '../support/kubernetes.ts'

const program = findKubectl()

suite('kubectl apply --server-side', { skip: skipWithout(program, 'kubectl') }, () => {
  test('responses, objects and managed fields are those of a real API server', async () => {
    const silent = { debug() {}, info() {}, warn() {}, error() {}, child: () => silent }
    const runtime = new Runtime({ log: silent, store: memoryStore() })
    const logs = () => ''
    await using cluster = await startCluster({ runtime, id: 'apply', name: 'apply', controllers: () => [], logs })
    using kubectl = new Kubectl(program!, cluster.kubeconfig)
    const wanted = readResults()
    const results = await runScenario(kubectl)
    for (const [i, response] of results.entries())
      assert.deepEqual(response, wanted[i], `step ${i + 1}: ${response.run}`)
    assert.equal(results.length, wanted.length)
  })
})
