/** Explicit garbage collection, for work that decodes one large object after another. V8 alone lets hundreds of MiB pile up. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** The garbage of a smaller object dies in the young generation. */
const LARGE_BYTES = 32 << 10
/** The growth of the process that causes a collection. */
export const MAX_GARBAGE_BYTES = 12 << 20

let collect: ((how: object) => void) | undefined

export function exposeGc(): (how: object) => void {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc') as (how: object) => void
}

function measureBytes(): number {
  const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics()
  return heap + buffers
}

export function collectGarbage(): void {
  collect ??= exposeGc()
  collect({ type: 'major' })
  // V8 frees buffers in the background, and counts them as freed when the next collection starts.
  collect({ type: 'minor' })
}

export class GarbageLimit {
  #baseBytes = measureBytes()

  /** Must be called before JSON of this length is decoded. */
  makeRoom(jsonBytes: number): void {
    if (jsonBytes < LARGE_BYTES || !this.#isExceeded()) return
    collect ??= exposeGc()
    // A full collection pauses all tenants, so the cheap one is tried first.
    collect({ type: 'minor' })
    if (!this.#isExceeded()) return
    collectGarbage()
    // Much of what is alive now belongs to the previous object, and is garbage soon.
    this.#baseBytes = Math.min(measureBytes(), this.#baseBytes + MAX_GARBAGE_BYTES)
  }

  #isExceeded(): boolean {
    const bytes = measureBytes()
    this.#baseBytes = Math.min(this.#baseBytes, bytes)
    return bytes > this.#baseBytes + MAX_GARBAGE_BYTES
  }
}
