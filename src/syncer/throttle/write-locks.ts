/**
 * Locks objects that a tenant's API request writes to the host before they are stored in the virtual cluster. One side
 * is ahead of the other meanwhile, so the syncer must not sync them in either direction.
 *
 * Invariants: a key is locked from before the first host write until both caches show the request's result, or until
 * both `CACHE_WAIT_MS` and `MIN_CACHE_CHECKS` have passed. Keys without a request have no state.
 */

interface Lock {
  /** The object's uid for each request in flight. */
  readonly uids: string[]
  /** Whether the caches still show the state before the request. */
  isCacheStale: () => boolean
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

  /** Locks a key for a request that writes the object with this uid. */
  acquire(key: string, uid: string): void {
    const lock = this.#locks.get(key)
    if (lock === undefined) this.#locks.set(key, { uids: [uid], isCacheStale: NEVER, until: 0, checks: 0 })
    else lock.uids.push(uid)
  }

  /**
   * Ends a request. The key stays locked while `isCacheStale` returns true. A request that changed nothing passes none, and
   * leaves the wait for an earlier request in place.
   */
  release(key: string, uid: string, isCacheStale?: () => boolean): void {
    const lock = this.#locks.get(key)!
    lock.uids.splice(lock.uids.indexOf(uid), 1)
    if (isCacheStale === undefined) return
    lock.isCacheStale = isCacheStale
    lock.until = this.#steady() + CACHE_WAIT_MS
    lock.checks = 0
  }

  /** Whether a request for the object with this uid is in flight. */
  isWriting(key: string, uid: string): boolean {
    return this.#locks.get(key)?.uids.includes(uid) ?? false
  }

  /** Returns the milliseconds until the next check: 0 if the key is unlocked, Infinity while a request is in flight. */
  getDelay(key: string): number {
    const lock = this.#locks.get(key)
    if (lock === undefined) return 0
    if (lock.uids.length > 0) return Infinity
    const waits = lock.until > this.#steady() || lock.checks < MIN_CACHE_CHECKS
    lock.checks++
    if (waits && lock.isCacheStale()) return CACHE_CHECK_INTERVAL_MS
    this.#locks.delete(key)
    return 0
  }
}
