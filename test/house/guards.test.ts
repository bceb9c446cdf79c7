import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

test('every guard file enters the sealed network namespace before it imports anything else', () => {
  const files = globSync(join(import.meta.dirname, '../guards/*.test.ts'))
  assert.notEqual(files.length, 0)
  for (const file of files)
    assert.equal(/^import .*$/m.exec(readFileSync(file, 'utf8'))?.[0], "import '../support/sealed.ts'", file)
})
