/**
 * Fails if allocations, retained heap, resident memory or the delay that a busy tenant causes exceed those of an earlier
 * commit by more than a tenth. Both commits run this tree's guard/subject.ts in turns, and their medians are compared.
 *
 * Usage: node bench/heap.ts [COMMIT] [ROUNDS]     the default is the parent commit, and 5 rounds
 */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { extractCommit } from '../test/support/earlier-commit.ts'
import { flatten, type Costs } from './guard/costs.ts'
import { format, percentile, report } from './report.ts'

const EARLIER = process.argv[2] ?? 'HEAD^'
const ROUNDS = Number(process.argv[3] ?? 5)
const MAX_COST_RATIO = 1.1

function measure(tree: string): Map<string, number> {
  const args = ['--expose-gc', '--no-opt', join(tree, 'bench/guard/subject.ts')]
  return flatten(JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as Costs)
}

using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-heap-'))
const earlierTree = extractCommit(EARLIER, join(directory.path, 'tree'))
cpSync(import.meta.dirname, join(earlierTree, 'bench'), { recursive: true })
const rounds = Array.from({ length: ROUNDS }, () => ({
  earlier: measure(earlierTree),
  current: measure(join(import.meta.dirname, '..')),
}))
for (const name of rounds[0]!.current.keys()) {
  const current = rounds.map((round) => round.current.get(name)!)
  const earlier = rounds.map((round) => round.earlier.get(name)!)
  report({
    name: `${name}, this tree / ${EARLIER}`,
    value: percentile(current, 0.5) / percentile(earlier, 0.5),
    unit: 'ratio',
    goal: { sign: '<=', value: MAX_COST_RATIO },
    comparison: `${current.map(format).join(' ')} against ${earlier.map(format).join(' ')}`,
  })
}
