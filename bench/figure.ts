/** The figures of the benchmark page, and their statistics. */

interface Measure {
  readonly name: string
  readonly unit: string
  /** One value per round. */
  readonly values: readonly number[]
  /** The highest acceptable median: of the cost ratios in a comparison, and otherwise of the values. */
  readonly goal?: number
}

/** Tenantry and a reference, measured in the same rounds. */
export interface Comparison extends Measure {
  readonly references: readonly number[]
  /** Bounds that the median of the cost ratios keeps whatever the product does. Outside them, the measurement is at fault. */
  readonly control?: { readonly min?: number; readonly max?: number }
}

export type Figure = Measure | Comparison

/** Starts the name of a figure that compares a case with itself, and so measures only the machine. */
export const CONTROL_PREFIX = 'Control: '

export const isComparison = (figure: Figure): figure is Comparison => 'references' in figure

export function getMedian(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  return (sorted[Math.floor(middle)]! + sorted[Math.ceil(middle)]!) / 2
}

/** Returns Tenantry's cost as a multiple of the reference's, for each round. The cost of a rate is its time per operation. */
export function getCostRatios({ values, references, unit }: Comparison): number[] {
  return values.map((value, round) => (unit === '/s' ? references[round]! / value : value / references[round]!))
}

export const getCostRatio = (comparison: Comparison): number => getMedian(getCostRatios(comparison))

export function passesControl(comparison: Comparison): boolean {
  const { min = 0, max = Infinity } = comparison.control ?? {}
  const ratio = getCostRatio(comparison)
  return ratio >= min && ratio <= max
}

/** How much worse than the last release's a figure may be, as a share of that figure. */
export const MAX_REGRESSION = 0.15

export interface Change {
  readonly name: string
  readonly unit: string
  readonly earlier: number
  readonly current: number
  readonly isWorse: boolean
}

/** Compares the medians of two runs of one benchmark. @throws Error if the runs do not have the same figures */
export function compareRuns(earlierRun: readonly Figure[], currentRun: readonly Figure[]): Change[] {
  const listNames = (run: readonly Figure[]): string => run.map(({ name }) => name).join('; ')
  if (currentRun.length === 0 || listNames(earlierRun) !== listNames(currentRun))
    throw new Error(
      `the runs have no common list of figures: "${listNames(earlierRun)}" and "${listNames(currentRun)}"`,
    )
  return currentRun.flatMap(({ name, unit, values }, row) => {
    if (name.startsWith(CONTROL_PREFIX)) return []
    const [earlier, current] = [getMedian(earlierRun[row]!.values), getMedian(values)]
    const [cost, base] = unit === '/s' ? [1 / current, 1 / earlier] : [current, earlier]
    // JSON has null in place of a failed measurement.
    const isAcceptable = values.every(Number.isFinite) && cost <= base + MAX_REGRESSION * Math.abs(base)
    return [{ name, unit, earlier, current, isWorse: !isAcceptable }]
  })
}
