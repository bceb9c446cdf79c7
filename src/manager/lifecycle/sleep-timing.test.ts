import assert from 'node:assert/strict'
import { test } from 'node:test'
import { computeNextSleep, computeNextWake, maySleep, validateSleep } from './sleep-timing.ts'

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

test('of the times that have passed during an outage, the latest one counts', () => {
  const sleep = { ...evenings, wakeSchedule: '0 8 * * *' }
  const start = Date.parse('2030-01-01T00:00:00Z')
  const listDue = (time, spec = sleep) =>
    Object.entries({ sleep: computeNextSleep, wake: computeNextWake })
      .filter(
        ([, compute]) =>
          Date.parse(compute(spec, compute(spec, undefined, start), Date.parse(time)).time) <= Date.parse(time),
      )
      .map(([name]) => name)
  assert.deepEqual(listDue('2030-01-01T06:59:59Z'), [])
  for (const day of ['01-01', '01-02', '12-24']) {
    for (const time of ['07:00:00', '18:59:59']) assert.deepEqual(listDue(`2030-${day}T${time}Z`), ['wake'])
    for (const time of ['19:00:00', '23:00:00']) assert.deepEqual(listDue(`2030-${day}T${time}Z`), ['sleep'])
  }
  assert.deepEqual(listDue('2030-01-01T07:00:01Z', { ...sleep, schedule: '0 * * * *' }), ['wake'])
})

test('validateSleep names the invalid field', () => {
  for (const [spec, message] of [
    [{ sleep: { afterIdle: 'soon' } }, /^spec\.sleep\.afterIdle: "soon"/],
    [{ sleep: { schedule: 'daily' } }, /^spec\.sleep\.schedule: "daily"/],
    [{ sleep: { schedule: '0 0 30 2 *' } }, /no date that exists/],
    [{ sleep: { wakeSchedule: 'early' } }, /^spec\.sleep\.wakeSchedule: "early"/],
    [{ sleep: { timeZone: 'Mars/Olympus' } }, /^spec\.sleep\.timeZone/],
    [{ sleep: evenings, nodes: 'own' }, /cannot be used with spec\.nodes: own/],
  ] as const)
    assert.throws(() => validateSleep(spec, NOW), { message })
})

test('maySleep is false for the values that override a class', () => {
  assert.deepEqual([{ afterIdle: '0', schedule: '' }, { afterIdle: '1h30m' }].map(maySleep), [false, true])
})
