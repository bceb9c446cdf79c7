import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

const root = join(import.meta.dirname, '../..')
const COMMENT = /(\/\/|\/\*) *(prettier|oxfmt)-ignore/
/** The first line of an array or object literal that a constant holds or a loop walks. */
const TABLE = /^\s*((export )?const .* = (new \w+(<.*>)?\()?[[{]|for \(const .* of \[)$/

test('the formatter is turned off only above tables', () => {
  const misplaced = globSync('{bench,bin,page,scripts,src,test}/**/*.{js,ts,tsx}', { cwd: root }).flatMap((file) => {
    const lines = readFileSync(join(root, file), 'utf8').split('\n')
    const isAboveTable = (index: number) => /^\s*\/\//.test(lines[index]!) && TABLE.test(lines[index + 1]!)
    return lines.flatMap((line, index) => (COMMENT.test(line) && !isAboveTable(index) ? `${file}:${index + 1}` : []))
  })
  assert.deepEqual(misplaced, [])
})
