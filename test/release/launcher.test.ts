import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

test('the launcher of an incomplete archive names the missing file', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-launcher-'))
  const launcher = join(folder.path, 'bin/tenantry')
  cpSync(join(import.meta.dirname, '../../scripts/release/launcher.sh'), launcher)
  const { status, stderr } = spawnSync('sh', [launcher, 'version'], { encoding: 'utf8' })
  assert.equal(status, 1)
  assert.match(stderr, /libexec\/node is missing; extract the whole archive again/)
})
