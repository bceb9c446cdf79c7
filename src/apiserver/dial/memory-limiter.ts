/** Limits the memory that outbound requests and their responses hold, as {@link CallLimiter} limits calls. Pure. */

export interface MemoryLimiterOptions {
  /** Bytes reserved for each cluster. @default 8 MiB */
  readonly own?: number
  /** Maximum bytes per cluster. @default 64 MiB */
  readonly each?: number
  /** Maximum bytes of all clusters beyond their reserved amounts. @default 256 MiB */
  readonly shared?: number
}

const MI = 1024 * 1024
/** Defaults of the options. */
export const DEFAULT_MEMORY_LIMITS = {
  own: 8 * MI,
  each: 64 * MI,
  shared: 256 * MI,
} as const satisfies MemoryLimiterOptions

export class MemoryLimiter {
  readonly #own: number
  readonly #each: number
  readonly #shared: number
  readonly #held = new Map<string, number>()
  #taken = 0

  constructor(options: MemoryLimiterOptions = {}) {
    const { own, each, shared } = { ...DEFAULT_MEMORY_LIMITS, ...options }
    this.#own = own
    this.#each = each
    this.#shared = shared
  }

  /** Charges this many more bytes to a cluster, and returns false if they exceed its limit. */
  take(id: string, bytes: number): boolean {
    const held = this.#held.get(id) ?? 0
    const more = this.#beyond(held + bytes) - this.#beyond(held)
    if (held + bytes > this.#each || this.#taken + more > this.#shared) return false
    this.#taken += more
    this.#held.set(id, held + bytes)
    return true
  }

  give(id: string, bytes: number): void {
    const held = this.#held.get(id) ?? 0
    const left = held - bytes
    this.#taken -= this.#beyond(held) - this.#beyond(left)
    if (left > 0) this.#held.set(id, left)
    else this.#held.delete(id)
  }

  #beyond(held: number): number {
    return Math.max(0, held - this.#own)
  }
}
