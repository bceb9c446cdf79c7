import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Registry } from '../../apiserver/metrics/registry.ts'
import { describeQuarantine } from './condition.ts'
import { registerQuarantineMetrics } from './metrics.ts'
import { Trials } from './trials.ts'

const MINUTE_MS = 60_000
const time = '2026-01-01T00:00:00.000Z'
const withQuarantine = (quarantine) => ({ metadata: { namespace: 'n', name: 'a' }, status: { quarantine } })

function createWorker() {
  const clock = { elapsedMs: 0, now: () => Date.parse(time) + clock.elapsedMs }
  const trials = new Trials({ isWorker: true, delayMs: 30_000, now: clock.now, steady: () => clock.elapsedMs })
  const registry = new Registry()
  registerQuarantineMetrics(registry, () => trials.blamed.values(), clock.now)
  return { clock, record: trials.follow('uid', 'id'), scrape: () => registry.render().match(/^tenantry_.*/gm) ?? [] }
}

test('Trials delays no start in a worker, and keeps a suspicion for an hour from its time', () => {
  const { clock, record, scrape } = createWorker()
  const suspect = withQuarantine({ suspicion: { time, delayed: true, worker: '1' } })
  assert.deepEqual(record.observe(suspect, true), { phase: 'started-late', remainingMs: 60 * MINUTE_MS })
  clock.elapsedMs = 59 * MINUTE_MS
  assert.equal(record.observe(suspect, true).remainingMs, MINUTE_MS)
  assert.deepEqual(scrape(), ['tenantry_suspected{virtual_cluster="n/a",worker="1"} 1'])
  clock.elapsedMs = 61 * MINUTE_MS
  assert.equal(record.observe(suspect, true), undefined)
  assert.deepEqual(scrape(), [])
})

test('describeQuarantine names the worker, and claims no exit for blocks', () => {
  const strike = { time, cause: 'Stall', work: 'Sync' }
  const later = { time: '2026-01-01T01:00:00.000Z', delayed: false, worker: '2' }
  for (const [quarantine, expected] of [
    [{ strikes: { a: strike } }, /FirstStrike,.*syncer stalled the manager at/],
    [{ strikes: { a: { ...strike, blocks: 3 } } }, /FirstStrike,.*blocked the manager 3 times for over a second/],
    [{ strikes: { a: { ...strike, cause: 'OutOfMemory', worker: '1' } } }, /exhausted the memory of the worker 1 at/],
    [{ strikes: { a: strike, b: { ...strike, worker: '1' } } }, /SyncStopped,.*stalled the worker 1 at/],
    [{ strikes: { a: strike }, suspicion: later }, /FirstStrike,.*since then, the worker 2 exited at/],
    [{ suspicion: later }, /Suspected,the worker 2 exited at/],
    [{ suspicion: { ...later, blocks: 4 } }, /Suspected,the worker 2 was blocked 4 times/],
  ] as const)
    assert.match(describeQuarantine(withQuarantine(quarantine)).join(), expected)
})
