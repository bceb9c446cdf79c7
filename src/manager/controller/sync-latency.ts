/** Tracks how long changes wait before they are synced to the host, for `status.waitMilliseconds`. */

/** Differences between latencies below this are not noticeable. */
const NEGLIGIBLE_MS = 10

export class SyncLatencies {
  /** By state id, for clusters that have synced a change since their last report. */
  readonly #sums = new Map<string, { total: number; count: number }>()

  /** @param id the cluster's state id */
  add(id: string, milliseconds: number): void {
    const sum = this.#sums.get(id) ?? { total: 0, count: 0 }
    sum.total += milliseconds
    sum.count++
    this.#sums.set(id, sum)
  }

  /**
   * Returns the latency to report. The `reported` value stays until the mean doubles or halves, which limits status
   * writes.
   */
  getReportable(id: string, reported: number | undefined): number | undefined {
    const sum = this.#sums.get(id)
    if (sum === undefined) return reported
    const mean = Math.round(sum.total / sum.count)
    const ratio = Math.max(mean, NEGLIGIBLE_MS) / Math.max(reported ?? 0, NEGLIGIBLE_MS)
    return reported === undefined || ratio >= 2 || ratio <= 0.5 ? mean : reported
  }

  /** Resets the mean after a report, or when the cluster is removed. */
  forget(id: string): void {
    this.#sums.delete(id)
  }
}
