/** Tracks how long the changes of one cluster wait before they are synced to the host, for `status.waitMilliseconds`. */

/** Differences between latencies below this are not noticeable. */
const NEGLIGIBLE_MS = 10

export class SyncLatency {
  #totalMs = 0
  #count = 0

  add(milliseconds: number): void {
    this.#totalMs += milliseconds
    this.#count++
  }

  /**
   * Returns the latency to report, and resets the mean. The `reported` value stays until the mean doubles or halves, which
   * limits status writes.
   */
  take(reported: number | undefined): number | undefined {
    if (this.#count === 0) return reported
    const mean = Math.round(this.#totalMs / this.#count)
    this.#totalMs = this.#count = 0
    const ratio = Math.max(mean, NEGLIGIBLE_MS) / Math.max(reported ?? 0, NEGLIGIBLE_MS)
    return reported === undefined || ratio >= 2 || ratio <= 0.5 ? mean : reported
  }
}
