/**
 * Injects random, concurrent host faults on a real control plane. After each round, every tenant has exactly its
 * expected host objects, and no foreign object has changed.
 *
 * TENANTRY_STORM_ROUNDS sets the number of rounds, and TENANTRY_STORM_SEED the seed.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'
import { ADDED_KEY_PREFIX, findDifferences, snapshotForeignObjects } from './storms/differences.ts'
import { Random } from './storms/random.ts'
import type { Tenant } from './storms/tenant.ts'
import { at, World } from './storms/world.ts'
import { readSeed } from '../support/seed.ts'

const programs = findControlPlane()
const rounds = Number(process.env['TENANTRY_STORM_ROUNDS'] ?? 4)
const seed = readSeed(1, 'TENANTRY_STORM_SEED')
const MINUTE = 60_000

/** The faults that last for one round. Each returns the function that ends it. */
const TROUBLES: Readonly<Record<string, (world: World, random: Random) => Promise<unknown> | (() => void)>> = {
  async 'the manager is killed'(world, random) {
    await delay(random.below(800))
    world.killManager()
  },
  async 'the manager is killed twice'(world, random) {
    world.killManager()
    await delay(random.below(2000))
    world.killManager()
  },
  'the API server is killed': (world) => world.killApiServer(),
  'watches are cut'(world) {
    world.gateway.cuts = true
    return () => (world.gateway.cuts = false)
  },
  'the host pushes back': (world, random) =>
    mishaps(world, () => (random.next() < 0.7 ? { code: 429, headers: { 'retry-after': '1' }, body: '' } : undefined)),
  'responses are lost': (world, random) =>
    mishaps(world, () => (random.next() < 0.2 ? { code: 504, after: true } : undefined)),
  async 'the clock steps'(world, random) {
    await delay(random.below(500))
    world.stepClock((random.below(180) - 90) * MINUTE)
  },
  'host objects are deleted by hand': (world, random) =>
    byHand(world, random, ({ kind, metadata: { name, namespace } }) =>
      world.host.delete(resourceOf(kind!), name!, { namespace: namespace! }),
    ),
  'host objects are edited by hand': (world, random) => byHand(world, random, (object) => edit(world, object, random)),
}

function mishaps(world: World, mishap: World['gateway']['fault']): () => void {
  world.gateway.fault = mishap
  return () => (world.gateway.fault = () => undefined)
}

const resourceOf = (kind: string) => Object.values(resources).find((one) => one.kind === kind)!

/** Tampers with the host objects of busy tenants. */
async function byHand(world: World, random: Random, act: (object: KubeObject) => Promise<unknown>): Promise<void> {
  // The server itself may be unavailable.
  const synced = await world.listSyncedObjects().catch(() => new Map<string, KubeObject[]>())
  const all = [...synced].flatMap(([kind, list]) => (kind === 'Namespace' ? [] : list.map((one) => ({ ...one, kind }))))
  const busy = all.filter(({ metadata }) => metadata.annotations!['tenantry.dev/cluster'] !== 'tenantry/calm')
  for (const object of random.some(busy, 6)) {
    // The object may have been deleted, or the server may be unavailable.
    await act(object).catch(() => undefined)
    await delay(random.below(100))
  }
}

/** The uids of the host objects whose values were replaced. The syncer yields to a host that replaces them again. */
const replaced = new Set<string>()

/** Adds a key, which the syncer keeps, and replaces the tenant's values, which it restores. */
function edit(world: World, { kind, metadata, data }: KubeObject, random: Random): Promise<unknown> {
  const mine = `${ADDED_KEY_PREFIX}${random.below(1e9)}`
  const tenantKeys = replaced.has(metadata.uid!) ? [] : Object.keys(data ?? {})
  replaced.add(metadata.uid!)
  const body =
    kind === 'Pod' || kind === 'Service'
      ? { metadata: { labels: { [mine]: 'yes' }, annotations: { 'tenantry.dev/applied': mine } } }
      : { data: Object.fromEntries([mine, ...tenantKeys].map((key) => [key, btoa(mine)])) }
  const { name, namespace } = metadata
  return world.host.patch(resourceOf(kind!), name!, { type: 'merge', body }, { namespace: namespace! })
}

