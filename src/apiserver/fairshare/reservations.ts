/**
 * The event-loop time that is reserved for lightly loaded tenants.
 *
 * Starting one pod is a chain of short steps with a commit between each two, so the event loop looks idle while the
 * tenant waits. Work that a busy tenant starts in such a gap is not free: it enlarges the next commit, and its watch
 * events are handled before the light tenant's next step. A light tenant's share is therefore not lent in these gaps.
 *
 * With a share, a busy tenant still adds its writes to every commit of the chain. While reservations are occasional, busy
 * tenants therefore pause completely. Under a steady stream of light work they keep their share.
 */

/** How long a step reserves its tenant's share: about the time until the next step of the chain. */
const GAP_MS = 10
/** How long a tenant counts as a holder after its last step. */
const HOLD_MS = 50
/** Bounds the memory, and how small the share of a busy tenant can get. */
const MAX_HOLDERS = 16
/** Reservations are occasional while they cover at most this part of the time. */
const OCCASIONAL_SHARE = 0.5
/** Bounds the credit and the debt against that part. One pause lasts at most twice as long. */
const MAX_CREDIT_MS = 30

export class Reservations {
  /** The time of each holder's last step, oldest first. */
  readonly #steps = new Map<string, number>()
  /** The milliseconds by which reservations have stayed below their occasional share, at `#lastStepAt`. */
  #creditMs = 0
  #lastStepAt = -Infinity

  /** Records a step of a light tenant's background work. */
  add(id: string, now: number): void {
    const passedMs = now - this.#lastStepAt
    const earnedMs = passedMs * OCCASIONAL_SHARE - Math.min(passedMs, GAP_MS)
    this.#creditMs = Math.max(-MAX_CREDIT_MS, Math.min(MAX_CREDIT_MS, this.#creditMs + earnedMs))
    this.#lastStepAt = now
    this.#steps.delete(id)
    this.#steps.set(id, now)
    if (this.#steps.size > MAX_HOLDERS) this.#steps.delete(this.#steps.keys().next().value!)
  }

  /** Ends the reservation of a tenant that has become busy. */
  remove(id: string): void {
    this.#steps.delete(id)
  }

  /** Whether busy tenants must not start work now. */
  pausesBusyTenants(now: number): boolean {
    return this.#creditMs > 0 && this.count(now) > 0
  }

  /** Returns the number of tenants whose share is reserved now. */
  count(now: number): number {
    if (now >= this.#lastStepAt + GAP_MS) return 0
    for (const [id, at] of this.#steps) {
      if (now < at + HOLD_MS) break
      this.#steps.delete(id)
    }
    return this.#steps.size
  }
}
