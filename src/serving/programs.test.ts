import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { choosePrograms, findDirectoryProblem, formatProgress } from './programs.ts'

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

test('findDirectoryProblem names a folder that is missing or has no version', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-programs-'))
  assert.match(findDirectoryProblem(join(folder.path, 'nope')), /nope cannot be read \(ENOENT\)/)
  assert.match(findDirectoryProblem(folder.path), /has no folder of a version/)
  mkdirSync(join(folder.path, 'v1.36.7'))
  assert.equal(findDirectoryProblem(folder.path), undefined)
})
