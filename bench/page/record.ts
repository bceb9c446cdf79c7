/** What bench/figures.json holds, and which of its figures the page may publish. */
import { getCostRatio, getMedian, isComparison, passesControl, type Comparison, type Figure } from '../figure.ts'
import { MIN_ROUNDS } from '../rounds.ts'

/** How far the ratios of two runs may differ, as a share of the smaller one. */
export const TOLERANCE = 0.15

export interface Origin {
  readonly commit: string
  /** The Git tree of `src`. */
  readonly sources: string
  readonly machine: string
}

export interface SectionRecord extends Origin {
  /** The figures of each run, in the same order. */
  readonly runs: readonly (readonly Figure[])[]
}

/** By the title of the section. */
export type Records = Readonly<Record<string, SectionRecord>>

/** A section with ratios needs a second run to confirm them. */
export const isComplete = ({ runs }: SectionRecord): boolean => runs.length >= (runs[0]!.some(isComparison) ? 2 : 1)

/** Returns why the figures of one command cannot be trusted. */
export function findFaults(figures: readonly Figure[]): string[] {
  const comparisons = figures.filter(isComparison)
  const faults = comparisons.flatMap((one) => {
    if (one.values.length < MIN_ROUNDS || one.references.length !== one.values.length)
      return [`"${one.name}" needs at least ${MIN_ROUNDS} rounds, each with a value and a reference`]
    return passesControl(one) ? [] : [`the control "${one.name}" failed with ${getCostRatio(one).toFixed(2)}`]
  })
  const lacksControl = comparisons.length > 0 && comparisons.every(({ control }) => control === undefined)
  return lacksControl ? [...faults, 'no ratio has a control'] : faults
}

/** Joins the rounds of all runs. A ratio on which the runs disagree is withheld. */
export function joinRuns({ runs }: SectionRecord): { published: Figure[]; withheld: string[] } {
  const published: Figure[] = []
  const withheld: string[] = []
  for (const [row, first] of runs[0]!.entries()) {
    const all = runs.map((run) => run[row]!)
    const values = all.flatMap((one) => one.values)
    const comparisons = all.filter(isComparison)
    if (!isComparison(first)) published.push({ ...first, values })
    else if (!isReproduced(comparisons)) withheld.push(first.name)
    else published.push({ ...first, values, references: comparisons.flatMap((one) => one.references) })
  }
  return { published, withheld }
}

/** Counts the runs that have missed the goal of a figure. The median of all rounds can hide such a run. */
export function countMisses({ runs }: SectionRecord, name: string): number {
  const isMissed = (one: Figure): boolean =>
    (isComparison(one) ? getCostRatio(one) : getMedian(one.values)) > (one.goal ?? Infinity)
  return runs.filter((run) => run.some((one) => one.name === name && isMissed(one))).length
}

function isReproduced(runs: readonly Comparison[]): boolean {
  const ratios = runs.map(getCostRatio)
  return ratios.length > 1 && Math.max(...ratios) <= Math.min(...ratios) * (1 + TOLERANCE)
}
