import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { findCondition } from '../conditions.ts'
import { loopCluster, type LoopCluster } from '../fixture.ts'
import { microTimestamp } from '../meta.ts'
import type { Node, Pod } from '../objects.ts'
import { isReady } from '../pods.ts'
import { mayEvict, nodeLifecycleController } from './lifecycle.ts'

/** Runs the controller with a fake clock. `pass` advances it while the nodes in `alive` renew their Leases. */
function watched(cluster: LoopCluster) {
  let now = Date.parse('2026-01-01T00:00:00Z')
  const { signal } = new AbortController()
  const log = { debug() {}, info() {}, warn() {}, error() {} }
  const controller = nodeLifecycleController({
    client: cluster.client,
    enqueue() {},
    now: () => now,
    steady: () => now,
    random: () => 0,
    log,
    signal,
  })
  controller.start()
  const renew = async (name: string): Promise<void> => {
    const where = { namespace: 'kube-node-lease' }
    const spec = { holderIdentity: name, renewTime: microTimestamp(now) }
    await cluster.client.patch(
      resources.leases,
      name,
      { type: 'apply', body: { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec } },
      { ...where, fieldManager: 'kubelet' },
    )
    const leases = cluster.client.informer(resources.leases, where)
    await cluster.until('the lease', () => Promise.resolve(sameTime(leases.get(where.namespace, name), spec.renewTime)))
  }
  return {
    renew,
    async pass(seconds: number, alive: readonly string[] = []): Promise<void> {
      for (let left = seconds; left > 0; left -= 10) {
        now += 10_000
        for (const name of alive) await renew(name)
        await controller.reconcile('look')
      }
    },
    async sleep(seconds: number): Promise<void> {
      now += seconds * 1000
      await controller.reconcile('look')
    },
  }
}

const sameTime = (lease: KubeObject | undefined, time: string): boolean =>
  (lease?.['spec'] as { renewTime?: string } | undefined)?.renewTime === time

async function ready(cluster: LoopCluster, name: string): Promise<void> {
  const node = (await cluster.create(resources.nodes, { metadata: { name } })) as Node
  await reportReady(cluster, node)
}

async function reportReady(cluster: LoopCluster, node: Node): Promise<void> {
  const status = { ...node.status, conditions: [{ type: 'Ready', status: 'True', reason: 'KubeletReady' }] }
  await cluster.client.update(resources.nodes, { ...node, status }, { subresource: 'status' })
  const nodes = cluster.client.informer<Node>(resources.nodes)
  await cluster.until('the informer', () =>
    Promise.resolve(findCondition(nodes.get('', node.metadata.name!)?.status?.conditions, 'Ready')?.status === 'True'),
  )
}

test('a node without heartbeats becomes unreachable, its pods become not ready, and it can recover', async () => {
  await using cluster = await loopCluster([])
  for (const name of ['quiet', 'lively', 'bare']) await ready(cluster, name)
  await cluster.create(resources.serviceaccounts, { metadata: { name: 'default' } })
  const spec = { nodeName: 'quiet', containers: [{ name: 'main', image: 'nginx' }] }
  const pod = (await cluster.create(resources.pods, { metadata: { name: 'web' }, spec })) as Pod
  const running = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
  await cluster.client.update(
    resources.pods,
    { ...pod, status: running },
    { namespace: 'default', subresource: 'status' },
  )
  const time = watched(cluster)
  const find = async (name: string) => (await cluster.find(resources.nodes, '', name)) as Node
  const state = async (name: string) => {
    const node = await find(name)
    const taints = node.spec?.taints?.filter(({ effect }) => effect === 'NoExecute').map(({ key }) => key) ?? []
    return [findCondition(node.status?.conditions, 'Ready')?.status, ...taints]
  }

  await time.renew('quiet')
  await time.pass(40, ['lively'])
  assert.deepEqual(await state('quiet'), ['True'])
  // The controller was not running during that hour.
  await time.sleep(3600)
  assert.deepEqual(await state('quiet'), ['True'])
  await time.pass(30, ['lively'])
  assert.deepEqual(await state('quiet'), ['Unknown', 'node.kubernetes.io/unreachable'])
  assert.deepEqual(await state('lively'), ['True'])
  assert.deepEqual(await state('bare'), ['True'])
  assert.equal(isReady((await cluster.find(resources.pods, 'default', 'web')) as Pod), false)

  await reportReady(cluster, await find('quiet'))
  await time.pass(10, ['quiet', 'lively'])
  assert.deepEqual(await state('quiet'), ['True'])
})

test('pods are not evicted when most nodes are unreachable', () => {
  assert.deepEqual(
    [
      [0, 1],
      [1, 2],
      [1, 3],
      [1, 4],
      [2, 5],
      [3, 6],
    ].map(([some, all]) => mayEvict(some!, all!)),
    [false, true, true, false, false, true],
  )
})
