import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeText } from './text.ts'
import { decodeYaml } from './yaml/read.ts'

const TEXT = 'name: Jürgen\n---\n# the end\n'

test('files are read as Windows and editors save them', () => {
  const wide = Buffer.from(`\u{feff}${TEXT}`, 'utf16le')
  for (const bytes of [Buffer.from(TEXT), Buffer.from(`\u{feff}${TEXT}`), wide, Buffer.from(wide).swap16()]) {
    assert.equal(decodeText(bytes), TEXT)
    assert.deepEqual(decodeYaml(bytes).value, { name: 'Jürgen' })
  }
})

test('characters that would be corrupted are rejected, with their line', () => {
  const message = 'it is not in UTF-8 (line 2); save it as UTF-8'
  assert.throws(() => decodeText(Buffer.from('a: 1\nname: Jürgen\n', 'latin1')), { message })
})
