import assert from 'node:assert/strict'
import { test } from 'node:test'
import { POD_START_MS, Reservations } from './reservations.ts'

test('Reservations pauses busy tenants while the host starts a new pod, although a shorter step has followed', () => {
  const reservations = new Reservations()
  reservations.add('light', 0, POD_START_MS)
  reservations.add('light', 3)
  assert.equal(reservations.pausesBusyTenants(POD_START_MS - 1), true)
  assert.equal(reservations.count(POD_START_MS), 0)
})

test('Reservations pauses busy tenants for about half of the time at most, at any rate of new pods', () => {
  const TOTAL_MS = 10_000
  for (let everyMs = 1; everyMs <= 3 * POD_START_MS; everyMs++) {
    const reservations = new Reservations()
    let pausedMs = 0
    for (let now = 0; now < TOTAL_MS; now++) {
      if (now % everyMs === 0) reservations.add('light', now, POD_START_MS)
      if (reservations.pausesBusyTenants(now)) pausedMs++
    }
    assert.ok(pausedMs <= 0.51 * TOTAL_MS, `${pausedMs} ms with a pod every ${everyMs} ms`)
  }
})
