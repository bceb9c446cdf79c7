/**
 * Controllers that begin when there is something for them. Most virtual clusters have no job, no claim and no certificate
 * request, and all their controllers together hold more memory than the rest of the cluster.
 */
import type { Sleeper } from '../../controllers/contract.ts'
import type { Entry, Range } from '../../store/contract.ts'
import { bucketOf } from '../../store/key.ts'

export class Sleepers<Facts> {
  readonly #wake: (sleeper: Sleeper<Facts>) => void
  #asleep: readonly Sleeper<Facts>[]
  #stop: (() => void) | undefined

  /** `after`: what was written up to this revision gives nobody work. Absent: what somebody has written may. */
  constructor(
    range: Range,
    controllers: readonly Sleeper<Facts>[],
    wake: (sleeper: Sleeper<Facts>) => void,
    after: number | undefined,
  ) {
    this.#wake = wake
    this.#asleep = controllers
    if (after === undefined) this.#rouse((sleeper) => sleeper.restores === true || hasWork(range, sleeper))
    if (this.#asleep.length === 0) return
    this.#stop = range.watch('', range.revision, ({ type, revision, entry }) => {
      if (revision > (after ?? 0)) this.#changed(type, entry)
    })
  }

  /** All begin. */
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

  #rouse(isDue: (sleeper: Sleeper<Facts>) => boolean): void {
    const due = this.#asleep.filter(isDue)
    if (due.length === 0) return
    this.#asleep = this.#asleep.filter((one) => !due.includes(one))
    if (this.#asleep.length === 0) this.stop()
    for (const sleeper of due) this.#wake(sleeper)
  }
}

/** What every cluster has from the start gives none. */
function hasWork<Facts>(range: Range, { kinds, words }: Sleeper<Facts>): boolean {
  for (const kind of kinds ?? ['']) {
    const { entries } = range.list(kind, { written: true, ...(words === undefined && { limit: 1 }) })
    if (words === undefined ? entries.length > 0 : entries.some((entry) => says(entry, words))) return true
  }
  return false
}

/** The words of controllers as bytes: there are few, and each write is looked through. */
const encoded = new WeakMap<readonly string[], readonly Buffer[]>()

function says({ bytes }: Entry, words: readonly string[]): boolean {
  let all = encoded.get(words)
  if (all === undefined) encoded.set(words, (all = words.map((word) => Buffer.from(word))))
  return all.some((word) => bytes.includes(word))
}
