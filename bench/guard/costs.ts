/** Compares costs with a baseline. Pure. */

/** Costs by scenario and metric. */
export type Costs = Record<string, Record<string, number>>

export const flatten = (costs: Costs): Map<string, number> =>
  new Map(
    Object.entries(costs).flatMap(([scenario, metrics]) =>
      Object.entries(metrics).map(([metric, value]) => [`${scenario}: ${metric}`, value]),
    ),
  )

/** Returns a line for each figure that differs, or that only one side has. */
export function findDifferences(costs: Costs, baseline: Costs): string[] {
  const [now, then] = [flatten(costs), flatten(baseline)]
  return [...new Set([...now.keys(), ...then.keys()])].flatMap((name) => {
    const [value, before] = [now.get(name), then.get(name)]
    if (value === before) return []
    return `${name}: measured ${value ?? 'nothing'}, the baseline has ${before ?? 'nothing'}`
  })
}
