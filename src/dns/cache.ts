/**
 * The reply cache. Each cluster has its own partition, so a cluster cannot observe another's queries, even by timing.
 * All partitions share one size limit; at the limit, the largest partition evicts its oldest entries.
 */
import type { Reply } from './reply.ts'

export interface Kept {
  readonly reply: Reply
  /** The view's revision, for a reply built from the cluster's objects. */
  readonly revision?: number
  /** When an upstream reply arrived and when it expires, in monotonic milliseconds. */
  readonly since?: number
  readonly until?: number
}

/** The estimated memory of an entry besides its reply: objects, keys and map slots. */
const OVERHEAD = 400

export class ReplyCache {
  readonly #most: number
  readonly #shares = new Set<Share>()
  #bytes = 0

  /** @param maxBytes the size limit of the whole cache in bytes. @default 16 MiB */
  constructor(maxBytes = 16 << 20) {
    this.#most = maxBytes
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Creates the partition for one cluster. */
  share(): Share {
    return new Share((share, change) => this.#changed(share, change))
  }

  #changed(share: Share, change: number): void {
    this.#bytes += change
    if (share.bytes > 0) this.#shares.add(share)
    else this.#shares.delete(share)
    while (this.#bytes > this.#most) {
      let largest = share
      for (const other of this.#shares) if (other.bytes > largest.bytes) largest = other
      largest.shrink()
    }
  }
}

export class Share {
  readonly #changed: (share: Share, change: number) => void
  readonly #kept = new Map<string, Kept>()
  #bytes = 0

  constructor(changed: (share: Share, change: number) => void) {
    this.#changed = changed
  }

  get bytes(): number {
    return this.#bytes
  }

  get(key: string): Kept | undefined {
    return this.#kept.get(key)
  }

  set(key: string, entry: Kept): void {
    const change = sizeOf(key, entry) - this.#remove(key)
    this.#kept.set(key, entry)
    this.#count(change)
  }

  delete(key: string): void {
    this.#count(-this.#remove(key))
  }

  clear(): void {
    this.#kept.clear()
    this.#count(-this.#bytes)
  }

  /** Evicts the oldest quarter of the partition, by size. */
  shrink(): void {
    let freed = 0
    for (const key of this.#kept.keys()) {
      freed += this.#remove(key)
      if (freed >= this.#bytes / 4) break
    }
    this.#count(-freed)
  }

  #remove(key: string): number {
    const old = this.#kept.get(key)
    if (old === undefined) return 0
    this.#kept.delete(key)
    return sizeOf(key, old)
  }

  #count(change: number): void {
    this.#bytes += change
    if (change !== 0) this.#changed(this, change)
  }
}

const sizeOf = (key: string, { reply }: Kept): number => OVERHEAD + key.length + reply.bytes.length
