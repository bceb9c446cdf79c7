/** Shared benchmark helpers: percentiles, waiting, and printing results. */
import { appendFileSync, readFileSync } from 'node:fs'
import {
  CONTROL_PREFIX,
  getCostRatio,
  getCostRatios,
  getMedian,
  passesControl,
  type Comparison,
  type Figure,
} from './figure.ts'

export interface Result {
  readonly name: string
  readonly value: number
  readonly unit: string
  /** The target value: at most (`<=`) or at least (`>=`). */
  readonly goal?: { readonly sign: '<=' | '>='; readonly value: number }
  /** The reference value, measured in the same run. */
  readonly comparison?: string
}

/** Reports a figure without a reference, and hands it to `all.ts` or `regression.ts`. */
export function publish(result: Result): void {
  report(result)
  const { name, unit, value, goal } = result
  save({ name, unit, values: [value], ...(goal?.sign === '<=' && { goal: goal.value }) })
}

/** Reports the cost ratio of the rounds of `interleave`, and hands them to `all.ts` or `regression.ts`. */
export function compare(comparison: Comparison): void {
  const { name, unit, values, references, goal } = comparison
  const medians = `${format(getMedian(values))} against ${format(getMedian(references))} ${unit}`
  const verdict = passesControl(comparison) ? '' : '; CONTROL FAILED'
  report({
    name,
    value: getCostRatio(comparison),
    unit: 'cost ratio',
    ...(goal !== undefined && { goal: { sign: '<=', value: goal } }),
    comparison: `${medians}; rounds ${getCostRatios(comparison).map(format).join(', ')}${verdict}`,
  })
  save(comparison)
}

/** Reports a control: a case that ran twice in each round must agree with itself. */
export function compareWithItself(what: string, unit: string, values: number[], references: number[]): void {
  compare({
    name: `${CONTROL_PREFIX}${what}, against itself`,
    unit,
    values,
    references,
    control: { min: 0.85, max: 1 / 0.85 },
  })
}

function save(figure: Figure): void {
  const file = process.env['BENCH_FIGURES']
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(figure)}\n`)
}

/** Prints a result. A missed goal fails nothing; regression.ts decides whether a figure is acceptable. */
export function report(result: Result): void {
  const { name, value, unit, goal, comparison } = result
  const verdict = goal === undefined ? '' : `  goal ${goal.sign} ${goal.value} ${meetsGoal(result) ? 'met' : 'MISSED'}`
  process.stdout.write(
    `${name.padEnd(72)} ${format(value).padStart(10)} ${unit.padEnd(9)}${verdict}${comparison === undefined ? '' : `  (${comparison})`}\n`,
  )
}

function meetsGoal({ value, goal }: Result): boolean {
  return goal === undefined || (goal.sign === '<=' ? value <= goal.value : value >= goal.value)
}

export function format(value: number): string {
  return value.toLocaleString(
    'en-US',
    value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: value >= 1 ? 3 : 2 },
  )
}

export function percentile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.max(0, Math.ceil(sorted.length * share) - 1))] ?? Number.NaN
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, v) => sum + v, 0) / values.length
}

export const pause = (milliseconds: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, milliseconds))

/**
 * Resident MiB of this process after a full collection, as in an idle manager (src/cluster/runtime/idle-gc.ts). Needs
 * --expose-gc.
 */
export async function settledRss(): Promise<number> {
  for (let i = 0; i < 4; i++) {
    // Other collections leave pages with V8, which returns them only after some seconds.
    ;(globalThis as { gc?: (how: object) => void }).gc?.({ type: 'major', flavor: 'last-resort' })
    await pause(150)
  }
  return process.memoryUsage().rss / 2 ** 20
}

/** Resident MiB of another process. */
export function readRss(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
}

/** The most resident MiB that another process has had. */
export function readPeakRss(pid: number): number {
  return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
}

/** CPU milliseconds of all threads of another process. */
export function readCpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
  return (Number(fields[11]) + Number(fields[12])) * 10
}

/** Returns this process's CPU time since `since`, in milliseconds. */
export function cpuSince(since: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(since)
  return (user + system) / 1000
}
