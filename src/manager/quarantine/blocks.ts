/** Adds up the long blocks of each virtual cluster, which delay all others without ending the process. Pure. */
import { MIN_BLOCK_MS } from './protocol.ts'

/** A cluster gets a strike once several of its blocks within the window have taken this much CPU time together. */
const STRIKE_BLOCKED_MS = 5000
const BLOCK_WINDOW_MS = 3_600_000

export class BlockCounter {
  /** By the uid of the VirtualCluster. */
  readonly #blocks = new Map<string, { readonly at: number; readonly cpuMs: number }[]>()

  /**
   * Returns the number of blocks if they have earned a strike, after which the count starts again.
   * @param at the time on the monotonic clock
   */
  add(uid: string, cpuMs: number, at: number): number | undefined {
    if (cpuMs <= MIN_BLOCK_MS) return undefined
    const earlier = this.#blocks.get(uid)?.filter((block) => at - block.at <= BLOCK_WINDOW_MS) ?? []
    const blocks = [...earlier, { at, cpuMs }]
    const isStrike = blocks.length > 1 && blocks.reduce((sum, block) => sum + block.cpuMs, 0) >= STRIKE_BLOCKED_MS
    this.#blocks.set(uid, isStrike ? [] : blocks)
    return isStrike ? blocks.length : undefined
  }

  forget(uid: string): void {
    this.#blocks.delete(uid)
  }
}
