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
