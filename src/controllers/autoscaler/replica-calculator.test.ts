import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Pod } from '../objects.ts'
import {
  byAmount,
  byRequests,
  replicasOfPods,
  replicasOfShare,
  replicasOfValue,
  type PodMetrics,
} from './replica-calculator.ts'
import { createSequence, readSeed } from '../../../test/support/seed.ts'

const NOW = Date.parse('2026-01-02T00:00:00Z')
const ago = (seconds: number): string => new Date(NOW - seconds * 1000).toISOString()
const TOLERANCE = { down: 0.1, up: 0.1 }

/** `states` has a letter for each pod: r runs, u is not ready, p is pending, f has failed, d is being deleted. */
function pods(states: string, request = '100m'): Pod[] {
  return states.split('').map((state, i) => ({
    metadata: { name: `p${i}`, namespace: 'n', ...(state === 'd' && { deletionTimestamp: ago(1) }) },
    spec: { containers: [{ name: 'c', resources: { requests: request === '' ? {} : { cpu: request } } }] },
    status: {
      phase: state === 'p' ? 'Pending' : state === 'f' ? 'Failed' : 'Running',
      startTime: ago(1000),
      conditions: [{ type: 'Ready', status: state === 'u' ? 'False' : 'True', lastTransitionTime: ago(990) }],
    },
  }))
}

/** Thousandths by pod; `-` has no metric. */
const metrics = (...values: (number | '-')[]): PodMetrics =>
  new Map(
    values.flatMap((value, i) =>
      value === '-' ? [] : [[`p${i}`, { value: BigInt(value), timestamp: NOW, window: 30_000 }] as const],
    ),
  )

function byPercent(states: string, values: (number | '-')[], percent = 50): number {
  const all = pods(states)
  const situation = { pods: all, metrics: metrics(...values), resource: 'cpu', replicas: states.length, now: NOW }
  return replicasOfPods({ ...situation, tolerance: TOLERANCE }, () => byRequests(all, 'cpu', '', percent)).replicas
}

const cases: readonly [what: string, states: string, values: (number | '-')[], replicas: number][] = [
  ['as much as wanted', 'rrr', [50, 50, 50], 3],
  ['within the tolerance', 'rrr', [54, 54, 54], 3],
  ['twice as much', 'rrr', [100, 100, 100], 6],
  ['a third', 'rrr', [17, 17, 17], 2],
  ['nothing at all', 'rrr', [0, 0, 0], 0],
  ['what is missing holds growth back', 'rrr', [100, 100, '-'], 4],
  ['and turns it never', 'rrr', [60, '-', '-'], 3],
  ['what is missing counts in full when it shrinks', 'rrrr', [10, 10, 10, '-'], 3],
  ['pods that are not ready hold growth back', 'rru', [100, 100, 900], 4],
  ['pending ones too', 'rrp', [100, 100, '-'], 4],
  ['they do not count when it shrinks', 'rrru', [20, 20, 20, 900], 2],
  ['failed and deleted ones count never', 'rrfd', [100, 100, 900, 900], 4],
]
for (const [what, states, values, replicas] of cases) {
  test(`requests: ${what}`, () => assert.equal(byPercent(states, values), replicas))
}

test('unusable metrics are reported as errors', () => {
  assert.throws(() => byPercent('', []), /^Error: no pods returned by selector while calculating replica count$/)
  assert.throws(() => byPercent('uu', [1, 1]), /did not receive metrics for targeted pods \(pods might be unready\)/)
  assert.throws(() => byRequests(pods('r', ''), 'cpu', '', 50), /missing request for cpu in container c of Pod p0/)
  assert.throws(() => byRequests(pods('r'), 'cpu', 'side', 50), /container side not found in Pod p0/)
})

test("CPU usage after a start counts once a whole window follows the pod's readiness", () => {
  const [pod] = pods('r')
  pod!.status!.startTime = ago(60)
  const ready = (seconds: number): Pod => ({
    ...pod!,
    status: { ...pod!.status, conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: ago(seconds) }] },
  })
  const judge = (one: Pod, resource: string) => () =>
    replicasOfPods({ pods: [one], metrics: metrics(900), resource, replicas: 1, tolerance: TOLERANCE, now: NOW }, () =>
      byAmount(100n),
    ).replicas
  assert.throws(judge(ready(29), 'cpu'), /did not receive metrics/)
  assert.equal(judge(ready(31), 'cpu')(), 9)
  assert.equal(judge(ready(29), 'memory')(), 9)
})

