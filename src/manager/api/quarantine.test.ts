import assert from 'node:assert/strict'
import { test } from 'node:test'
import { dropExpiredStrikes, getQuarantineLevel, type QuarantineStatus, type Strike } from './quarantine.ts'

const HOUR_MS = 3_600_000
const withStrikes = (...strikes: [hour: number, work: Strike['work']][]): QuarantineStatus => ({
  strikes: Object.fromEntries(
    strikes.map(([hour, work]) => [
      `at-${hour}`,
      { time: new Date(hour * HOUR_MS).toISOString(), cause: 'Crash', work },
    ]),
  ),
})

test('getQuarantineLevel needs two strikes within a day', () => {
  assert.equal(getQuarantineLevel(undefined), 'none')
  assert.equal(getQuarantineLevel(withStrikes([0, 'Sync'])), 'none')
  assert.equal(getQuarantineLevel(withStrikes([25, 'Sync'], [0, 'Sync'])), 'none')
  assert.equal(getQuarantineLevel(withStrikes([0, 'Sync'], [24, 'ControlPlane'])), 'isolated')
})

test('getQuarantineLevel stops the sync only for strikes of the syncer', () => {
  assert.equal(getQuarantineLevel(withStrikes([0, 'Sync'], [1, 'Sync'])), 'unsynced')
  assert.equal(getQuarantineLevel(withStrikes([0, 'ControlPlane'], [1, 'ControlPlane'], [99, 'Sync'])), 'unsynced')
  assert.equal(getQuarantineLevel(withStrikes([0, 'ControlPlane'], [1, 'Sync'], [2, 'ControlPlane'])), 'isolated')
})

test('dropExpiredStrikes forgets a single strike after a day, and never a quarantine', () => {
  const [single, both] = [withStrikes([0, 'Sync']), withStrikes([0, 'Sync'], [1, 'Sync'])]
  assert.deepEqual(dropExpiredStrikes(single, 23 * HOUR_MS), single.strikes)
  assert.equal(dropExpiredStrikes(single, 25 * HOUR_MS), undefined)
  assert.deepEqual(dropExpiredStrikes(both, 9999 * HOUR_MS), both.strikes)
})

test('getQuarantineLevel stops a cluster for a strike of its reconciliation during the quarantine', () => {
  assert.equal(getQuarantineLevel(withStrikes([0, 'Reconcile'], [1, 'Reconcile'])), 'isolated')
  assert.equal(getQuarantineLevel(withStrikes([0, 'Sync'], [1, 'Sync'], [2, 'Sync'])), 'unsynced')
  assert.equal(getQuarantineLevel(withStrikes([0, 'Sync'], [1, 'Sync'], [99, 'Reconcile'])), 'stopped')
})
