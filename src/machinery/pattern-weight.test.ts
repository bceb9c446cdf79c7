import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TOO_LARGE, patternWeight, rejectExpensivePattern } from './pattern-weight.ts'
import { leastTime } from './time-fixture.ts'

test('typical patterns have a low weight', () => {
  for (const pattern of [
    '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$',
    '^(?i)[\\p{L}\\p{N}_.-]{1,253}$',
    '^((25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)\\.){3}(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)$',
    `^(${Array.from({ length: 500 }, (_, i) => `word-${i}`).join('|')})$`,
    '[]a-z]{3}|[^]]|[[:alpha:]]',
  ]) {
    assert.ok(patternWeight(pattern) < 10_000, pattern)
    rejectExpensivePattern(pattern)
  }
})

test('repetitions multiply', () => {
  assert.ok(patternWeight('(a{30}){30}') > 900)
  assert.ok(patternWeight('((a{30}){30}){30}') > 27_000)
  assert.ok(patternWeight('a{0}') >= 0)
  assert.ok(patternWeight('a{,5}') < 20)
})

test('a pattern that is slow to compile is rejected quickly', () => {
  for (const pattern of [
    `(?i)${'\\pL'.repeat(30_000)}`,
    '[^\\pL]'.repeat(15_000),
    `(?i)${'[a-zÀ-ӿ]'.repeat(10_000)}`,
    'a{1000}'.repeat(500),
    '((a{30}){30})'.repeat(100),
    'x'.repeat(100_000),
    '['.repeat(100_000),
    '('.repeat(100_000),
    '{1'.repeat(50_000),
    '\\'.repeat(100_000),
  ]) {
    const rejected = () =>
      assert.throws(() => rejectExpensivePattern(pattern), { message: TOO_LARGE }, pattern.slice(0, 20))
    assert.ok(leastTime(100, rejected) < 100, pattern.slice(0, 20))
  }
})
