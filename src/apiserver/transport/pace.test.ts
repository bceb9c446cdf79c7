import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { forget, isTooMuch, resumeLater } from './pace.ts'

test('large bodies that arrive in one tick are resumed two at a time', async () => {
  assert.deepEqual(
    [65_536, 65_536, 100, 65_536].map((size) => isTooMuch(size)),
    [false, false, false, true],
  )
  const resumed: number[] = []
  const bodies = [0, 1, 2, 3].map((i) => ({ resume: () => resumed.push(i) }))
  for (const body of bodies) resumeLater(body)
  forget(bodies[1]!)
  await nextTurn()
  assert.deepEqual(resumed, [0, 2])
  assert.equal(isTooMuch(65_536), false)
  await nextTurn()
  assert.deepEqual(resumed, [0, 2, 3])
})
