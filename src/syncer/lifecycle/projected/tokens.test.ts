import assert from 'node:assert/strict'
import { test } from 'node:test'
import { computeRenewalTime, isTokenDue } from './tokens.ts'

const dueAfterSeconds = (lifetime: number) => (computeRenewalTime(5000, 5000 + lifetime * 1000) - 5000) / 1000

test('computeRenewalTime renews a token of up to an hour at half its lifetime', () => {
  assert.deepEqual([600, 1200, 3600].map(dueAfterSeconds), [300, 600, 1800])
})

test('computeRenewalTime renews a longer token at four fifths of its lifetime, and at least daily', () => {
  assert.deepEqual([7200, 365 * 86_400].map(dueAfterSeconds), [5760, 86_400])
})

test('isTokenDue renews a token from a clock that was far ahead, but not one from a clock that is a minute ahead', () => {
  const isDue = (aheadSeconds: number) => isTokenDue(aheadSeconds * 1000, (aheadSeconds + 3600) * 1000, 0)
  assert.deepEqual([-1800, 0, 60, 86_400, NaN].map(isDue), [true, false, false, true, true])
})
