import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { formatFileName } from '../../manager/backup/storage/file-names.ts'
import { openLocation, readLocation } from './location.ts'
import { requireOwnDirectory, selectEachAt } from './point-in-time.ts'

const atHour = (hour) => Date.UTC(2026, 2, 10, hour)
const buildHead = (name, hour) => ({
  taken: new Date(atHour(hour)).toISOString(),
  virtualCluster: { namespace: 'team', name },
})

test('readLocation takes the newest backup at or before a time, and reports one of earlier data', async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-at-'))
  for (const [hour, dataId] of Object.entries({ 1: 'old', 3: 'new', 5: 'new' }))
    writeFileSync(join(dir.path, formatFileName(atHour(hour), dataId, false)), hour)
  async function read(at) {
    const lines = []
    const { bytes } = await readLocation(await openLocation({}, dir.path), { at, notify: (line) => lines.push(line) })
    return `${await text(bytes)}: ${lines.join('; ')}`
  }
  assert.match(await read(atHour(5)), /^5: using the backup from 2026-03-10T05:00:00Z, [^;]*$/)
  assert.match(await read(atHour(5) - 1), /^3: [^;]*$/)
  assert.match(await read(atHour(2)), /^1: .*; warning: this backup is of an earlier virtual cluster/)
  await assert.rejects(read(atHour(0)), {
    message: /no backup from 2026-03-10T00:00:00Z or earlier/,
    hint: /oldest one is from 2026-03-10T01:00:00Z/,
  })
})

test('selectEachAt selects for each cluster of a file, and never substitutes another cluster', () => {
  const backups = [buildHead('a', 1), buildHead('b', 2), buildHead('a', 3), buildHead('a', 5)].map((head) => ({ head }))
  assert.deepEqual(selectEachAt(backups, atHour(4)), [backups[2], backups[1]])
  assert.throws(() => selectEachAt(backups, atHour(1)), /or earlier of team\/b/)
})

test('requireOwnDirectory rejects the backup of a cluster that the path does not name', () => {
  for (const path of ['s3://bucket/team/a/', '/backups/team/a']) requireOwnDirectory(path, buildHead('a', 1))
  assert.throws(() => requireOwnDirectory('/backups/team/a', buildHead('b', 1)), /is of team\/b/)
})
