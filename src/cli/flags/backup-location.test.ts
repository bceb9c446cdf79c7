import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readPointInTime } from './backup-location.ts'

const read = (at) => new Date(readPointInTime({ options: { at } }, Date.parse('2026-03-10T12:00:00Z'))).toISOString()

test('readPointInTime reads a duration or a time, whose whole second counts', () => {
  assert.equal(read('10m'), '2026-03-10T11:50:00.000Z')
  assert.equal(read('48h'), '2026-03-08T12:00:00.000Z')
  assert.equal(read('2026-03-10T11:00:00+01:00'), '2026-03-10T10:00:00.999Z')
  assert.equal(read('2026-03-10T11:00:00.250Z'), '2026-03-10T11:00:00.250Z')
  for (const text of ['', 'yesterday', '2026-03-10', '2026-03-10T11:00:00', '2026-02-30T11:00:00Z'])
    assert.throws(() => read(text), /neither a duration nor an RFC 3339 time/, text)
  assert.throws(() => read('2026-03-11T00:00:00Z'), /in the future/)
})
