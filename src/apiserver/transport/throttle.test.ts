import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { cancelResume, exceedsTickBudget, resumeLater } from './throttle.ts'

test('large bodies that arrive in one tick are resumed two at a time', async () => {
  assert.deepEqual(
    [65_536, 65_536, 100, 65_536].map((size) => exceedsTickBudget(size)),
    [false, false, false, true],
  )
  const resumed: number[] = []
  const bodies = [0, 1, 2, 3].map((i) => ({ resume: () => resumed.push(i) }))
  for (const body of bodies) resumeLater(body)
  cancelResume(bodies[1]!)
  await nextTurn()
  assert.deepEqual(resumed, [0, 2])
  assert.equal(exceedsTickBudget(65_536), false)
  await nextTurn()
  assert.deepEqual(resumed, [0, 2, 3])
})
