/**
 * Returns memory to the operating system after a load. V8 keeps the heap that a burst of requests needed and collects
 * only when it needs more, so an idle process would otherwise hold twice its working set forever.
 *
 * The process has at most one timer for this, and only after requests.
 */
import { performance, type EventLoopUtilization } from 'node:perf_hooks'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { restDecoded } from '../../store/decoded.ts'

/** The interval between checks while requests arrive. */
const PAUSE = 5000
/** The number of requests between two checks that counts as a load. */
const LOAD = 200
/** Below this event-loop utilization the process is idle, so a collection delays no request. */
const BUSY = 0.05
/** The unused heap that is worth a collection. */
const SLACK = 24 << 20
/** Heap bytes per stored byte of an entry that is cached in decoded form. */
const DECODED = 3
/** Above this used heap, a collection would pause the process for too long. */
const LARGEST = 256 << 20

export class Rest {
  /** Called when a load starts. */
  onLoad: (() => void) | undefined
  #requests = 0
  #timer: NodeJS.Timeout | undefined
  #before: EventLoopUtilization | undefined
  #collect: ((how: object) => void) | undefined

  /** Records a request. */
  readonly touch = (): void => {
    if (++this.#requests === LOAD) this.onLoad?.()
    if (this.#timer !== undefined) return
    this.#requests = 1
    this.#before = performance.eventLoopUtilization()
    this.#timer = setTimeout(() => this.#look(), PAUSE).unref()
  }

  #look(): void {
    this.#timer = undefined
    const now = performance.eventLoopUtilization()
    const { utilization } = performance.eventLoopUtilization(now, this.#before)
    if (utilization > BUSY) return this.touch()
    const { total_heap_size: total, used_heap_size: used } = getHeapStatistics()
    const freed = restDecoded() * DECODED
    if (total - used + freed < SLACK || used - freed > LARGEST) return
    this.collect()
  }

  /** Runs a full collection and shrinks the heap. */
  collect(): void {
    this.#collect ??= collector()
    this.#collect({ type: 'major', flavor: 'last-resort' })
  }

  /** Collects garbage under load: unlike `collect`, it keeps compiled code and the heap's size. */
  collectGarbage(): void {
    this.#collect ??= collector()
    this.#collect({ type: 'major' })
    // V8 frees buffers in the background, and counts them as freed when the next collection starts.
    this.#collect({ type: 'minor' })
  }

  close(): void {
    clearTimeout(this.#timer)
  }
}

function collector(): (how: object) => void {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc') as (how: object) => void
}
