import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { readIncident, readStop } from '../api/lifecycle.ts'
import { plan } from './plan.ts'
import { STATES } from './states.ts'
import { computeStatus } from './status.ts'

const LOST = { reason: 'StateLost', message: 'lost' }
const BUSY = { untilSleepMs: Infinity, isPinned: false, mayUnload: false }
const stopped = (next, drained) => ({ since: '2026-01-01T00:00:00Z', next, drained, generation: 1 })
/** The first values are those of a healthy cluster. */
const INPUTS = {
  isPaused: [false, true],
  generation: [1, 2],
  decision: [undefined, 'discard', 'other'],
  spec: ['current', 'previous', 'none', 'unbound'],
  needsCopy: [false, true],
  stop: [undefined, ...['Paused', 'Asleep', 'Serving'].flatMap((next) => [stopped(next, false), stopped(next, true)])],
  isDrained: [false, true],
  isWakeRequested: [false, true],
  hasUpload: [false, true],
  incident: [undefined, LOST],
  reportedIncident: [undefined, 'StateLost'],
  quarantine: ['none', 'isolated', 'unsynced', 'stopped'],
  isDelayed: [false, true],
}
const HEALTHY = {
  ...Object.fromEntries(Object.entries(INPUTS).map(([name, values]) => [name, values[0]])),
  now: 0,
  isHolder: true,
  holdsResources: true,
  isDeleted: false,
}
const decide = (facts) => plan(facts, facts)

function forEachInput(visit, facts = { ...HEALTHY }, [name, ...rest] = Object.keys(INPUTS)) {
  if (name === undefined) return visit(facts)
  for (const value of INPUTS[name]) {
    facts[name] = value
    forEachInput(visit, facts, rest)
  }
}

test('plan is safe for every input, and unchanged when its own result is observed', () => {
  const reached = new Set()
  forEachInput((facts) => {
    const { state, stop, decision, blocker } = decide(facts)
    const check = (holds, claim) => holds || assert.fail(`${claim}: ${state} for ${JSON.stringify(facts)}`)
    const starts = state === 'Serving' || state === 'Restoring'
    const hasSpec = facts.spec === 'current' || facts.spec === 'previous'
    const isAskedToWake =
      facts.isWakeRequested ||
      facts.hasUpload ||
      decision === 'apply' ||
      (facts.generation > 1 && facts.spec === 'current')
    reached.add(state)
    check(!starts || (!facts.isPaused && !facts.needsCopy && hasSpec), 'only a complete, unpaused cluster starts')
    check(!starts || (facts.quarantine !== 'stopped' && !facts.isDelayed), 'a quarantine holds')
    check(!starts || stop?.drained !== false, 'a start waits for the drain')
    check(!starts || !facts.incident || decision === 'apply', 'lost data needs a decision')
    check(decision !== 'apply' || (facts.incident && facts.reportedIncident), 'a decision needs a reported incident')
    check(facts.stop?.next !== 'Asleep' || stop.next !== 'Serving' || isAskedToWake, 'nothing else wakes')
    check(state !== 'Draining' || facts.isPaused || facts.stop, 'only a stop deletes pods')
    check(state !== 'Blocked' || blocker, 'Blocked has a cause')
    check(state !== 'Paused' || !facts.incident || facts.hasUpload, 'a pause hides no loss')
    if (state !== 'Draining' && stop !== undefined) check(decide({ ...facts, stop }).state === state, 'stable')
  })
  assert.equal(reached.size, 7)
})

test('plan starts nothing for a cluster that lacks its own worker', () => {
  const asleep = { stop: stopped('Asleep', true), isDrained: true }
  const paused = { stop: stopped('Paused', true), isDrained: true, isPaused: true }
  const waits = 'Starting WaitingForWorker'
  const lacksMemory = 'Blocked InsufficientMemory'
  // The facts, and the plans while the move is pending and while it lacks memory.
  const rows = [
    [{}, waits, lacksMemory],
    [{ isRunning: true }, waits, 'Serving'],
    [{ isRunning: true, hasUpload: true }, waits, lacksMemory],
    [{ ...asleep, isWakeRequested: true }, waits, lacksMemory],
    [{ stop: stopped('Asleep', false) }, waits, 'Draining InsufficientMemory'],
    [{ ...paused, isPaused: false }, waits, lacksMemory],
    [paused, 'Paused', 'Paused'],
    [{ ...paused, isRestoreRequested: true }, waits, 'Paused'],
    [{ ...paused, hasUpload: true }, waits, lacksMemory],
    [{ quarantine: 'stopped' }, 'Blocked Quarantined', 'Blocked Quarantined'],
    [{ isDeleted: true }, 'Deleting', 'Deleting'],
  ]
  const describe = (facts, missingWorker) => {
    const { state, blocker } = decide({ ...HEALTHY, ...facts, missingWorker })
    return `${state} ${blocker?.reason ?? ''}`.trim()
  }
  assert.deepEqual(
    rows.map(([facts]) => [facts, describe(facts, 'Pending'), describe(facts, 'NoMemory')]),
    rows,
  )
  assert.equal(describe({ ...paused, hasUpload: true }, 'NoWorkers'), 'Blocked Invalid')
})

