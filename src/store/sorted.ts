import { compareKeys, isBefore, partition } from './key.ts'

const CHUNK_KEYS = 256

/**
 * A sorted set of keys in chunks of at most 256. An insertion or removal moves the keys of at most one chunk, a lookup
 * is a binary search, and a rank costs one addition per preceding chunk (400 for 100,000 keys).
 */
export class SortedKeys {
  #chunks: string[][] = []

  /** Adds a key unless it is already in the set. */
  add(key: string): void {
    const chunks = this.#chunks
    const tail = chunks.at(-1)
    if (tail === undefined) {
      chunks.push([key])
      return
    }
    if (compareKeys(tail.at(-1)!, key) < 0) {
      // Keys that arrive in order fill chunks completely.
      if (tail.length < CHUNK_KEYS) tail.push(key)
      else chunks.push([key])
      return
    }
    const at = this.#chunkOf(isBefore, key)
    const chunk = chunks[at]!
    const index = partition(chunk, isBefore, key)
    if (chunk[index] === key) return
    chunk.splice(index, 0, key)
    if (chunk.length > CHUNK_KEYS) chunks.splice(at + 1, 0, chunk.splice(CHUNK_KEYS >> 1))
  }

  remove(key: string): void {
    const at = this.#chunkOf(isBefore, key)
    const chunk = this.#chunks[at]
    if (chunk === undefined) return
    const index = partition(chunk, isBefore, key)
    if (chunk[index] !== key) return
    chunk.splice(index, 1)
    if (chunk.length === 0) {
      this.#chunks.splice(at, 1)
      return
    }
    const next = this.#chunks[at + 1]
    if (next !== undefined && chunk.length + next.length <= CHUNK_KEYS >> 1) {
      for (const other of next) chunk.push(other)
      this.#chunks.splice(at + 1, 1)
    }
  }

  /** Returns a cursor at the first key that fails `test` (see `partition`). */
  seek(test: (key: string, bound: string) => boolean, bound: string): Cursor {
    const at = this.#chunkOf(test, bound)
    const chunk = this.#chunks[at]
    return new Cursor(this.#chunks, at, chunk === undefined ? 0 : partition(chunk, test, bound))
  }

  /** Returns the index of the first chunk whose last key fails `test`. */
  #chunkOf(test: (key: string, bound: string) => boolean, bound: string): number {
    let low = 0
    let high = this.#chunks.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (test(this.#chunks[middle]!.at(-1)!, bound)) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** A position between two keys. It is valid until the set changes. */
export class Cursor {
  readonly #chunks: readonly string[][]
  #chunk: number
  #index: number

  constructor(chunks: readonly string[][], chunk: number, index: number) {
    this.#chunks = chunks
    this.#chunk = chunk
    this.#index = index
  }

  /** The key after the position. */
  get key(): string | undefined {
    return this.#chunks[this.#chunk]?.[this.#index]
  }

  next(): void {
    this.#index++
    if (this.#index < (this.#chunks[this.#chunk]?.length ?? 0)) return
    this.#chunk++
    this.#index = 0
  }

  /** Returns the number of keys between this position and a later one, or 0 for an earlier one. */
  until(end: Cursor): number {
    if (end.#chunk <= this.#chunk) return end.#chunk < this.#chunk ? 0 : Math.max(0, end.#index - this.#index)
    let count = end.#index - this.#index
    for (let i = this.#chunk; i < end.#chunk; i++) count += this.#chunks[i]!.length
    return count
  }
}
