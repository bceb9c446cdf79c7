import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster, resources } from '../../index.ts'
import { ACTIVATOR_SELECTOR, ActivatorSlices, getSliceCluster } from './activator-slices.ts'

test('ActivatorSlices lists the host once for concurrent purges, and again for a later one', async (t) => {
  await using host = await createCluster({ nodes: 0, controllers: 'none' })
  const slices = new ActivatorSlices({ host: host.client })
  await slices.ready()
  for (const name of ['a', 'b', 'c', 'kept'])
    await slices.write(slices.build(`team/${name}`, { namespace: 'default', name, uid: name }, '192.0.2.1', []))
  const list = t.mock.method(host.client, 'list')
  await Promise.all([slices.purge('team/a'), slices.purge('team/b')])
  await slices.purge('team/c')
  assert.equal(list.mock.callCount(), 2)
  const { items } = await host.client.list(resources.endpointslices, { labelSelector: ACTIVATOR_SELECTOR })
  assert.deepEqual(items.map(getSliceCluster), ['team/kept'])
})
