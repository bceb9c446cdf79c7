/**
 * Delays deleting the contents of a deleted namespace. A client that deletes a manifest starting with its namespace
 * deletes the contents next, and must still find them. Upstream waits five seconds; here the delay also ends once
 * nothing in the cluster has changed for one second.
 */

/** Milliseconds without a change. */
const QUIET = 1000
/** The maximum delay in milliseconds. */
const LONGEST = 5000

interface Seen {
  readonly revision: string
  readonly at: number
}

export class QuietPeriod {
  /** The waiting namespaces, each with the last observed change. */
  readonly #seen = new Map<string, Seen>()

  /**
   * Milliseconds until the next check, or 0 when the contents may be deleted.
   * @param deleted the time at which the namespace was deleted
   * @param revision the cluster's current revision
   */
  left(name: string, deleted: number, revision: string, now: number): number {
    const seen = this.#seen.get(name)
    const quiet = seen?.revision === revision ? now - seen.at : 0
    if (quiet >= QUIET || now - deleted >= LONGEST) {
      this.#seen.delete(name)
      return 0
    }
    if (seen?.revision !== revision) this.#seen.set(name, { revision, at: now })
    return QUIET - quiet
  }

  forget(name: string): void {
    this.#seen.delete(name)
  }
}
