/** A virtual cluster with some host nodes to itself, which also uses the shared nodes. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import {
  createCluster,
  createVirtualCluster,
  resources,
  type HostCluster,
  type TestVirtualCluster,
} from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
const KEY = 'tenantry.dev/virtual-cluster'
const VALUE = 'tenantry.team-a'
const [SHARED, OWN] = ['node-1', 'node-2']

suite('some nodes for itself', () => {
  let host: HostCluster
  let owner: TestVirtualCluster
  let other: TestVirtualCluster
  before(async () => {
    host = await createCluster({ nodes: 2 })
    const body = {
      metadata: { labels: { [KEY]: VALUE } },
      spec: { taints: [{ key: KEY, value: VALUE, effect: 'NoSchedule' }] },
    }
    await eventually('the node exists', () =>
      host.client.patch(resources.nodes, OWN!, { type: 'merge', body }).catch(() => undefined),
    )
    const isolation = { tolerations: [{ key: KEY, value: VALUE }] }
    owner = await createVirtualCluster({ host, name: 'team-a', isolation })
    other = await createVirtualCluster({ host, name: 'team-b' })
    for (const { client } of [owner, other])
      await eventually('pods have an account', () => client.get(resources.serviceaccounts, 'default', at))
  })
  after(async () => {
    for (const one of [other, owner, host]) await one?.[Symbol.asyncDispose]()
  })

  const run = ({ client }: TestVirtualCluster, name: string, spec: object) =>
    client.create(
      resources.pods,
      { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } },
      at,
    )
  const statusOf = async ({ client }: TestVirtualCluster, name: string) => {
    const { spec, status } = await client.get(resources.pods, name, at)
    return {
      node: spec.nodeName as string | undefined,
      ...(status as { phase: string; conditions?: readonly { message?: string }[] }),
    }
  }

  test('its pods run on both', async () => {
    for (const [name, nodeSelector, node] of [
      ['near', { [KEY]: VALUE }, OWN],
      ['far', { 'kubernetes.io/hostname': SHARED! }, SHARED],
    ] as const) {
      await run(owner, name, { nodeSelector })
      const pod = await eventually(`${name} runs`, async () => {
        const now = await statusOf(owner, name)
        return now.phase === 'Running' && now
      })
      assert.equal(pod.node, node)
    }
  })

  for (const [name, toleration] of Object.entries({
    named: { key: KEY, operator: 'Exists' },
    alike: { key: KEY, value: VALUE },
    blanket: { operator: 'Exists' },
  }))
    test(`pods of others do not get there by a toleration: ${name}`, async () => {
      await run(other, name, { nodeSelector: { [KEY]: VALUE }, tolerations: [toleration] })
      await eventually('the pod is Pending because of the taint', async () => {
        const { phase, conditions = [] } = await statusOf(other, name)
        return phase === 'Pending' && conditions.some(({ message }) => /taint/.test(message ?? ''))
      })
    })
})
