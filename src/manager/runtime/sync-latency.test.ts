import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SyncLatency } from './sync-latency.ts'

test('SyncLatency reports the mean wait, and again only after a large change', () => {
  const waits = new SyncLatency()
  let reported: number | undefined
  const sample = (...waited: readonly number[]): number | undefined => {
    for (const one of waited) waits.add(one)
    reported = waits.take(reported)
    return reported
  }
  assert.equal(sample(), undefined)
  assert.equal(sample(2, 4), 3)
  assert.equal(sample(0.1), 3)
  assert.equal(sample(19), 3, 'the difference is not noticeable')
  assert.equal(sample(100, 300), 200)
  assert.equal(sample(390), 200)
  assert.equal(sample(110), 200)
  assert.equal(sample(), 200, 'nothing has waited since')
  assert.equal(sample(400), 400)
  assert.equal(sample(1), 1)
})
