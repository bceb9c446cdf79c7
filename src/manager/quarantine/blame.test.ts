import assert from 'node:assert/strict'
import { test } from 'node:test'
import { applyFinding, blameManager, blameWorker, MAX_CRASH_SUSPECTS, MAX_SUSPECTS, nameBlamed } from './blame.ts'
import type { WatchedCluster } from './evidence.ts'

const time = '2026-01-01T00:00:00.000Z'
const now = Date.parse(time)
const calm = { id: 'x', time, ranked: [], onTrial: [], isDominant: false, isAlone: false }
const incident = { ...calm, cause: 'Crash' } as const
const blame = ({ clusters, ...evidence }) =>
  blameManager(
    {
      ...evidence,
      ranked: clusters.filter(({ trial }) => trial !== 'waiting'),
      onTrial: clusters.filter(({ trial }) => trial === 'waiting'),
    },
    now,
  )
const listDelayed = (findings) => findings.filter(({ patch }) => patch.suspicion?.delayed).map(({ name }) => name)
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

test('blameManager gives a strike only to the cluster whose turn it was', () => {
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

test('blameManager attributes every turn of a dedicated cluster to its syncer', () => {
  const cluster = { ...createClusters(1)[0], isPacked: false }
  const [{ patch }] = blame({ ...incident, clusters: [cluster], culprit: { cluster, work: 'ControlPlane' } })
  assert.equal(patch.strikes!['x'].work, 'Sync')
})

test('blameManager finds each of the suspects by bisection, and the most recent one at the second exit', () => {
  for (const { name } of createClusters(MAX_CRASH_SUSPECTS)) {
    const found = bisect(MAX_CRASH_SUSPECTS, (running) => running.includes(name))
    assert.equal(found.name, name)
    assert.ok(found.exitCount <= (name === 'c0' ? 2 : 8), `${name} took ${found.exitCount} exits`)
  }
})

test('blameManager gives no strike if the manager exits whichever clusters run', () => {
  for (const count of [0, 1, 2, 7, 100]) assert.equal(bisect(count, () => true).name, undefined)
})

test('blameManager bounds the suspects, and delays one at first', () => {
  const findings = blame({ ...incident, clusters: createClusters(1000) })
  assert.equal(findings.length, MAX_CRASH_SUSPECTS)
  assert.deepEqual(listDelayed(findings), ['c0'])
})

test('blameManager attributes a proven exit of an unsynced cluster to its reconciliation', () => {
  const cluster = { ...createClusters(1)[0], isPacked: false, isUnsynced: true, trial: 'started-late' }
  assert.equal(blame({ ...incident, clusters: [cluster] })[0].patch.strikes!['x'].work, 'Reconcile')
})

test('blameManager delays a suspect of a sudden exit only for growth or a block, and gives no strike without proof', () => {
  const [first, second] = createClusters(2)
  const late = { ...first, trial: 'started-late' }
  const culprit = { cluster: first, work: 'Sync' }
  for (const [evidence, strike, delayed] of [
    [{}, undefined, []],
    [{ ranked: [late], isDominant: true, isAlone: true, culprit }, undefined, []],
    [{ symptom: 'Stall', ranked: [late], isDominant: true, culprit }, undefined, ['c0']],
    [{ symptom: 'OutOfMemory', isDominant: true }, undefined, ['c0']],
    [{ symptom: 'OutOfMemory', ranked: [late] }, undefined, ['c0']],
    [{ symptom: 'OutOfMemory', ranked: [second, late], isDominant: true }, undefined, ['c1']],
    [{ symptom: 'OutOfMemory', ranked: [late, second], isDominant: true }, 'n/c0', ['c0']],
    [{ symptom: 'OutOfMemory', culprit }, 'n/c0', []],
    [{ worker: 'a', symptom: 'OutOfMemory', culprit }, undefined, []],
    [{ worker: 'a', cause: 'Crash', isAlone: true }, undefined, []],
    [{ worker: 'a', cause: 'Crash', culprit }, 'n/c0', []],
  ] as const) {
    const findings = blameManager({ ...calm, ranked: [first, second], ...evidence }, now)
    assert.deepEqual([nameBlamed(findings).strike, listDelayed(findings)], [strike, delayed], JSON.stringify(evidence))
    assert.notEqual(findings.length, 0)
  }
})

test('blameWorker gives a strike only for a known cause, and otherwise separates the first suspects', () => {
  const ranked = createClusters(10)
  const culprit = { cluster: ranked[1], work: 'Sync' }
  const alone = { ranked: [ranked[0]], isAlone: true }
  for (const [evidence, exit, strike, delayed] of [
    [{ culprit }, { cause: 'OutOfMemory' }, 'c1 OutOfMemory', []],
    [{ culprit, cause: 'Stall' }, {}, 'c1 Stall', []],
    [{ culprit, cause: 'Stall' }, { cause: 'OutOfMemory' }, 'c1 Stall', []],
    [{ culprit }, { cause: 'Crash' }, undefined, []],
    [{ culprit, symptom: 'OutOfMemory' }, {}, undefined, []],
    [alone, { cause: 'OutOfMemory' }, 'c0 OutOfMemory', []],
    [alone, {}, undefined, []],
    [{}, { cause: 'OutOfMemory' }, undefined, []],
    [{}, { cause: 'OutOfMemory', isIsolated: true }, undefined, ['c0']],
    [{}, { isIsolated: true }, undefined, []],
    [{ ...alone, ranked: [{ ...ranked[0], trial: 'started-late' }] }, {}, undefined, ['c0']],
  ] as const) {
    const all = { ...calm, ranked, ...evidence }
    const findings = blameWorker(all, { worker: 'a', cause: undefined, isIsolated: false, now, ...exit })
    const [{ name, patch }] = findings
    const found = patch.strikes && `${name} ${patch.strikes['x'].cause}`
    assert.deepEqual([found, listDelayed(findings)], [strike, delayed], JSON.stringify([evidence, exit]))
    assert.equal(findings.length, strike ? 1 : Math.min(MAX_SUSPECTS, all.ranked.length))
    assert.partialDeepStrictEqual(patch.suspicion ?? patch.strikes!['x'], { time, worker: 'a' })
  }
})

test('applyFinding adds strikes, and replaces or removes the suspicion', () => {
  const strike = { time, cause: 'Crash', work: 'Sync' }
  const status = { strikes: { a: strike }, suspicion: { time, delayed: true, worker: 'a' } }
  const apply = (before, patch) => applyFinding(before, { ...createClusters(1)[0], patch })
  assert.deepEqual(apply(undefined, status), status)
  assert.deepEqual(apply(status, { strikes: { b: strike } }), { ...status, strikes: { a: strike, b: strike } })
  assert.deepEqual(apply(status, { suspicion: { time, delayed: false } }).suspicion, { time, delayed: false })
  assert.deepEqual(apply(status, { suspicion: null }), { strikes: status.strikes })
})