test('requests of the pod as a whole, of sidecars, of one container', () => {
  const [pod] = pods('r')
  const initContainers = [
    { name: 'side', restartPolicy: 'Always', resources: { requests: { cpu: '300m' } } },
    { name: 'init', resources: { requests: { cpu: '9' } } },
  ]
  const percent = (one: Pod, container = ''): number =>
    byRequests([one], 'cpu', container, 50).measure(metrics(200)).usage.percent
  assert.equal(percent({ ...pod!, spec: { ...pod!.spec, initContainers } }), 50)
  assert.equal(percent({ ...pod!, spec: { ...pod!.spec, initContainers } }, 'side'), 66)
  assert.equal(percent({ ...pod!, spec: { ...pod!.spec, resources: { requests: { cpu: '1' } } } }), 20)
})

test('object and external metrics apply as a total or as an average per pod', () => {
  const at = { pods: pods('rrru'), replicas: 4, tolerance: TOLERANCE }
  assert.equal(replicasOfValue(200n, 100n, at), 6)
  assert.equal(replicasOfValue(105n, 100n, at), 4)
  assert.equal(replicasOfValue(250n, 100n, { ...at, replicas: 0, pods: [] }), 3)
  assert.equal(replicasOfValue(0n, 100n, { ...at, replicas: 0, pods: [] }), 0)
  assert.equal(replicasOfValue(10n ** 30n, 1n, at), 2 ** 31 - 1)
  assert.deepEqual(replicasOfShare(1000n, 100n, at), { replicas: 10, average: 250n })
  assert.deepEqual(replicasOfShare(401n, 100n, at), { replicas: 4, average: 101n })
  assert.deepEqual(replicasOfShare(300n, 100n, { ...at, replicas: 0 }), { replicas: 3, average: 300n })
})

/** A naive reference: try the possible usage of each pod without metrics, and keep what both extremes agree on. */
function reference(states: string, values: readonly (number | '-')[], target: number): number {
  const count = states.length
  const known = states
    .split('')
    .flatMap((state, i) => (state === 'r' && values[i] !== '-' ? [values[i] as number] : []))
  const unknown = states.split('').filter((state, i) => 'ru'.includes(state) && values[i] === '-').length
  const unready = states.split('').filter((state, i) => state === 'p' || (state === 'u' && values[i] !== '-')).length
  const mean = (list: readonly number[]): number => Math.trunc(list.reduce((a, b) => a + b, 0) / list.length) / target
  const first = mean(known)
  const filled = [...known]
  if (first < 1) for (let i = 0; i < unknown; i++) filled.push(target)
  if (first > 1) for (let i = 0; i < unknown + unready; i++) filled.push(0)
  const second = mean(filled)
  if (second >= 0.9 && second <= 1.1) return count
  if (first < 1 !== second < 1) return count
  const wanted = Math.ceil(second * filled.length)
  if (filled.length > known.length && (second < 1 ? wanted > count : wanted < count)) return count
  return wanted
}

const SEED = readSeed(7)

test(`random pods match a naive reference implementation (seed ${SEED})`, () => {
  const next = createSequence(SEED)
  for (let round = 0; round < 5000; round++) {
    const states = `r${Array.from({ length: next(8) }, () => 'rrrrupfd'[next(8)]).join('')}`
    const values = states.split('').map((_, i) => (i > 0 && next(4) === 0 ? '-' : next(300)))
    const situation = { pods: pods(states), metrics: metrics(...values), resource: 'cpu', now: NOW }
    const { replicas } = replicasOfPods({ ...situation, replicas: states.length, tolerance: TOLERANCE }, () =>
      byAmount(100n),
    )
    assert.equal(replicas, reference(states, values, 100), `${states} ${values.join(' ')}`)
  }
})
