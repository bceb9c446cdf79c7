/**
 * Keeps the measured memory of a process under a threshold. Limits on stored data rest on estimates, and garbage, caches
 * and responses to slow clients are in none of them.
 *
 * Code that allocates much for a tenant reports the bytes, so the monitor needs no timer. Above the threshold the monitor
 * collects garbage, then has its listeners drop what can be rebuilt. If memory is still short, `isHigh` is true until a
 * later measurement finds room.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { getHeapStatistics } from 'node:v8'

export interface PressureOptions {
  /** Runs a full garbage collection. */
  collect(): void
  /** Returns the used share of the threshold above which memory is short; 1 is all of it. */
  measure(): number
  /** Monotonic milliseconds. @default performance.now */
  now?(): number
}

/** Reported bytes between two measurements. */
const MEASURE_EVERY_BYTES = 2 << 20
/** A caller that reports this much without yielding, such as a controller that starts, has its garbage collected at once. */
const LONG_TURN_BYTES = 16 << 20
/** The share of the threshold that a collection must reach, so that the next one is not due at once. */
const RELIEVED = 0.9
/** While memory stays short, a collection is repeated after this much growth, as a share of the threshold… */
const GROWTH = 0.05
/** …or after this long. */
const RETRY_MS = 5000
/** V8 ends a process whose heap reaches its limit. This share of that limit counts as the threshold, too. */
const HEAP_SHARE = 0.75

export class MemoryPressure {
  #options: PressureOptions | undefined
  readonly #listeners = new Set<() => void>()
  #reportedBytes = 0
  #scheduled = false
  /** The last collection, if it left memory short. */
  #short: { readonly share: number; readonly time: number } | undefined

  /** Starts monitoring, or replaces the options. Returns a function that stops it. */
  monitor(options: PressureOptions): () => void {
    this.#options = options
    return () => {
      if (this.#options !== options) return
      this.#options = undefined
      this.#short = undefined
    }
  }

  /** Calls `shed` whenever a collection leaves memory short. Returns a function that removes the listener. */
  onShortage(shed: () => void): () => void {
    this.#listeners.add(shed)
    return () => void this.#listeners.delete(shed)
  }

  /** Reports an allocation. The measurement follows in a microtask, so listeners never run inside the caller. */
  allocated(bytes: number): void {
    this.#reportedBytes += bytes
    if (!this.#scheduled) {
      if (this.#reportedBytes >= MEASURE_EVERY_BYTES) this.#schedule()
    } else if (this.#reportedBytes >= LONG_TURN_BYTES) {
      this.#reportedBytes = 0
      if (this.#options !== undefined && this.#options.measure() > 1) this.#options.collect()
    }
  }

  /** Whether memory was still short after the last collection. */
  get isHigh(): boolean {
    if (this.#short === undefined) return false
    this.#schedule()
    return true
  }

  #schedule(): void {
    this.#reportedBytes = 0
    if (this.#scheduled || this.#options === undefined) return
    this.#scheduled = true
    queueMicrotask(() => {
      if (this.#options === undefined) this.#scheduled = false
      else void this.#check(this.#options).finally(() => (this.#scheduled = false))
    })
  }

  async #check(options: PressureOptions): Promise<void> {
    const { collect, measure: read, now = () => performance.now() } = options
    const share = read()
    if (share <= (this.#short === undefined ? 1 : RELIEVED)) return void (this.#short = undefined)
    if (this.#short !== undefined && share < this.#short.share + GROWTH && now() - this.#short.time < RETRY_MS) return
    collect()
    if (read() > RELIEVED) {
      for (const shed of this.#listeners) shed()
      // Aborted responses release their buffers once their sockets have closed.
      await nextTurn()
      await nextTurn()
      collect()
    }
    const left = read()
    this.#short = left > RELIEVED && this.#options === options ? { share: left, time: now() } : undefined
  }
}

/** Returns the share of a threshold that the heap and the buffers of this process take. */
export function measureProcess(thresholdBytes: number): number {
  const { used_heap_size: heap, external_memory: buffers, heap_size_limit: heapLimit } = getHeapStatistics()
  return Math.max((heap + buffers) / thresholdBytes, heap / (heapLimit * HEAP_SHARE))
}

/** The monitor of this process. It does nothing until a manager or a dedicated control plane starts it. */
export const memoryPressure: MemoryPressure = new MemoryPressure()
