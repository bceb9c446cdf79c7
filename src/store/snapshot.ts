/** A consistent snapshot of a keyspace, read page by page while writes continue. */
import type { Entry, Range } from './contract.ts'
import { compareKeys } from './key.ts'

const PAGE_ENTRIES = 200

export class RangeSnapshot implements Disposable {
  /** The revision that all entries belong to. */
  readonly revision: number
  readonly #range: Range
  readonly #stopWatch: () => void
  /** The values that unread keys had at `revision`, for keys that have changed since. */
  readonly #past = new Map<string, Entry | undefined>()
  /** The start of the next page, or undefined after the last page. */
  #next: string | undefined = ''

  constructor(range: Range) {
    this.#range = range
    this.revision = range.revision
    this.#stopWatch = range.watch('', this.revision, ({ entry: { key }, previous }) => {
      const read = this.#next === undefined || compareKeys(key, this.#next) < 0
      if (!read && !this.#past.has(key)) this.#past.set(key, previous)
    })
  }

  /** Returns the next entries in key order, or undefined after the last page. A page may be empty. */
  page(limit = PAGE_ENTRIES): readonly Entry[] | undefined {
    if (this.#next === undefined) return undefined
    const { entries, remaining } = this.#range.list('', { start: this.#next, limit })
    const last = remaining === 0 ? undefined : entries.at(-1)!.key
    const page = entries.filter(({ key }) => !this.#past.has(key))
    for (const [key, entry] of this.#past) {
      if (last !== undefined && compareKeys(key, last) > 0) continue
      if (entry !== undefined) page.push(entry)
      this.#past.delete(key)
    }
    this.#next = last === undefined ? undefined : `${last}\0`
    return page.sort((a, b) => compareKeys(a.key, b.key))
  }

  [Symbol.dispose](): void {
    this.#stopWatch()
    this.#past.clear()
  }
}
