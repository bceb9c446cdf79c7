/**
 * The reply cache. Each cluster has its own partition, so a cluster cannot observe another's queries, even by timing.
 * All partitions share one size limit; at the limit, the largest partition evicts its oldest entries.
 */
import type { Reply } from './reply.ts'

export interface CacheEntry {
  readonly reply: Reply
  /** The view's revision, for a reply built from the cluster's objects. */
  readonly revision?: number
  /** When an upstream reply arrived and when it expires, in monotonic milliseconds. */
  readonly since?: number
  readonly until?: number
}

/** The estimated memory of an entry besides its reply: objects, keys and map slots. */
const ENTRY_OVERHEAD_BYTES = 400

export class ReplyCache {
  readonly #maxBytes: number
  readonly #partitions = new Set<CachePartition>()
  #bytes = 0

  /** @param maxBytes the size limit of the whole cache in bytes. @default 16 MiB */
  constructor(maxBytes = 16 << 20) {
    this.#maxBytes = maxBytes
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Creates the partition for one cluster. */
  createPartition(): CachePartition {
    return new CachePartition((share, change) => this.#changed(share, change))
  }

  #changed(share: CachePartition, change: number): void {
    this.#bytes += change
    if (share.bytes > 0) this.#partitions.add(share)
    else this.#partitions.delete(share)
    while (this.#bytes > this.#maxBytes) {
      let largest = share
      for (const other of this.#partitions) if (other.bytes > largest.bytes) largest = other
      largest.shrink()
    }
  }
}

export class CachePartition {
  readonly #changed: (share: CachePartition, change: number) => void
  readonly #entries = new Map<string, CacheEntry>()
  #bytes = 0

  constructor(changed: (share: CachePartition, change: number) => void) {
    this.#changed = changed
  }

  get bytes(): number {
    return this.#bytes
  }

  get(key: string): CacheEntry | undefined {
    return this.#entries.get(key)
  }

  set(key: string, entry: CacheEntry): void {
    const change = estimateSize(key, entry) - this.#remove(key)
    this.#entries.set(key, entry)
    this.#count(change)
  }

  delete(key: string): void {
    this.#count(-this.#remove(key))
  }

  clear(): void {
    this.#entries.clear()
    this.#count(-this.#bytes)
  }

  /** Evicts the oldest quarter of the partition, by size. */
  shrink(): void {
    let freed = 0
    for (const key of this.#entries.keys()) {
      freed += this.#remove(key)
      if (freed >= this.#bytes / 4) break
    }
    this.#count(-freed)
  }

  #remove(key: string): number {
    const old = this.#entries.get(key)
    if (old === undefined) return 0
    this.#entries.delete(key)
    return estimateSize(key, old)
  }

  #count(change: number): void {
    this.#bytes += change
    if (change !== 0) this.#changed(this, change)
  }
}

const estimateSize = (key: string, { reply }: CacheEntry): number =>
  ENTRY_OVERHEAD_BYTES + key.length + reply.bytes.length
