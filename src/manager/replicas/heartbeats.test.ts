import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Heartbeats } from './heartbeats.ts'

test('Heartbeats measures silence between observations, and starts over after a gap in them', () => {
  const heartbeats = new Heartbeats(50)
  const observe = (now: number, a: number, b: number) => {
    heartbeats.observe(Object.entries({ a, b }), now)
    return ['a', 'b', 'unknown'].map((id) => heartbeats.getSilenceMs(id))
  }
  assert.deepEqual(observe(0, 1, 1), [0, 0, 0])
  assert.deepEqual(observe(40, 1, 2), [40, 0, 0])
  assert.deepEqual(observe(80, 1, 2), [80, 40, 0])
  assert.deepEqual(observe(200, 1, 2), [0, 0, 0])
})
