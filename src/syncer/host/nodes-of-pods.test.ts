import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../test/support/eventually.ts'
import { createCluster, resources } from '../../index.ts'
import { NodesOfPods } from './nodes-of-pods.ts'

test('NodesOfPods keeps the address of a node while one of its pods reports it', async () => {
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  const at = { namespace: 'default' }
  const { client } = cluster
  const informer = client.informer(resources.pods)
  const nodes = new NodesOfPods(informer, { now: () => 0, steady: () => 0 })
  const notified = new Set<string>()
  informer.onEvent(({ type, object }) => notified.add(`${type} ${object.metadata.name}`))
  await nodes.ready()
  await client.create(resources.serviceaccounts, { metadata: { name: 'default' } }, at)
  const addresses = async (after: string) => {
    await eventually(after, () => notified.has(after))
    return nodes.get('', 'one')!['status'].addresses.map(({ address }: { address: string }) => address)
  }
  const run = (name: string) =>
    client.create(
      resources.pods,
      { metadata: { name }, spec: { nodeName: 'one', containers: [{ name: 'c', image: 'i' }] } },
      at,
    )
  for (const name of ['a', 'b', 'c']) {
    await run(name)
    assert.deepEqual(await addresses(`add ${name}`), ['one'])
  }
  const status = { hostIP: '192.0.2.1', hostIPs: [{ ip: '192.0.2.1' }] }
  await client.patch(resources.pods, 'b', { type: 'merge', body: { status } }, { ...at, subresource: 'status' })
  assert.deepEqual(await addresses('update b'), ['192.0.2.1', 'one'])
  await client.delete(resources.pods, 'a', { ...at, gracePeriodSeconds: 0 })
  assert.deepEqual(await addresses('delete a'), ['192.0.2.1', 'one'])
  await client.delete(resources.pods, 'b', { ...at, gracePeriodSeconds: 0 })
  assert.deepEqual(await addresses('delete b'), ['one'])
})
