/**
 * Measures allocations, retained heap, resident memory and the delay that a busy tenant causes, as the medians of five
 * runs of guard/subject.ts. The figures have no goals: regression.ts compares them with the last release's.
 *
 * Usage: node bench/regression.ts bench/heap.ts
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { getMedian } from './figure.ts'
import { flatten, type Costs } from './guard/costs.ts'
import { format, publish } from './report.ts'
import { countRounds } from './rounds.ts'

function measure(): Map<string, number> {
  const args = ['--expose-gc', '--no-opt', join(import.meta.dirname, 'guard/subject.ts')]
  return flatten(JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as Costs)
}

const rounds = Array.from({ length: countRounds(5) }, measure)
for (const name of rounds[0]!.keys()) {
  const values = rounds.map((round) => round.get(name)!)
  publish({ name, value: getMedian(values), unit: '', comparison: values.map(format).join(' ') })
}
