/**
 * Locks objects that a tenant's API request writes to the host before they are stored in the virtual cluster. One side
 * is ahead of the other meanwhile, so the syncer must not sync them in either direction.
 *
 * Invariants: a key is locked from before the first host write until both caches show the request's result, or until
 * both `CACHE_WAIT_MS` and `MIN_CACHE_CHECKS` have passed. Keys without a request have no state.
 */

interface Lock {
  /** Requests in flight. */
  open: number
  /** Whether the caches still show the state before the request. */
  behind: () => boolean
  /** The end of the wait for the caches, in monotonic milliseconds. */
  until: number
  /** The number of cache checks since the last request ended. */
  checks: number
}

/** The longest wait for the caches. They never show an object that was deleted before they saw it. */
const CACHE_WAIT_MS = 5000
/** The wait also lasts this many checks, because a process that was suspended has not read its watches yet. */
const MIN_CACHE_CHECKS = 20
/** Interval between checks of caches that are behind. */
const CACHE_CHECK_INTERVAL_MS = 50

const NEVER = (): boolean => false

export class WriteLocks {
  readonly #locks = new Map<string, Lock>()
  readonly #steady: () => number

  constructor(steady: () => number) {
    this.#steady = steady
  }

  /** Locks a key for a request. */
  acquire(key: string): void {
    const hold = this.#locks.get(key)
    if (hold === undefined) this.#locks.set(key, { open: 1, behind: NEVER, until: 0, checks: 0 })
    else hold.open++
  }

  /** Ends a request. The key stays locked while `behind` returns true. */
  release(key: string, behind: () => boolean = NEVER): void {
    const hold = this.#locks.get(key)!
    hold.open--
    hold.behind = behind
    hold.until = this.#steady() + CACHE_WAIT_MS
    hold.checks = 0
  }

  /** Returns the number of requests in flight for a key. */
  requests(key: string): number {
    return this.#locks.get(key)?.open ?? 0
  }

  /** Returns the milliseconds until the next check: 0 if the key is unlocked, Infinity while a request is in flight. */
  getDelay(key: string): number {
    const hold = this.#locks.get(key)
    if (hold === undefined) return 0
    if (hold.open > 0) return Infinity
    const waits = hold.until > this.#steady() || hold.checks < MIN_CACHE_CHECKS
    hold.checks++
    if (waits && hold.behind()) return CACHE_CHECK_INTERVAL_MS
    this.#locks.delete(key)
    return 0
  }
}
