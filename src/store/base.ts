import type { BaseEntry, Entry, RangeIdentity } from './contract.ts'
import { dropDecoded } from './decoded.ts'
import { checkKey, compareKeys, isBefore, isNotAfterPrefix, partition } from './key.ts'

/** A base array and its sorted keys. All keyspaces that share the array share one index. */
interface BaseIndex {
  readonly entries: readonly BaseEntry[]
  readonly keys: readonly string[]
  readonly positions: ReadonlyMap<string, number>
}

const indexes = new WeakMap<readonly BaseEntry[], BaseIndex>()

function indexOf(entries: readonly BaseEntry[]): BaseIndex {
  const known = indexes.get(entries)
  if (known !== undefined) return known
  const keys = entries.map((entry) => entry.key)
  for (const [i, key] of keys.entries()) {
    checkKey(key)
    if (i > 0 && compareKeys(keys[i - 1]!, key) >= 0) throw new TypeError(`base entries are not sorted at key ${key}`)
  }
  const index = { entries, keys, positions: new Map(keys.map((key, i) => [key, i])) }
  indexes.set(entries, index)
  return index
}

/**
 * An LRU cache of rendered base entries for all keyspaces of a store. Rendering is deterministic, so an eviction costs
 * only time. Keeping every entry would cost each idle keyspace as much as its own copy of the base.
 */
export class RenderCache {
  readonly #limit: number
  readonly #ranges = new Map<BaseLayer, Map<number, Entry>>()
  #size = 0

  constructor(limit = 1024) {
    this.#limit = limit
  }

  get(layer: BaseLayer, position: number): Entry | undefined {
    const entries = this.#ranges.get(layer)
    if (entries === undefined) return undefined
    const entry = entries.get(position)
    if (entry !== undefined) {
      // A Map keeps insertion order, so this marks the layer as the most recently used.
      this.#ranges.delete(layer)
      this.#ranges.set(layer, entries)
    }
    return entry
  }

  set(layer: BaseLayer, position: number, entry: Entry): void {
    let entries = this.#ranges.get(layer)
    if (entries === undefined) this.#ranges.set(layer, (entries = new Map()))
    if (!entries.has(position)) this.#size++
    entries.set(position, entry)
    while (this.#size > this.#limit) {
      const [oldest, rendered] = this.#ranges.entries().next().value!
      if (oldest === layer && this.#ranges.size === 1) {
        const [first, evicted] = rendered.entries().next().value!
        rendered.delete(first)
        dropDecoded(evicted)
        this.#size--
      } else this.forget(oldest)
    }
  }

  /** The next read renders new entries, so the decoded forms of these would never be used again. */
  forget(layer: BaseLayer): void {
    for (const entry of this.#ranges.get(layer)?.values() ?? []) dropDecoded(entry)
    this.#size -= this.#ranges.get(layer)?.size ?? 0
    this.#ranges.delete(layer)
  }
}

/** One keyspace's view of the base entries, without the keys that the keyspace has written or deleted. */
export class BaseLayer {
  readonly #index: BaseIndex
  readonly #identity: RangeIdentity
  readonly #cache: RenderCache
  /** Positions of hidden entries, ascending. */
  #hidden: number[] = []

  constructor(entries: readonly BaseEntry[], identity: RangeIdentity, cache: RenderCache) {
    this.#index = indexOf(entries)
    this.#identity = identity
    this.#cache = cache
  }

  is(entries: readonly BaseEntry[]): boolean {
    return this.#index.entries === entries
  }

  /** Whether the base has the key, hidden or not. */
  has(key: string): boolean {
    return this.#index.positions.has(key)
  }

  get(key: string): Entry | undefined {
    const position = this.#index.positions.get(key)
    return position === undefined || this.#isHidden(position) ? undefined : this.render(position)
  }

  /** Hides a base entry, because the keyspace has written or deleted its key. */
  hide(key: string): void {
    const position = this.#index.positions.get(key)
    if (position === undefined || this.#isHidden(position)) return
    this.#hidden.splice(this.#hiddenBefore(position), 0, position)
  }

  listHiddenKeys(): string[] {
    return this.#hidden.map((position) => this.key(position))
  }

  first(from: string): number {
    return partition(this.#index.keys, isBefore, from)
  }

  end(prefix: string): number {
    return partition(this.#index.keys, isNotAfterPrefix, prefix)
  }

  key(position: number): string {
    return this.#index.keys[position]!
  }

  /** Returns the first visible position at or after this one. */
  visible(position: number): number {
    if (this.#hidden.length === 0) return position
    for (let i = this.#hiddenBefore(position); this.#hidden[i] === position; i++) position++
    return position
  }

  /** Visible entries in [from, to). */
  count(from: number, to: number): number {
    return to <= from ? 0 : to - from - (this.#hiddenBefore(to) - this.#hiddenBefore(from))
  }

  render(position: number): Entry {
    const known = this.#cache.get(this, position)
    if (known !== undefined) return known
    const base = this.#index.entries[position]!
    const { bytes, object } = base.render(this.#identity)
    const entry: Entry = { key: base.key, bytes, revision: 1, created: 1, object }
    this.#cache.set(this, position, entry)
    return entry
  }

  #isHidden(position: number): boolean {
    return this.#hidden.length > 0 && this.#hidden[this.#hiddenBefore(position)] === position
  }

  #hiddenBefore(position: number): number {
    let low = 0
    let high = this.#hidden.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#hidden[middle]! < position) low = middle + 1
      else high = middle
    }
    return low
  }
}
