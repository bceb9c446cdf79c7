import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

const PARTS = join(import.meta.dirname, '../../.ci/parts.sh')
const skip = process.platform !== 'linux' && 'the scripts in .ci run on Linux'

function runParts(folder, definitions, ...names) {
  const cwd = join(folder, 'tree')
  mkdirSync(cwd, { recursive: true })
  const script = `set -euo pipefail; git init -q; touch source; source "${PARTS}"; TENANTRY_SEED=7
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

test('part rejects a name that is taken, and both scripts define their parts', { skip }, () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-parts-'))
  assert.equal(runParts(folder.path, 'part a false; part a true').status, 2)
  for (const script of ['run', 'full']) assert.equal(spawnSync(join(PARTS, '..', script), ['--list']).status, 0)
})
