import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BACKUP_STATUS_SCHEMA } from '../../api/backup.ts'
import { computeDueTime } from './settings.ts'

/** The first stored format of `status.backup`, with the spec that it was written for. */
const STORED = {
  spec: {
    schedule: '0 3 * * *',
    storage: { type: 's3', bucket: 'backups', prefix: 'prod', credentialsSecret: { name: 's3' } },
    encryption: { recipients: ['age1example'] },
  },
  status: {
    lastSuccessTime: '2026-03-10T03:00:00Z',
    location: 's3://backups/prod/teams/red/newest.backup.age',
    sizeBytes: 4096,
    settingsHash: 'a89298fd26f24b51',
  },
}

test('computeDueTime continues the schedule from a stored status.backup, whose fields the CRD keeps', () => {
  const { spec, status } = STORED
  const now = Date.parse('2026-03-10T12:00:00Z')
  assert.equal(computeDueTime(spec, status, now), Date.parse('2026-03-11T03:00:00Z'))
  assert.equal(computeDueTime({ ...spec, encryption: undefined }, status, now), now)
  for (const [field, value] of Object.entries({ ...status, revisionHash: '', contentHash: '' }))
    assert.equal(BACKUP_STATUS_SCHEMA.properties[field].type, typeof value === 'number' ? 'integer' : 'string')
})
