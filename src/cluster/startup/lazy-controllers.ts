/**
 * Starts each controller when the first object that concerns it appears. Most virtual clusters have no Job, claim or
 * certificate request, and all controllers together use more memory than the rest of the cluster.
 */
import type { LazyController } from '../../controllers/contract.ts'
import type { Entry, Range } from '../../store/contract.ts'
import { bucketOf } from '../../store/key.ts'

export class LazyControllers<Facts> {
  readonly #start: (controller: LazyController<Facts>) => void
  #waiting: readonly LazyController<Facts>[]
  #stop: (() => void) | undefined

  /** @param after writes up to this revision start no controller. If undefined, existing objects can start one. */
  constructor(
    range: Range,
    controllers: readonly LazyController<Facts>[],
    start: (controller: LazyController<Facts>) => void,
    after: number | undefined,
  ) {
    this.#start = start
    this.#waiting = controllers
    if (after === undefined)
      this.#startMatching((controller) => controller.restores === true || hasWork(range, controller))
    if (this.#waiting.length === 0) return
    this.#stop = range.watch('', range.revision, ({ type, revision, entry }) => {
      if (revision > (after ?? 0)) this.#changed(type, entry)
    })
  }

  /** Starts all remaining controllers. */
  startAll(): void {
    this.#startMatching(() => true)
  }

  stop(): void {
    this.#stop?.()
    this.#stop = undefined
    this.#waiting = []
  }

  #changed(type: 'put' | 'delete', entry: Entry): void {
    const kind = bucketOf(entry.key)!
    const isDue = ({ kinds, words }: LazyController<Facts>): boolean =>
      (kinds === undefined || kinds.has(kind)) &&
      (words === undefined || (type === 'put' && containsWord(entry, words)))
    if (this.#waiting.some(isDue)) this.#startMatching(isDue)
  }

  #startMatching(isDue: (controller: LazyController<Facts>) => boolean): void {
    const due = this.#waiting.filter(isDue)
    if (due.length === 0) return
    this.#waiting = this.#waiting.filter((one) => !due.includes(one))
    if (this.#waiting.length === 0) this.stop()
    for (const controller of due) this.#start(controller)
  }
}

/** Whether a stored object concerns the controller. Unmodified bootstrap objects do not count. */
function hasWork<Facts>(range: Range, { kinds, words }: LazyController<Facts>): boolean {
  for (const kind of kinds ?? ['']) {
    const { entries } = range.list(kind, { written: true, ...(words === undefined && { limit: 1 }) })
    if (words === undefined ? entries.length > 0 : entries.some((entry) => containsWord(entry, words))) return true
  }
  return false
}

/** Caches the controllers' words as bytes, because every write is searched for them. */
const encoded = new WeakMap<readonly string[], readonly Buffer[]>()

function containsWord({ bytes }: Entry, words: readonly string[]): boolean {
  let all = encoded.get(words)
  if (all === undefined) encoded.set(words, (all = words.map((word) => Buffer.from(word))))
  return all.some((word) => bytes.includes(word))
}
