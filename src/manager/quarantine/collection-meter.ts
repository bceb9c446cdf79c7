/** Measures the pauses for major garbage collections, which happen in the turn of any virtual cluster. */
import { constants, PerformanceObserver, type PerformanceEntry } from 'node:perf_hooks'

export class CollectionMeter {
  readonly #observer = new PerformanceObserver((list) => this.#add(list.getEntries()))
  /** The pauses since the latest reading, and between that and the one before. */
  #currentMs = 0
  #previousMs = 0

  start(): void {
    this.#observer.observe({ type: 'gc' })
  }

  stop(): void {
    this.#observer.disconnect()
  }

  /** Returns the pauses since the reading before the previous one. A block is reported one ping after it has ended. */
  readRecentMs(): number {
    this.#add(this.#observer.takeRecords())
    const recentMs = this.#previousMs + this.#currentMs
    ;[this.#previousMs, this.#currentMs] = [this.#currentMs, 0]
    return recentMs
  }

  #add(entries: readonly PerformanceEntry[]): void {
    for (const entry of entries) {
      const { kind } = (entry as PerformanceEntry & { detail: { kind: number } }).detail
      if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) this.#currentMs += entry.duration
    }
  }
}
