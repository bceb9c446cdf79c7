import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatFileName, parseFileNames, selectExpired } from './file-names.ts'

const DAY_MS = 86_400_000
const NOW = Date.parse('2026-03-10T03:00:00.250Z')
const named = (daysAgo: number, dataId = 'a-1') => formatFileName(NOW - daysAgo * DAY_MS, dataId, daysAgo % 2 === 1)
const latest = { name: named(0), time: NOW, dataId: 'a-1' }

test('parseFileNames reads the names that earlier releases have stored, newest first', () => {
  const names = ['2026-03-09T03-00-00.250Z_a-1.backup.age', '2026-03-10T03-00-00.250Z_a-1.backup']
  assert.deepEqual([named(1), named(0)], names)
  assert.deepEqual(parseFileNames(names), [latest, { name: names[0], time: NOW - DAY_MS, dataId: 'a-1' }])
})

test('selectExpired applies the count and the age, and keeps seven by default', () => {
  const names = [0, 1, 2, 3, 4, 5, 6, 7, 8].map((days) => named(days))
  assert.deepEqual(selectExpired(names, latest), names.slice(7))
  assert.deepEqual(selectExpired(names, latest, { count: 1 }), names.slice(1))
  assert.deepEqual(selectExpired(names, latest, { maxAge: '2d' }), names.slice(3))
  assert.deepEqual(selectExpired(names, latest, { count: 2, maxAge: 'never' }), names.slice(2))
})

test('selectExpired keeps the latest backup, foreign files and the backups of another state', () => {
  const foreign = ['notes.txt', 'manual.backup', `${named(9)}.copy`, `old-${named(9)}`, named(9, 'b-2')]
  const fromWrongClock = named(-100)
  const names = [...foreign, fromWrongClock, latest.name]
  assert.deepEqual(selectExpired(names, latest, { count: 1, maxAge: '1s' }), [fromWrongClock])
})

test('selectExpired keeps the backup that has the state at the start of maxAge, however old it is', () => {
  const names = [0, 40, 50].map((days) => named(days))
  assert.deepEqual(selectExpired(names, latest, { maxAge: '30d' }), [named(50)])
  assert.deepEqual(selectExpired(names, latest, { maxAge: '30d' }, NOW + 30 * DAY_MS), [named(40), named(50)])
})
