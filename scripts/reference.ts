/** Writes the generated pages of docs/reference. They are committed, and test/house/reference.test.ts compares them. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildReferencePages } from './reference/page.ts'

for (const [name, text] of Object.entries(await buildReferencePages()))
  writeFileSync(join(import.meta.dirname, '../docs/reference', name), text)
