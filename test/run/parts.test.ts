import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

const PARTS = join(import.meta.dirname, '../../.ci/parts.sh')
const skip = process.platform !== 'linux' && 'the scripts in .ci run on Linux'

function runParts(folder, definitions, ...names) {
  const cwd = join(folder, 'tree')
  mkdirSync(cwd, { recursive: true })
  const script = `set -euo pipefail; git init -q; touch source; source "${PARTS}"; TENANTRY_SEED=7; unset TENANTRY_RECORD
    ${definitions}; select_parts "$@"; resume_parts ../results; report`
  const { status, stdout } = spawnSync('bash', ['-c', script, 'full', ...names], { cwd, encoding: 'utf8' })
  return { status, stdout, ran: [...stdout.matchAll(/^== (\w+)/gm)].map((match) => match[1]) }
}

test('resume_parts continues after a failure, and report lists every failed part', { skip }, () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-parts-'))
  const { status, stdout, ran } = runParts(
    folder.path,
    `part a 'false | cat'; part b true; part c 'together true false'`,
  )
  assert.deepEqual([status, ran], [1, ['a', 'b', 'c']])
  assert.match(stdout, /^FAILED: false$/m)
  assert.match(stdout, /\nFAILED: a c\n$/)
})

test('resume_parts repeats only the parts that have not passed on the same tree', { skip }, () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-parts-'))
  const run = (...names) => runParts(folder.path, `part a true; part b 'test -e ../repaired'`, ...names)
  assert.match(run('a').stdout, /have not passed on tree \w+: b$/m)
  assert.partialDeepStrictEqual(run(), { status: 1 })
  writeFileSync(join(folder.path, 'repaired'), '')
  const { status, ran, stdout } = run()
  assert.deepEqual([status, ran], [0, ['b']])
  assert.match(stdout, /^a: passed in \d+ s with seed 7, in an earlier run$/m)
  writeFileSync(join(folder.path, 'tree/source'), 'changed')
  assert.deepEqual(run().ran, ['a', 'b'])
  assert.equal(run('unknown').status, 2)
})

test('resume_parts fails when the tree changes during a part', { skip }, () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-parts-'))
  const { status, stdout } = runParts(folder.path, `part a 'echo changed >source'`)
  assert.equal(status, 1)
  assert.match(stdout, /the working tree changed during a/)
})

test('part rejects a name that is taken, and all scripts define their parts', { skip }, () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-parts-'))
  assert.equal(runParts(folder.path, 'part a false; part a true').status, 2)
  for (const script of ['run', 'full', 'long']) assert.equal(spawnSync(join(PARTS, '..', script), ['--list']).status, 0)
})

test('TENANTRY_RECORD=true replaces the durations of the parts that pass, and keeps the others', { skip }, () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-parts-'))
  const file = join(folder.path, 'tree/.ci/durations.txt')
  mkdirSync(join(file, '..'), { recursive: true })
  writeFileSync(file, 'full a 900\nfull b 900\nrun a 900\n')
  const { ran } = runParts(folder.path, 'TENANTRY_RECORD=true; part a true; part b false; part c true')
  assert.deepEqual(ran, ['a', 'b', 'c'])
  assert.match(readFileSync(file, 'utf8'), /^full a \d\d?\nfull b 900\nfull c \d+\nrun a 900\n$/)
})

test('the parts of .ci/full run every file that the gate leaves out once', { skip }, () => {
  const listed = String(spawnSync(join(PARTS, '../full'), ['--list']).stdout)
  const folders = [...listed.matchAll(/--full --folders=(\S+)/g)].flatMap(([, list]) => list.split(','))
  for (const path of readFileSync(join(PARTS, '../../test/full.txt'), 'utf8').match(/^[^#\s]+/gm))
    assert.equal(folders.filter((one) => path.startsWith(`${one}/`)).length, 1, path)
})
