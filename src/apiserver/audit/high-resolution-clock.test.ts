import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createHighResolutionClock } from './high-resolution-clock.ts'

test('the clock reports fractional milliseconds and follows clock jumps', () => {
  let [wall, passed] = [1_000_000.25, 50]
  const clock = createHighResolutionClock(
    () => Math.floor(wall),
    () => passed,
  )
  const after = (milliseconds: number): number => {
    wall += milliseconds
    passed += milliseconds
    return clock()
  }
  let last = 0
  for (let i = 0; i < 100; i++) {
    const time = after(0.25)
    assert.ok(time > last && Math.floor(time) === Math.floor(wall), `${time} at ${wall}`)
    last = time
  }
  wall += 3_600_000
  assert.equal(Math.floor(after(0.25)), Math.floor(wall))
  wall -= 7_200_000
  assert.equal(Math.floor(after(0.25)), Math.floor(wall))
})
