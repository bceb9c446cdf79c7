import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Replays } from '../client/informer/replays.ts'
import { resources } from '../client/resources.ts'
import type { ControllerFactory } from './contract.ts'
import { loopCluster, type LoopCluster } from './fixture.ts'
import { garbageCollector } from './garbage/controller.ts'

const at = { namespace: 'default' }
const NAMES = ['a', 'b', 'c', 'd', 'e', 'f']

/** Two of these fill one step of a replay. */
async function createLargeMaps(cluster: LoopCluster, metadata = {}) {
  for (const name of NAMES)
    await cluster.create(resources.configmaps, {
      metadata: { name, ...metadata },
      data: { color: 'red', padding: 'x'.repeat(600_000) },
    })
}

const paint = ({ client }: LoopCluster, name: string) =>
  client.patch(resources.configmaps, name, { type: 'merge', body: { data: { color: 'blue' } } }, at)

test('an informer reports each object once to a handler whose replay is interrupted by changes', async () => {
  await using cluster = await loopCluster([])
  await createLargeMaps(cluster)
  const [replays, seen] = [new Replays(), [] as string[]]
  const maps = cluster.client.informer(resources.configmaps, at)
  replays.collect(() =>
    maps.onEvent(({ type, object }) => seen.push(`${type} ${object.metadata.name} ${object['data'].color}`)),
  )
  assert.deepEqual(seen.splice(0), ['add a red', 'add b red'])
  for (const name of ['b', 'c']) await paint(cluster, name)
  await cluster.client.delete(resources.configmaps, 'd', at)
  await replays.finish(() => true)
  await paint(cluster, 'f')
  assert.deepEqual(seen, ['update b blue', 'add c blue', 'add e red', 'add f red', 'update f blue'])
})

test('an informer completes an index that is read before the end of its replay', async () => {
  await using cluster = await loopCluster([])
  await createLargeMaps(cluster)
  const replays = new Replays()
  const maps = cluster.client.informer(resources.configmaps, at)
  replays.collect(() => maps.addIndex('color', (map) => [map['data'].color]))
  assert.equal(replays.isDone, false)
  for (const name of ['a', 'e']) await paint(cluster, name)
  const find = (color) =>
    maps
      .byIndex('color', color)
      .map(({ metadata }) => metadata.name!)
      .sort((a, b) => a.localeCompare(b))
  assert.deepEqual(
    [find('red'), find('blue')],
    [
      ['b', 'c', 'd', 'f'],
      ['a', 'e'],
    ],
  )
})

test('the engine starts a controller in steps, and reconciles only after its handlers have seen all objects', async () => {
  await using cluster = await loopCluster([])
  await createLargeMaps(cluster)
  let seen = 0
  const reconciled: string[] = []
  const controller: ControllerFactory = ({ client, enqueue }) => ({
    name: 'test',
    start() {
      client.informer(resources.configmaps, at).onEvent(({ object }) => {
        seen++
        enqueue(object.metadata.name!)
      })
    },
    reconcile: async (key) => void reconciled.push(`${key} after ${seen}`),
  })
  cluster.engine.add({ id: 'large', client: cluster.client }, [controller])
  assert.equal(seen, 2)
  await cluster.engine.settled('large')
  assert.deepEqual(
    reconciled,
    NAMES.map((name) => `${name} after 6`),
  )
})

test('the garbage collector orphans all dependents of an owner when its start takes several steps', async () => {
  await using cluster = await loopCluster([])
  const { uid } = (await cluster.create(resources.secrets, { metadata: { name: 'owner' } })).metadata
  await createLargeMaps(cluster, { ownerReferences: [{ apiVersion: 'v1', kind: 'Secret', name: 'owner', uid }] })
  await cluster.client.delete(resources.secrets, 'owner', { ...at, propagationPolicy: 'Orphan' })
  cluster.engine.add({ id: 'large', client: cluster.client }, [garbageCollector({})])
  await cluster.until('the owner is gone', async () => !(await cluster.find(resources.secrets, 'default', 'owner')))
  const { items } = await cluster.client.list(resources.configmaps, at)
  assert.deepEqual(
    items.map(({ metadata }) => metadata.ownerReferences?.length ?? 0),
    NAMES.map(() => 0),
  )
})
