import assert from 'node:assert/strict'
import { test } from 'node:test'
import { computeNextSleep, maySleep, validateSleep } from './sleep-timing.ts'

const NOW = Date.parse('2030-03-30T19:30:00Z')
const evenings = { schedule: '0 20 * * *', timeZone: 'Europe/Berlin' }

test('computeNextSleep follows the time zone into summer time', () => {
  assert.equal(computeNextSleep(evenings, undefined, NOW)?.time, '2030-03-31T18:00:00Z')
})

test('computeNextSleep keeps a missed time only while the schedule is the same', () => {
  const missed = { ...evenings, time: '2030-03-30T19:00:00Z' }
  assert.equal(computeNextSleep(evenings, missed, NOW), missed)
  assert.equal(computeNextSleep({ schedule: evenings.schedule }, missed, NOW)?.time, '2030-03-30T20:00:00Z')
  assert.equal(computeNextSleep({ schedule: '' }, missed, NOW), undefined)
})

test('validateSleep names the invalid field', () => {
  for (const [spec, message] of [
    [{ sleep: { afterIdle: 'soon' } }, /^spec\.sleep\.afterIdle: "soon"/],
    [{ sleep: { schedule: 'daily' } }, /^spec\.sleep\.schedule: "daily"/],
    [{ sleep: { schedule: '0 0 30 2 *' } }, /no date that exists/],
    [{ sleep: { timeZone: 'Mars/Olympus' } }, /^spec\.sleep\.timeZone/],
    [{ sleep: evenings, nodes: 'own' }, /cannot be used with spec\.nodes: own/],
  ] as const)
    assert.throws(() => validateSleep(spec, NOW), { message })
})

test('maySleep is false for the values that override a class', () => {
  assert.deepEqual([{ afterIdle: '0', schedule: '' }, { afterIdle: '1h30m' }].map(maySleep), [false, true])
})