test('plan sleeps or unloads only a cluster that nothing pins', () => {
  const getState = (idleness, more) => decide({ ...HEALTHY, idleness: { ...BUSY, ...idleness }, ...more }).state
  assert.equal(getState({ untilSleepMs: 0 }, { spec: 'previous' }), 'Draining')
  assert.equal(getState({ untilSleepMs: 0 }, { quarantine: 'unsynced' }), 'Serving')
  for (const due of [{ untilSleepMs: 0 }, { mayUnload: true }])
    assert.equal(getState({ ...due, isPinned: true }), 'Serving')
  assert.equal(decide({ ...HEALTHY, idleness: { ...BUSY, untilSleepMs: 70 } }).recheckMs, 70)
})

test('plan samples traffic during the second half of the idle time, and then sleeps', () => {
  const decideAt = (idleMs) => {
    const idleness = { ...BUSY, untilSleepMs: 100 - idleMs, untilSampleMs: 50 - idleMs }
    const { state, samplesTraffic = false, recheckMs } = decide({ ...HEALTHY, idleness })
    return [state, samplesTraffic, recheckMs]
  }
  assert.deepEqual([10, 60, 100].map(decideAt), [
    ['Serving', false, 40],
    ['Serving', true, 40],
    ['Draining', false, undefined],
  ])
})

test('computeStatus keeps the stop and the incident through an error', () => {
  const facts = { ...HEALTHY, conditions: [] }
  const blocker = { reason: 'Error', message: 'failed' }
  for (const stop of INPUTS.stop) {
    const status = computeStatus(undefined, { stop, incident: 'StateLost' }, facts, { state: 'Starting', blocker })
    assert.deepEqual([status.phase, readStop(status), readIncident(status)], ['Failed', stop, 'StateLost'])
  }
})

const PAGE = readFileSync(`${import.meta.dirname}/../../../docs/concepts/lifecycle.md`, 'utf8')

test('the table of states in the docs is STATES', () => {
  const rows = PAGE.split('\n## ')[0]
    .match(/^\| .*/gm)
    .slice(1)
  assert.deepEqual(
    rows.map((row) => row.split(/ *\| */).slice(1, 7)),
    Object.entries(STATES).map(([name, { controlPlane, syncer, port, deletesPods, phases }]) => [
      name,
      controlPlane,
      syncer,
      port,
      deletesPods ? 'deleted' : 'untouched',
      phases.join(', '),
    ]),
  )
})

test('the diagram in the docs has the transitions that plan makes', () => {
  const asleep = { stop: stopped('Asleep', true), isDrained: true }
  const draining = { stop: stopped('Asleep', false) }
  const unloaded = { idleness: { ...BUSY, mayUnload: true } }
  // Each pair has the facts of a state, and a change of them.
  const changes = [
    [{ needsCopy: true }, { needsCopy: false }],
    [{ incident: LOST }, { incident: undefined }],
    [{ incident: LOST }, { incident: undefined, hasUpload: true }],
    [{ hasUpload: true }, { hasUpload: false }],
    [unloaded, { idleness: undefined }],
    [draining, { isDrained: true }],
    [draining, { isDrained: true, isPaused: true }],
    [draining, { isDrained: true, isWakeRequested: true }],
    [asleep, { isPaused: true }],
    [asleep, { isWakeRequested: true }],
    [{ ...asleep, stop: stopped('Paused', true), isPaused: true }, { isPaused: false }],
    [{ isHolder: false }, { holdsResources: false }],
    [{ isHolder: false, holdsResources: false }, { isHolder: true }],
    ...[
      { incident: LOST },
      { hasUpload: true },
      unloaded,
      { isPaused: true },
      { isHolder: false },
      { isDeleted: true },
    ].map((change) => [{}, change]),
  ]
  const made = changes.map(([facts, change]) =>
    [facts, { ...facts, ...change }].map((one) => decide({ ...HEALTHY, ...one }).state).join(' --> '),
  )
  // The runtime passes through Starting while it carries out the plan Serving.
  const drawn = PAGE.match(/\w+ --> \w+/g).map((edge) => edge.replace('Starting', 'Serving'))
  assert.deepEqual(new Set(drawn), new Set([...made, 'Serving --> Serving']))
})
