/** The generated pages of docs/reference match the program. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { buildReferencePages } from '../../scripts/reference/page.ts'

test('the generated reference pages are current', async () => {
  for (const [name, text] of Object.entries(await buildReferencePages())) {
    const committed = readFileSync(join(import.meta.dirname, '../../docs/reference', name), 'utf8')
    assert.equal(committed, text, `docs/reference/${name} is outdated; run: node scripts/reference.ts`)
  }
})

test('the metrics page lists every metric of Tenantry that the source names', () => {
  const root = join(import.meta.dirname, '../..')
  const read = (path) => readFileSync(join(root, path), 'utf8')
  const names = globSync('src/**/*.ts', { cwd: root, exclude: ['**/*.test.ts'] }).flatMap(
    (path) => read(path).match(/(?<=')tenantry_[a-z_]+(?=')/g) ?? [],
  )
  const page = read('docs/reference/metrics.md')
  assert.ok(names.length > 20)
  assert.deepEqual(
    names.filter((name) => !page.includes(name)),
    [],
    'register them in scripts/reference/metrics.ts',
  )
})
