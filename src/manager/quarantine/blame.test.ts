import assert from 'node:assert/strict'
import { test } from 'node:test'
import { blame, MAX_SUSPECTS, type WatchedCluster } from './blame.ts'

const incident = { id: 'x', time: '2026-01-01T00:00:00Z', cause: 'Crash' } as const
const createClusters = (count: number): WatchedCluster[] =>
  Array.from({ length: count }, (_, i) => ({ namespace: 'n', name: `c${i}`, uid: `u${i}`, isPacked: true }))

/** Restarts a manager that exits whenever `exits` is true of the running clusters. Returns the first strike. */
function bisect(count: number, exits: (running: string[]) => boolean): { name?: string; exitCount: number } {
  const suspicions = new Map<string, { delayed: boolean } | null | undefined>()
  for (let exitCount = 1; exitCount < 100; exitCount++) {
    const observe = (onDelayed, onOther) =>
      createClusters(count).map((cluster) => {
        const suspicion = suspicions.get(cluster.name)
        return { ...cluster, trial: suspicion ? (suspicion.delayed ? onDelayed : onOther) : undefined }
      })
    let clusters = observe('waiting', 'started')
    if (!exits(clusters.filter(({ trial }) => trial !== 'waiting').map(({ name }) => name))) {
      clusters = observe('started-late', undefined)
      for (const { name, trial } of clusters) if (trial === undefined) suspicions.delete(name)
    }
    for (const { name, patch } of blame({ ...incident, clusters })) {
      if (patch.strikes !== undefined) return { name, exitCount }
      suspicions.set(name, patch.suspicion)
    }
  }
  return { exitCount: Infinity }
}

test('blame gives a strike only to the cluster whose turn it was', () => {
  const clusters = createClusters(3)
  assert.deepEqual(blame({ ...incident, clusters, culprit: { cluster: clusters[1], work: 'ControlPlane' } }), [
    {
      namespace: 'n',
      name: 'c1',
      uid: 'u1',
      patch: { strikes: { x: { time: incident.time, cause: 'Crash', work: 'ControlPlane' } } },
    },
  ])
})

test('blame attributes every turn of a dedicated cluster to its syncer', () => {
  const cluster = { ...createClusters(1)[0], isPacked: false }
  const [{ patch }] = blame({ ...incident, clusters: [cluster], culprit: { cluster, work: 'ControlPlane' } })
  assert.equal(patch.strikes!['x'].work, 'Sync')
})

test('blame finds each of the suspects by bisection, and the most recent one at the second exit', () => {
  for (const { name } of createClusters(MAX_SUSPECTS)) {
    const found = bisect(MAX_SUSPECTS, (running) => running.includes(name))
    assert.equal(found.name, name)
    assert.ok(found.exitCount <= (name === 'c0' ? 2 : 8), `${name} took ${found.exitCount} exits`)
  }
})

test('blame gives no strike if the manager exits whichever clusters run', () => {
  for (const count of [0, 1, 2, 7, 100]) assert.equal(bisect(count, () => true).name, undefined)
})

test('blame bounds the suspects, and delays one at first', () => {
  const findings = blame({ ...incident, clusters: createClusters(1000) })
  assert.equal(findings.length, MAX_SUSPECTS)
  assert.deepEqual(
    findings.filter(({ patch }) => patch.suspicion!.delayed).map(({ name }) => name),
    ['c0'],
  )
})

test('blame attributes a proven exit of an unsynced cluster to its reconciliation', () => {
  const cluster = { ...createClusters(1)[0], isPacked: false, isUnsynced: true, trial: 'started-late' }
  assert.equal(blame({ ...incident, clusters: [cluster] })[0].patch.strikes!['x'].work, 'Reconcile')
})
