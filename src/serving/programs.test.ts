import assert from 'node:assert/strict'
import { test } from 'node:test'
import { choosePrograms, formatProgress } from './programs.ts'

test('choosePrograms downloads only without a directory', () => {
  assert.deepEqual(choosePrograms('/programs'), { directory: '/programs' })
  const { directory, downloadUrl } = choosePrograms(undefined, '/cache')
  assert.deepEqual([directory, new URL(downloadUrl).protocol], ['/cache/kubernetes', 'https:'])
})

test('formatProgress draws a bar on a terminal, and one line elsewhere', () => {
  const format = (isTerminal) =>
    [50, 100, undefined].map((percent) => formatProgress({ subject: 'a', percent }, isTerminal))
  assert.equal(format(true)[0], '\rdownloading a [##########          ] 50 %')
  assert.deepEqual(format(false), ['', 'downloaded a\n', ''])
})
