import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { delayed, QUEUED, THROTTLED, UNANSWERED, type Blocker } from './blocker.ts'
import { PendingTracker, type Outcome } from './tracker.ts'

function setUp(write: (key: string) => Promise<void> = async () => {}) {
  let now = 0
  const timers = new Set<{ at: number; run: () => void }>()
  const reports: [key: string, message: string][] = []
  const tracker = new PendingTracker<string>({
    clock: {
      steady: () => now,
      after(delay, run) {
        const timer = { at: now + delay, run }
        timers.add(timer)
        return () => void timers.delete(timer)
      },
    },
    report(key, { message }) {
      reports.push([key, message])
      return write(key)
    },
  })
  const advance = async (milliseconds: number) => {
    for (const end = now + milliseconds; now < end;) {
      now += 100
      for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.run()
      await turn()
    }
  }
  const run = (key: string, outcome: Outcome, tenant = 't') => {
    tracker.noteStarted(tenant, key, key)
    tracker.noteFinished(tenant, key, outcome)
  }
  return { tracker, timers, reports, advance, run }
}

const REJECTED: Blocker = { reason: 'SyncError', message: 'denied' }

test('PendingTracker reports queued, hanging and delayed work within 4 seconds, and then owns no timer', async () => {
  const { tracker, timers, reports, advance, run } = setUp()
  tracker.noteQueued('t', 'queued', 'queued')
  tracker.noteStarted('t', 'hanging', 'hanging')
  run('delayed', delayed('later'))
  run('parked', THROTTLED)
  await advance(2900)
  assert.deepEqual(reports, [])
  await advance(1000)
  assert.deepEqual(reports, [
    ['queued', QUEUED.message],
    ['hanging', UNANSWERED.message],
    ['delayed', 'later'],
    ['parked', THROTTLED.message],
  ])
  assert.equal(timers.size, 0)
})

test('PendingTracker lists rejected work at once and delayed work once it is reported, until it succeeds', async () => {
  const { tracker, advance, run } = setUp()
  run('rejected', REJECTED)
  run('delayed', delayed('later'))
  tracker.noteQueued('t', 'queued', 'queued')
  assert.deepEqual([...tracker.listBlocked('t')], ['rejected'])
  await advance(4000)
  run('rejected', 'created')
  assert.deepEqual([...tracker.listBlocked('t')], ['delayed'])
})

test('PendingTracker reports nothing for a delay that passes, and forgets the work', async () => {
  const { tracker, timers, reports, advance, run } = setUp()
  run('a', delayed('later'))
  await advance(2000)
  run('a', 'created')
  await advance(5000)
  assert.deepEqual([reports, tracker.get('t', 'a'), timers.size], [[], undefined, 0])
})

test('PendingTracker reports a rejection at once, and again only when its event may have expired', async () => {
  const { reports, advance, run } = setUp()
  run('a', REJECTED)
  assert.equal(reports.length, 1)
  run('a', REJECTED)
  await advance(31_000)
  assert.equal(reports.length, 1)
  run('a', REJECTED)
  assert.equal(reports.length, 2)
})

test('PendingTracker keeps following work that was queued again while it ran', async () => {
  const { tracker, reports, advance } = setUp()
  tracker.noteStarted('t', 'a', 'a')
  tracker.noteQueued('t', 'a', 'a')
  tracker.noteFinished('t', 'a', undefined)
  await advance(4000)
  assert.deepEqual(reports, [['a', QUEUED.message]])
})

test('PendingTracker is silent about a burst that moves, and reports the rest when it stops', async () => {
  const { reports, advance, run } = setUp()
  for (let i = 0; i < 150; i++) run(`pod-${i}`, THROTTLED)
  for (let i = 0; i < 140; i++) {
    run(`pod-${i}`, 'created')
    await advance(100)
  }
  assert.equal(reports.length, 0)
  await advance(4500)
  assert.equal(reports.length, 10)
})

test('PendingTracker reports a queue that moves too slowly to drain', async () => {
  const { reports, advance, run } = setUp()
  for (let i = 0; i < 500; i++) run(`pod-${i}`, THROTTLED)
  for (let i = 0; i < 4; i++) {
    run(`pod-${i}`, 'created')
    await advance(1000)
  }
  assert.ok(reports.length > 0)
})

test('PendingTracker reports for one tenant while the API server of another hangs', async () => {
  const { reports, run } = setUp((key) => (key.startsWith('stuck') ? new Promise(() => {}) : Promise.resolve()))
  for (let i = 0; i < 100; i++) run(`stuck-${i}`, REJECTED, 'other')
  run('a', REJECTED)
  await turn()
  assert.deepEqual(reports.at(-1), ['a', 'denied'])
  assert.ok(reports.length < 20)
})

test('PendingTracker spreads the reports of many tenants across ticks', async () => {
  let reports = 0
  const tracker = new PendingTracker<string>({
    // Each report takes a millisecond.
    clock: { steady: () => reports, after: () => () => {} },
    report: async () => void reports++,
  })
  for (let i = 0; i < 100; i++) {
    tracker.noteStarted(`t-${i}`, 'pod', 'pod')
    tracker.noteFinished(`t-${i}`, 'pod', REJECTED)
  }
  for (let before = 0, ticks = 0; before < 100; before = reports) {
    await turn()
    assert.ok(reports - before <= 10 && ++ticks <= 100, `tick ${ticks} had ${reports - before} reports`)
  }
})