test(`storms, ${rounds} of them, seed ${seed}`, { skip: skipWithout(programs, 'a control plane') }, async (t) => {
  await using world = await World.start(programs!)
  // The host administrator's objects, which have the same names as tenant objects.
  const own = { metadata: { name: 'x', labels: { app: 'x' } }, data: { of: 'the operator' } }
  await world.host.create(resources.configmaps, own, at)
  const calm = await world.tenant('calm', 'single')
  const tenants = [await world.tenant('one', 'namespaces'), await world.tenant('two', 'single')]
  for (const tenant of [calm, ...tenants]) await tenant.settle()
  await converged(world, [calm, ...tenants])
  const others = async (): Promise<string[]> => {
    const { items } = await world.host.list(resources.configmaps, at)
    const synced = [...(await world.listSyncedObjects()).values()].flat()
    return snapshotForeignObjects([
      ...items.filter(({ metadata }) => metadata.labels?.['tenantry.dev/managed-by'] === undefined),
      ...synced.filter(({ metadata }) => metadata.annotations!['tenantry.dev/cluster'] === 'tenantry/calm'),
    ])
  }
  const before = await others()
  assert.ok(before.length > 20)

  await t.test('a restarted manager reports that a port is taken, and serves the cluster on another', async () => {
    const { port } = tenants[0]
    await using other = createServer((socket) => socket.destroy())
    await eventually('another program has the port', () => {
      world.killManager()
      return once(other.listen(port, '127.0.0.1'), 'listening')
    })
    await converged(world, [calm, ...tenants])
    const { items } = await eventually('an event reports the move', async () => {
      const list = await world.host.list(resources.events, { ...at, fieldSelector: 'reason=PortChanged' })
      return list.items.length > 0 && list
    })
    assert.match(items.map(({ message }) => message).join(), new RegExp(`from port ${port} to port ${tenants[0].port}`))
  })

  for (let round = 0; round < rounds; round++) {
    const random = new Random(seed + round)
    const troubles = random.some(Object.keys(TROUBLES), 1 + random.below(3))
    const started = Date.now()
    const ends: unknown[] = []
    const storm = new AbortController()
    const busy = tenants.map((tenant, i) => tenant.hurry(new Random(10 * (seed + round) + i), storm.signal))
    try {
      const under = troubles.map(async (name) => TROUBLES[name]!(world, random))
      await delay(500 + random.below(1500))
      ends.push(...(await Promise.all(under)))
    } finally {
      storm.abort()
      await Promise.all(busy)
    }
    for (const end of ends) if (typeof end === 'function') (end as () => void)()
    try {
      await converged(world, [calm, ...tenants])
      assert.deepEqual(await others(), before)
    } catch (error) {
      t.diagnostic(
        `again: TENANTRY_STORM_SEED=${seed + round} TENANTRY_STORM_ROUNDS=1: ${troubles.join(', ')}\n${await world.describeFailure()}`,
      )
      throw error
    }
    // A diagnostic would appear only after the last round, and 500 rounds take over an hour.
    console.log(`${round}: ${troubles.join(', ')}: ${Date.now() - started} ms`)
  }

  for (const { name } of [calm, ...tenants]) await world.host.delete(resources.virtualclusters, name, at)
  await eventually(
    'no synced object remains',
    async () => [...(await world.listSyncedObjects()).values()].flat().length === 0,
  )
})

async function converged(world: World, tenants: readonly Tenant[]): Promise<void> {
  let last: readonly string[] = []
  await eventually('the host and the tenants converge', async () => {
    last = ['a server does not respond']
    await world.followMovedPorts()
    const host = await world.listSyncedObjects()
    const all = await Promise.all(
      tenants.map(async (one) => findDifferences(`tenantry/${one.name}`, await one.all(), host)),
    )
    last = all.flat()
    return last.length === 0
  }).catch((error: unknown) => {
    throw new Error(`${(error as Error).message}: ${last.join('\n')}`, { cause: error })
  })
}
