import assert from 'node:assert/strict'
import { test } from 'node:test'
import { QuietPeriod } from './quiet-period.ts'

test('the contents are deleted once nothing has changed for a second', () => {
  const lull = new QuietPeriod()
  const left = (now: number, revision: string) => lull.left('a', 0, revision, now)
  assert.equal(left(10, '7'), 1000)
  assert.equal(left(410, '7'), 600, 'another change triggered a check')
  assert.equal(left(1010, '8'), 1000, 'something was deleted meanwhile')
  assert.equal(left(2010, '8'), 0)
})

test('the delay never exceeds five seconds', () => {
  const lull = new QuietPeriod()
  for (let now = 0; now < 5000; now += 1000) assert.equal(lull.left('a', 0, String(now), now), 1000)
  assert.equal(lull.left('a', 0, 'more', 5000), 0)
  assert.equal(lull.left('b', 0, 'after a restart', 9000), 0)
})
