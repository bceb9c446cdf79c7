/**
 * A per-cluster rate limiter without I/O. Time is divided into short windows, each with a fixed budget of responses. A
 * cluster that exceeds its share of the budget waits for the next window; other clusters are unaffected.
 */

export interface RateLimiterOptions {
  /** Responses per second, shared by the clusters that hit the limit. @default 25 000 */
  readonly rate?: number
  /** The window length in milliseconds. @default 50 */
  readonly window?: number
}

/** A cluster's usage in its most recent window. */
export interface WindowUsage {
  window: number
  used: number
  /** Whether the cluster hit the limit in that window. */
  limited: boolean
}

export const createUsage = (): WindowUsage => ({ window: 0, used: 0, limited: false })

export class RateLimiter {
  readonly window: number
  readonly #budget: number
  #currentWindow = 0
  /** The number of clusters that hit the limit in the current window and in the previous one. */
  #limitedNow = 0
  #limitedBefore = 0

  constructor({ rate = 25_000, window = 50 }: RateLimiterOptions = {}) {
    this.window = window
    this.#budget = (rate * window) / 1000
  }

  /**
   * Charges `cost` responses. Returns false if the cluster has used up its share of this window.
   * @param now monotonic time in milliseconds
   */
  take(use: WindowUsage, now: number, cost = 1): boolean {
    const window = Math.floor(now / this.window)
    if (window !== this.#currentWindow) {
      this.#limitedBefore = window === this.#currentWindow + 1 ? this.#limitedNow : 0
      this.#limitedNow = 0
      this.#currentWindow = window
    }
    if (use.window !== window) {
      use.window = window
      use.used = 0
      use.limited = false
    }
    // The last admitted request may overdraw the budget.
    const isLeft = use.used < this.#budget / Math.max(1, this.#limitedBefore)
    use.used += cost
    if (!isLeft && !use.limited) {
      use.limited = true
      this.#limitedNow++
    }
    return isLeft
  }
}
