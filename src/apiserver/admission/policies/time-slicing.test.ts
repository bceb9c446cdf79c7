import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runInTimeSlices } from './time-slicing.ts'

test('runInTimeSlices uses a granted turn at once, so that its tenant is charged for the work', async () => {
  let isGranted = true
  const seat = {
    yieldIfDue() {
      isGranted = true
      queueMicrotask(() => (isGranted = false))
    },
  }
  const granted: boolean[] = []
  function* work() {
    for (let i = 0; i < 3; i++) {
      granted.push(isGranted)
      for (const end = performance.now() + 2; performance.now() < end;);
      yield
    }
  }
  await runInTimeSlices(work(), { seat })
  assert.deepEqual(granted, [true, true, true])
})
