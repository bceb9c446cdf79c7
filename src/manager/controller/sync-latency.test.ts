import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SyncLatencies } from './sync-latency.ts'

test('SyncLatencies reports the mean wait, and again only after a large change', () => {
  const waits = new SyncLatencies()
  let told: number | undefined
  const look = (...waited: readonly number[]): number | undefined => {
    for (const one of waited) waits.add('a', one)
    told = waits.getReportable('a', told)
    waits.forget('a')
    return told
  }
  assert.equal(look(), undefined)
  assert.equal(look(2, 4), 3)
  assert.equal(look(0.1), 3)
  assert.equal(look(19), 3, 'nobody feels that')
  assert.equal(look(100, 300), 200)
  assert.equal(look(390), 200)
  assert.equal(look(110), 200)
  assert.equal(look(), 200, 'nothing has waited since')
  assert.equal(look(400), 400)
  assert.equal(look(1), 1)
  assert.equal(waits.getReportable('b', undefined), undefined)
})
