import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { quoteShellWord } from './shell-word.ts'

test('quoteShellWord leaves a plain path, and a shell reads other words back unchanged', () => {
  assert.equal(quoteShellWord('/home/a/.local/share'), '/home/a/.local/share')
  const words = ['/my home/data', "it's", '$HOME', '~', '*', '']
  const printed = execFileSync('/bin/sh', ['-c', `printf '%s\\n' ${words.map(quoteShellWord).join(' ')}`])
  assert.equal(printed.toString(), `${words.join('\n')}\n`)
})
