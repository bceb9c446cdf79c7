import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTick } from 'node:timers/promises'
import { createSequence, readSeed } from '../../../test/support/seed.ts'
import { getShard } from '../replicas/shards.ts'
import { WorkerPool } from './pool.ts'

const strike = { time: '2027-01-01T00:00:00Z', cause: 'Crash', work: 'ControlPlane' }
const FACTS = {
  shared: {},
  suspect: { quarantine: { suspicion: { time: strike.time, delayed: false } } },
  quarantined: { quarantine: { strikes: { a: strike, b: strike } } },
  dedicated: { wantsOwnWorker: true },
}
const CLUSTERS = Array.from({ length: 400 }, (_, i) => `team/c${i}`).filter((cluster) => getShard(cluster) < 2)

/** The workers only record what they serve, and fail the test if two serve one cluster. */
function createPool({ maxWorkers = Infinity, random = () => 0 } = {}) {
  const facts = new Map<string, object>()
  const pinned = new Set<string>()
  const servers = new Map<string, string>()
  const running = new Set<string>()
  const wait = async () => {
    for (let ticks = Math.floor(random() * 4); ticks > 0; ticks--) await nextTick()
  }
  const listClusters = (unit) => CLUSTERS.filter((cluster) => cluster === unit || getShard(cluster) === unit)
  const createWorker = ({ name, kind }) => {
    assert.ok(!running.has(name), `two workers have the name ${name}`)
    running.add(name)
    const units = new Set()
    const serve = async (clusters: string[]) => {
      for (const cluster of clusters)
        assert.equal(servers.get(cluster), undefined, `${name} is the second to serve ${cluster}`)
      for (const cluster of clusters) servers.set(cluster, name)
    }
    return {
      name,
      kind,
      units,
      live: { name },
      take(added, elsewhere = []) {
        for (const unit of added) units.add(unit)
        return serve(added.flatMap(listClusters).filter((cluster) => !elsewhere.includes(cluster)))
      },
      rejoin: (cluster) => serve([cluster]),
      async release(unit) {
        await wait()
        if (pinned.has(unit)) return false
        units.delete(unit)
        for (const cluster of listClusters(unit)) if (servers.get(cluster) === name) servers.delete(cluster)
        return true
      },
      stop: () => wait().then(() => void running.delete(name)),
    }
  }
  const pool = new WorkerPool({
    sharedCount: 2,
    clock: { after: (_, run: () => void) => clearImmediate.bind(undefined, setImmediate(run)) },
    signal: new AbortController().signal,
    createWorker,
    listClusters,
    describe: (cluster) => facts.get(cluster) ?? {},
    hasRoom: (workers) => workers <= maxWorkers,
    countPeerAddresses: () => 0,
    onRetired() {},
    onChange() {},
  } as never)
  const set = (cluster: string, kind: keyof typeof FACTS) => (facts.set(cluster, FACTS[kind]), pool.place(cluster))
  const settle = async () => {
    for (let i = 0; i < 60; i++) await nextTick()
  }
  return { pool, set, settle, servers, running, pinned }
}

test('WorkerPool never starts a suspect in a shared worker', async () => {
  const { pool, set, servers } = createPool()
  set(CLUSTERS[0], 'suspect')
  await pool.load([0, 1])
  assert.equal(servers.get(CLUSTERS[0]), 'isolated')
  assert.deepEqual(new Set(servers.values()), new Set(['0', '1', 'isolated']))
})

test('WorkerPool keeps a quarantined cluster isolated until there is memory for its own worker', async () => {
  const { pool, set, settle, servers } = createPool({ maxWorkers: 4 })
  await pool.load([0, 1])
  for (const i of [0, 2]) set(CLUSTERS[i], 'dedicated')
  await settle()
  set(CLUSTERS[1], 'quarantined')
  await settle()
  assert.deepEqual([servers.get(CLUSTERS[1]), [...pool.unplaced]], ['isolated', [CLUSTERS[1]]])
  for (const i of [0, 2]) set(CLUSTERS[i], 'shared')
  await settle()
  assert.deepEqual([servers.get(CLUSTERS[1]), [...pool.unplaced]], [CLUSTERS[1], []])
})

test('WorkerPool moves a pinned cluster once its transfer has ended', async () => {
  const { pool, set, settle, servers, pinned } = createPool()
  await pool.load([0, 1])
  pinned.add(CLUSTERS[0])
  set(CLUSTERS[0], 'dedicated')
  await settle()
  assert.match(servers.get(CLUSTERS[0])!, /^[01]$/)
  pinned.clear()
  await settle()
  assert.equal(servers.get(CLUSTERS[0]), CLUSTERS[0])
})

test('WorkerPool serves each cluster in one worker at most while clusters and shards move', async () => {
  const next = createSequence(readSeed(1))
  const random = () => next(1000) / 1000
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!
  for (let round = 0; round < 20; round++) {
    const { pool, set, settle, servers, running } = createPool({ random })
    const kinds = new Map<string, string>()
    await pool.load([0, 1])
    let handover = Promise.resolve()
    for (let step = 0; step < 40; step++) {
      const [cluster, kind] = [pick(CLUSTERS.slice(0, 4)), pick(Object.keys(FACTS))]
      set(cluster, kinds.set(cluster, kind).get(cluster) as never)
      const shard = pick([0, 1])
      const assertStopped = () =>
        assert.deepEqual(
          [...servers.keys()].filter((one) => getShard(one) === shard),
          [],
        )
      if (random() < 0.2)
        handover = handover.then(() =>
          pool
            .stop(shard)
            .then(assertStopped)
            .then(() => pool.load([shard])),
        )
      if (random() < 0.5) await nextTick()
    }
    await handover
    await settle()
    for (const cluster of CLUSTERS) {
      const expected = { suspect: 'isolated', quarantined: cluster, dedicated: cluster }[kinds.get(cluster)!]
      assert.match(servers.get(cluster)!, new RegExp(`^${expected ?? '[01]'}$`))
      assert.equal(pool.route(cluster).worker.name, servers.get(cluster))
    }
    assert.deepEqual(running, new Set(servers.values()))
  }
})
