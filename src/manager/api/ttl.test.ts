import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KEEP_UNTIL_ANNOTATION, parseTtl, planExtension } from './ttl.ts'

const HOUR_MS = 3_600_000
const NOW = Date.parse('2030-01-01T00:00:00Z')
const inHours = (hours) => new Date(NOW + hours * HOUR_MS).toISOString().replace('.000', '')

function plan({ left, kept }, fromNow) {
  const annotations = kept === undefined ? {} : { [KEEP_UNTIL_ANNOTATION]: kept }
  const status = { expiry: { ttl: '72h', time: inHours(left) } }
  const object = { metadata: { annotations }, spec: { ttl: '72h' }, status }
  const { keepUntil, time } = planExtension(object, { durationMs: 72 * HOUR_MS, fromNow }, NOW)
  return [keepUntil, time].map((one) => (Date.parse(one) - NOW) / HOUR_MS)
}

test('planExtension adds to the remaining time by default', () => {
  assert.deepEqual(plan({ left: 5 }), [77, 77])
  assert.deepEqual(plan({ left: 5, kept: inHours(77) }), [149, 149])
})

test('planExtension with fromNow does not add up, and never shortens', () => {
  assert.deepEqual(plan({ left: 5 }, true), [72, 72])
  assert.deepEqual(plan({ left: 72, kept: inHours(72) }, true), [72, 72])
  assert.deepEqual(plan({ left: -5, kept: 'tomorrow' }, true), [72, 72])
  assert.deepEqual(plan({ left: 100 }, true), [72, 100])
  assert.deepEqual(plan({ left: 5, kept: inHours(200) }, true), [200, 200])
})

test('planExtension stops at the last day that RFC 3339 can express', () => {
  const [keepUntil] = plan({ left: 5, kept: '9999-12-30T00:00:00Z' })
  assert.equal(inHours(keepUntil), '9999-12-31T00:00:00Z')
})

test('parseTtl rounds up to seconds, and returns a time that RFC 3339 can express', () => {
  assert.deepEqual(['1.1h', '1ms', '0s', 'never', '72'].map(parseTtl), [
    3_960_000,
    1000,
    undefined,
    undefined,
    undefined,
  ])
  assert.ok(new Date(NOW + parseTtl('99999999999999999999d')).getUTCFullYear() < 9000)
})
