import assert from 'node:assert/strict'
import { test } from 'node:test'
import { forEachInBatches } from './batches.ts'

test('forEachInBatches lets other work run between batches, and does not wait for earlier ones', async () => {
  const { promise: allStarted, resolve } = Promise.withResolvers<void>()
  let [started, ended, startedInFirstTick] = [0, 0, 0]
  setImmediate(() => (startedInFirstTick = started))
  await forEachInBatches(Array.from({ length: 500 }), async () => {
    if (++started === 500) resolve()
    await allStarted
    ended++
  })
  assert.deepEqual([startedInFirstTick, ended], [50, 500])
})
