/**
 * Returns memory to the operating system after a load. V8's own memory reducer has shorter pauses, but it can wait for
 * 100 seconds and returns less.
 *
 * The process has at most one timer for this, and only after requests.
 */
import { performance, type EventLoopUtilization } from 'node:perf_hooks'
import { getHeapStatistics } from 'node:v8'
import { shrinkDecoded } from '../../store/decoded.ts'
import { collectGarbage, exposeGc } from '../../store/garbage.ts'

/** The interval between checks while requests arrive. */
const CHECK_INTERVAL_MS = 5000
/** The number of requests between two checks that counts as a load. */
const LOAD_REQUESTS = 200
/** Below this event-loop utilization the process is idle, so a collection delays few requests. */
const IDLE_UTILIZATION = 0.05
/** The unused heap that is worth a collection. */
const MIN_RECLAIM_BYTES = 24 << 20
/** Heap bytes per stored byte of an entry that is cached in decoded form. */
const DECODED_FACTOR = 3
/** Above this used heap, a collection would pause the process for too long. */
const MAX_HEAP_BYTES = 256 << 20

export class IdleGc {
  /** Called when a load starts. */
  onLoad: (() => void) | undefined
  #requests = 0
  #timer: NodeJS.Timeout | undefined
  #before: EventLoopUtilization | undefined
  #collect: ((how: object) => void) | undefined

  /** Records a request. */
  readonly touch = (): void => {
    if (++this.#requests === LOAD_REQUESTS) this.onLoad?.()
    if (this.#timer !== undefined) return
    this.#requests = 1
    this.#before = performance.eventLoopUtilization()
    this.#timer = setTimeout(() => this.#check(), CHECK_INTERVAL_MS).unref()
  }

  #check(): void {
    this.#timer = undefined
    const now = performance.eventLoopUtilization()
    const { utilization } = performance.eventLoopUtilization(now, this.#before)
    if (utilization > IDLE_UTILIZATION) return this.touch()
    const { total_heap_size: total, used_heap_size: used } = getHeapStatistics()
    const freed = shrinkDecoded() * DECODED_FACTOR
    if (total - used + freed < MIN_RECLAIM_BYTES || used - freed > MAX_HEAP_BYTES) return
    this.collect()
  }

  /** Runs a full collection and shrinks the heap. */
  collect(): void {
    this.#collect ??= exposeGc()
    this.#collect({ type: 'major', flavor: 'last-resort' })
  }

  /** Collects garbage under load: unlike `collect`, it keeps compiled code and the heap's size. */
  collectGarbage(): void {
    collectGarbage()
  }

  close(): void {
    clearTimeout(this.#timer)
  }
}
