import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { load } from 'js-yaml'
import { formatTable } from './output.ts'
import { escapeForTerminal, escapeMessage } from './terminal-text.ts'

const range = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, i) => String.fromCharCode(first + i))
const CONTROLS = [
  ...range(0, 0x1f),
  ...range(0x7f, 0x9f),
  ...range(0x61c, 0x61c),
  ...range(0x200e, 0x200f),
  ...range(0x2028, 0x202e),
  ...range(0x2066, 0x2069),
]
const HOSTILE = `a${CONTROLS.join('')}z`
const PRINTABLE_LINES = /^[ -~\n]*$/

/** The arguments that run `code` in a new process, with the output functions and `text` in scope. */
const argumentsFor = (code: string) => [
  '--input-type=module',
  '--eval',
  `import { print, printMessage, createStderrLog } from ${JSON.stringify(import.meta.resolve('./output.ts'))}
   import { CliError } from ${JSON.stringify(import.meta.resolve('../operations/errors.ts'))}
   import { runAndSetExitCode } from ${JSON.stringify(import.meta.resolve('./exit.ts'))}
   const text = ${JSON.stringify(HOSTILE)}; ${code}`,
]

test('escapeForTerminal escapes every C0, C1 and bidirectional control, reversibly and only once', () => {
  const escaped = escapeForTerminal(HOSTILE)
  assert.match(escaped, /^[ -~]*$/)
  assert.equal(JSON.parse(`"${escaped}"`), HOSTILE)
  assert.equal(escapeForTerminal(escaped), escaped)
})

test('escapeForTerminal keeps letters of all scripts and emoji', () => {
  const text = 'Grüße 日本語 שלום 👩‍💻'
  assert.equal(escapeForTerminal(text), text)
})

test('escapeMessage indents continuation lines', () => {
  assert.equal(escapeMessage('failed\ntenantry: forged\r'), 'failed\n  tenantry: forged\\u000d')
})

test('table keeps each row on one line and aligns the escaped cells', () => {
  assert.equal(formatTable(['A', 'B'], [['x\ny', '\u001b']]), 'A      B\nx\\ny   \\u001b\n')
})

test('print escapes JSON and YAML without changing keys or values', () => {
  const bidi = 'a\u202eb \\x01 \\u202e'
  const value = { [HOSTILE]: HOSTILE, [bidi]: [bidi, `${bidi}\nsecond line`] }
  for (const format of ['json', 'yaml']) {
    const output = execFileSync(
      process.execPath,
      argumentsFor(`print('${format}', ${JSON.stringify(value)})`),
    ).toString()
    assert.match(output, PRINTABLE_LINES)
    assert.deepEqual(format === 'json' ? JSON.parse(output) : load(output), value)
  }
})

test('text output, messages, logs and errors contain no raw control character', () => {
  const code = `print(undefined, {}, () => text); printMessage(text); createStderrLog('info').warn(text)
    await runAndSetExitCode(() => Promise.reject(new CliError(text, 1, text)))`
  const { stdout, stderr } = spawnSync(process.execPath, argumentsFor(code), { encoding: 'utf8' })
  assert.match(stdout + stderr, PRINTABLE_LINES)
  assert.equal((stdout + stderr).match(/\\u202e/g)?.length, 5)
})
