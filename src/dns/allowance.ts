/**
 * A per-cluster rate limiter without I/O. Time is divided into short windows, each with a fixed budget of responses. A
 * cluster that exceeds its share of the budget waits for the next window; other clusters are unaffected.
 */

export interface AllowanceOptions {
  /** Responses per second, shared by the clusters that hit the limit. @default 25 000 */
  readonly rate?: number
  /** The window length in milliseconds. @default 50 */
  readonly window?: number
}

/** A cluster's usage in its most recent window. */
export interface Use {
  window: number
  used: number
  /** Whether the cluster hit the limit in that window. */
  greedy: boolean
}

export const unused = (): Use => ({ window: 0, used: 0, greedy: false })

export class Allowance {
  readonly window: number
  readonly #most: number
  #now = 0
  /** The number of clusters that hit the limit in the current window and in the previous one. */
  #greedy = 0
  #before = 0

  constructor({ rate = 25_000, window = 50 }: AllowanceOptions = {}) {
    this.window = window
    this.#most = (rate * window) / 1000
  }

  /**
   * Charges `cost` responses. Returns false if the cluster has used up its share of this window.
   * @param now monotonic time in milliseconds
   */
  take(use: Use, now: number, cost = 1): boolean {
    const window = Math.floor(now / this.window)
    if (window !== this.#now) {
      this.#before = window === this.#now + 1 ? this.#greedy : 0
      this.#greedy = 0
      this.#now = window
    }
    if (use.window !== window) {
      use.window = window
      use.used = 0
      use.greedy = false
    }
    // The last admitted request may overdraw the budget.
    const isLeft = use.used < this.#most / Math.max(1, this.#before)
    use.used += cost
    if (!isLeft && !use.greedy) {
      use.greedy = true
      this.#greedy++
    }
    return isLeft
  }
}
