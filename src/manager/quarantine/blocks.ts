/** Adds up the long blocks of each virtual cluster, which delay all others without ending the process. Pure. */

/** A cluster is blamed once several of its blocks within the window have taken this much CPU time together. */
const MAX_BLOCKED_MS = 5000
const BLOCK_WINDOW_MS = 3_600_000

export class BlockCounter {
  /** By the uid of the VirtualCluster. */
  readonly #blocks = new Map<string, { readonly at: number; readonly cpuMs: number }[]>()

  /**
   * Returns the number of blocks if they reach the limit, after which the count starts again.
   * @param at the time on the monotonic clock
   */
  add(uid: string, cpuMs: number, at: number): number | undefined {
    const earlier = this.#blocks.get(uid)?.filter((block) => at - block.at <= BLOCK_WINDOW_MS) ?? []
    const blocks = [...earlier, { at, cpuMs }]
    const isBlamed = blocks.length > 1 && blocks.reduce((sum, block) => sum + block.cpuMs, 0) >= MAX_BLOCKED_MS
    this.#blocks.set(uid, isBlamed ? [] : blocks)
    return isBlamed ? blocks.length : undefined
  }

  forget(uid: string): void {
    this.#blocks.delete(uid)
  }
}
