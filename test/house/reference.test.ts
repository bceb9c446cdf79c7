/** The generated pages of docs/reference match the program. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { buildReferencePages } from '../../scripts/reference/page.ts'

test('the generated reference pages are current', async () => {
  for (const [name, text] of Object.entries(await buildReferencePages())) {
    const committed = readFileSync(join(import.meta.dirname, '../../docs/reference', name), 'utf8')
    assert.equal(committed, text, `docs/reference/${name} is outdated; run: node scripts/reference.ts`)
  }
})
