/**
 * Expectations: writes of a controller that its informer has not observed yet. While any is pending, the controller
 * does not act on counts from the cache, so that a stale cache causes no duplicates.
 */

/** Milliseconds after which an expectation expires, which bounds the delay that a lost event can cause. */
const TIMEOUT = 5 * 60_000

interface Awaited {
  creations: number
  deletions: Set<string>
  since: number
}

export class Expectations {
  readonly #steady: () => number
  readonly #awaited = new Map<string, Awaited>()

  constructor(steady: () => number) {
    this.#steady = steady
  }

  /** Call before creating objects: expects this many additions. */
  expectCreations(key: string, count: number): void {
    if (count === 0) return
    const awaited = this.#of(key)
    awaited.creations += count
    awaited.since = this.#steady()
  }

  /** Call before deleting objects: expects to observe them as terminating or deleted. */
  expectDeletions(key: string, uids: readonly string[]): void {
    if (uids.length === 0) return
    const awaited = this.#of(key)
    for (const uid of uids) awaited.deletions.add(uid)
    awaited.since = this.#steady()
  }

  /** Records that an addition was observed, or that its write failed. */
  creationObserved(key: string): void {
    const awaited = this.#awaited.get(key)
    if (awaited === undefined) return
    if (awaited.creations > 0) awaited.creations--
    this.#tidy(key, awaited)
  }

  /** Records that a deletion was observed, or that its write failed. */
  deletionObserved(key: string, uid: string): void {
    const awaited = this.#awaited.get(key)
    if (awaited === undefined) return
    awaited.deletions.delete(uid)
    this.#tidy(key, awaited)
  }

  /** Whether the cache shows all writes. */
  satisfied(key: string): boolean {
    return this.waitsFor(key) === 0
  }

  /** Milliseconds until the pending expectations expire; 0 if there are none. */
  waitsFor(key: string): number {
    const awaited = this.#awaited.get(key)
    if (awaited === undefined) return 0
    const left = awaited.since + TIMEOUT - this.#steady()
    if (left > 0) return left
    this.#awaited.delete(key)
    return 0
  }

  /** Drops the expectations of a deleted owner. */
  forget(key: string): void {
    this.#awaited.delete(key)
  }

  #of(key: string): Awaited {
    let awaited = this.#awaited.get(key)
    if (awaited === undefined) {
      awaited = { creations: 0, deletions: new Set(), since: this.#steady() }
      this.#awaited.set(key, awaited)
    }
    return awaited
  }

  #tidy(key: string, awaited: Awaited): void {
    if (awaited.creations === 0 && awaited.deletions.size === 0) this.#awaited.delete(key)
  }
}
