/**
 * Records the results of Kubernetes' CEL implementation for `src/machinery/cel/testdata/expressions.txt`, which the
 * tests compare with. Needs Go, unless `CEL_ORACLE` names a prebuilt binary.
 *
 * Usage: node scripts/cel-oracle.ts
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const root = join(import.meta.dirname, '..')
const data = join(root, 'src/machinery/cel/testdata')
const directory = mkdtempSync(join(tmpdir(), 'cel-oracle-'))
const binary = process.env['CEL_ORACLE'] ?? join(directory, 'oracle')
try {
  if (process.env['CEL_ORACLE'] === undefined) {
    execFileSync('go', ['build', '-o', binary, '.'], { cwd: join(root, 'tools/oracle-cel'), stdio: 'inherit' })
  }
  const cases: { on: string; text: string }[] = []
  let on = ''
  for (const line of readFileSync(join(data, 'expressions.txt'), 'utf8').split('\n')) {
    if (line === '' || line.startsWith('# ')) continue
    // A line `@ name` chooses the fixture; a JSON string is an expression of many lines.
    if (line.startsWith('@ ')) on = line.slice(2)
    else cases.push({ on, text: line.startsWith('json:') ? (JSON.parse(line.slice(5)) as string) : line })
  }
  // Kept as a string, because JavaScript would round its large integers.
  const fixtures = readFileSync(join(data, 'fixtures.json'), 'utf8')
  const input = `{"fixtures":${fixtures},"cases":${JSON.stringify(cases)}}`
  const run = spawnSync(binary, { input, encoding: 'utf8', maxBuffer: 1 << 28 })
  if (run.status !== 0) throw new Error(run.stderr)
  const results = JSON.parse(run.stdout) as object[]
  const lines = cases.map((one, i) => JSON.stringify({ ...one, ...results[i] }))
  writeFileSync(join(data, 'results.jsonl'), `${lines.join('\n')}\n`)
  console.log(`${lines.length} expressions`)
} finally {
  rmSync(directory, { recursive: true })
}
