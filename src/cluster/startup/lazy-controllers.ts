/**
 * Starts each controller when the first object that concerns it appears. Most virtual clusters have no Job, claim or
 * certificate request, and all controllers together use more memory than the rest of the cluster.
 */
import type { Sleeper } from '../../controllers/contract.ts'
import type { Entry, Range } from '../../store/contract.ts'
import { bucketOf } from '../../store/key.ts'

export class Sleepers<Facts> {
  readonly #wake: (controller: Sleeper<Facts>) => void
  #asleep: readonly Sleeper<Facts>[]
  #stop: (() => void) | undefined

  /** @param after writes up to this revision start no controller. If undefined, existing objects can start one. */
  constructor(
    range: Range,
    controllers: readonly Sleeper<Facts>[],
    start: (controller: Sleeper<Facts>) => void,
    after: number | undefined,
  ) {
    this.#wake = start
    this.#asleep = controllers
    if (after === undefined) this.#rouse((controller) => controller.restores === true || hasWork(range, controller))
    if (this.#asleep.length === 0) return
    this.#stop = range.watch('', range.revision, ({ type, revision, entry }) => {
      if (revision > (after ?? 0)) this.#changed(type, entry)
    })
  }

  /** Starts all remaining controllers. */
  end(): void {
    this.#rouse(() => true)
  }

  stop(): void {
    this.#stop?.()
    this.#stop = undefined
    this.#asleep = []
  }

  #changed(type: 'put' | 'delete', entry: Entry): void {
    const kind = bucketOf(entry.key)!
    const isDue = ({ kinds, words }: Sleeper<Facts>): boolean =>
      (kinds === undefined || kinds.has(kind)) && (words === undefined || (type === 'put' && says(entry, words)))
    if (this.#asleep.some(isDue)) this.#rouse(isDue)
  }

  #rouse(isDue: (controller: Sleeper<Facts>) => boolean): void {
    const due = this.#asleep.filter(isDue)
    if (due.length === 0) return
    this.#asleep = this.#asleep.filter((one) => !due.includes(one))
    if (this.#asleep.length === 0) this.stop()
    for (const controller of due) this.#wake(controller)
  }
}

/** Whether a stored object concerns the controller. Unmodified bootstrap objects do not count. */
function hasWork<Facts>(range: Range, { kinds, words }: Sleeper<Facts>): boolean {
  for (const kind of kinds ?? ['']) {
    const { entries } = range.list(kind, { written: true, ...(words === undefined && { limit: 1 }) })
    if (words === undefined ? entries.length > 0 : entries.some((entry) => says(entry, words))) return true
  }
  return false
}

/** Caches the controllers' words as bytes, because every write is searched for them. */
const encoded = new WeakMap<readonly string[], readonly Buffer[]>()

function says({ bytes }: Entry, words: readonly string[]): boolean {
  let all = encoded.get(words)
  if (all === undefined) encoded.set(words, (all = words.map((word) => Buffer.from(word))))
  return all.some((word) => bytes.includes(word))
}
