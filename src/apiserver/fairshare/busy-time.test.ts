import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BusyTime } from './busy-time.ts'

test('BusyTime reports the share since the previous sample, and keeps nothing of other clusters', () => {
  let now = 0
  const busyTime = new BusyTime(() => now)
  const sampleAfter = (busyMs: number) => (busyTime.add('a', busyMs), (now += 100), busyTime.sample('a'))
  assert.deepEqual([50, 25, 0, 300].map(sampleAfter), [undefined, 0.25, 0, 1])
  busyTime.forget('a')
  assert.equal(sampleAfter(50), undefined)
})
