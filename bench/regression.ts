/**
 * Fails if a figure of a benchmark is over 15 % worse than the last release's in two interleaved runs. Both commits run this
 * tree's benchmark. The second run has the opposite order, and takes place only if the first has found a worse figure.
 *
 * Usage: node bench/regression.ts [NODE_OPTION …] bench/NAME.ts [ARGUMENT …]     BENCH_BASE names another commit
 */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { extractCommit, LAST_RELEASE } from '../test/support/earlier-commit.ts'
import { compareRuns, MAX_REGRESSION, type Figure } from './figure.ts'
import { format, report } from './report.ts'
import { runBenchmark } from './run.ts'

const args = process.argv.slice(2)
if (args.length === 0) throw new Error('usage: node bench/regression.ts [NODE_OPTION …] bench/NAME.ts [ARGUMENT …]')
const base = process.env['BENCH_BASE'] ?? LAST_RELEASE.slice(0, 8)

using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-regression-'))
const trees = { earlier: extractCommit(base, join(directory.path, 'tree')), current: join(import.meta.dirname, '..') }
cpSync(import.meta.dirname, join(trees.earlier, 'bench'), { recursive: true })
for (const tree of Object.values(trees)) execFileSync(process.execPath, [join(tree, 'scripts/tested.ts')])

function measure(side: keyof typeof trees): readonly Figure[] {
  const title = `node ${args.join(' ')} on ${side === 'earlier' ? base : 'this tree'}`
  process.stdout.write(`\n${title}\n`)
  const { figures, crash } = runBenchmark(trees[side], args)
  if (crash !== undefined) throw new Error(`${title} ended with ${crash}`)
  return figures
}

/** Prints the comparison, and returns the names of the worse figures. */
function findWorse({ earlier, current }: Record<keyof typeof trees, readonly Figure[]>): Set<string> {
  const changes = compareRuns(earlier, current)
  process.stdout.write(`\nthis tree against ${base}\n`)
  for (const change of changes) {
    const comparison = `${format(change.earlier)} on ${base}${change.isWorse ? '; WORSE' : ''}`
    report({ name: change.name, value: change.current, unit: change.unit, comparison })
  }
  return new Set(changes.filter(({ isWorse }) => isWorse).map(({ name }) => name))
}

const suspects = findWorse({ earlier: measure('earlier'), current: measure('current') })
if (suspects.size > 0)
  for (const name of findWorse({ current: measure('current'), earlier: measure('earlier') }).intersection(suspects)) {
    process.stderr.write(`"${name}" is over ${MAX_REGRESSION * 100} % worse than on ${base} in both runs\n`)
    process.exitCode = 1
  }
