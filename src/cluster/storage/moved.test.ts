import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readMovedMarker } from './moved.ts'

test('readMovedMarker reads the stored format', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-'))
  assert.equal(readMovedMarker(directory.path), undefined)
  writeFileSync(join(directory.path, 'moved-to-postgres.json'), '{"installation":"seed","transfer":"first"}')
  assert.deepEqual(readMovedMarker(directory.path), { installation: 'seed', transfer: 'first' })
})
