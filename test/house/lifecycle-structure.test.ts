/** The lifecycle has one place for its decisions and one for its ports. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

const manager = join(import.meta.dirname, '../../src/manager')
const files = globSync('**/*.ts', { cwd: manager, exclude: ['**/*.{test,suite}.ts', '**/*fixture.ts'] }).toSorted()
const findFiles = (pattern: RegExp) => files.filter((file) => pattern.test(readFileSync(join(manager, file), 'utf8')))

test('lifecycle/ does no I/O and reads no clock', () => {
  const impure = findFiles(
    /\b(async|await|Date\.now|performance\.|Math\.random|setTimeout)\b|from '(?!\.\/|\.\.\/api\/|\.\.\/\.\.\/machinery\/)/,
  )
  assert.deepEqual(
    impure.filter((file) => file.startsWith('lifecycle/')),
    [],
  )
})

test('only ApiPorts chooses and opens the ports of clusters', () => {
  assert.deepEqual(findFiles(/candidatePorts|new Router\(|router\.listen\(/), ['ports/api-ports.ts'])
})

test('every write of the status of a VirtualCluster names its owner, and only a pass writes as one', () => {
  const patching = findFiles(/subresource: 'status'/).filter((file) => !file.startsWith('cluster-api/'))
  assert.deepEqual(patching, ['api/status-fields.ts'])
  assert.deepEqual(findFiles(/(updateStatus|patchStatus)\([^)]*'pass'/), ['controller/pass.ts'])
})

test('actions and reports return a delay instead of requesting it', () => {
  assert.deepEqual(
    findFiles(/[er][ne]queue\([^)]/).filter((file) => /^runtime\/(actions|reports)\//.test(file)),
    [],
  )
})

test('only the join knows which coordinator a manager has', () => {
  assert.deepEqual(findFiles(/replicas\/(replica|sole)\.ts/), ['supervisor/join.ts'])
  assert.doesNotMatch(readFileSync(join(manager, '../serving/manager.ts'), 'utf8'), /database|postgres|typeof/i)
})
