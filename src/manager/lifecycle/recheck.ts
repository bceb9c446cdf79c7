/** Nothing announces some changes, such as free memory or a granted permission, so the result that waits for one names a delay. */

export interface Recheck {
  /** When the next reconciliation is due although no event requests it. */
  readonly recheckMs?: number | undefined
}

export function findEarliestRecheckMs(...results: readonly (Recheck | undefined)[]): number | undefined {
  const earliestMs = Math.min(...results.map((result) => result?.recheckMs ?? Infinity))
  return earliestMs === Infinity ? undefined : earliestMs
}
