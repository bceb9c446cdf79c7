/**
 * Bounds the sum of all time budgets in one event-loop tick. Each budget lets at least one step start, and while V8 marks a
 * large heap, a step takes several times as long as usual.
 */

/** The milliseconds of a tick in which a budget may start. */
export const MAX_TICK_MS = 15
/** Timers run right before the I/O poll, so a timer ends each tick that is longer than this. */
const TIMER_MS = 2

export interface TickClock {
  steady(): number
  after(delayMs: number, run: () => void): unknown
}

export class TickLimit {
  readonly #clock: TickClock
  /** The budgets that were not admitted, longest wait first. */
  readonly #deferred = new Set<object>()
  /** This budget may start even in a tick that is too long, so that none starves. */
  #exempt: object | undefined
  /** Undefined while no timer runs. */
  #until: number | undefined
  #isUsed = false

  constructor(clock: TickClock) {
    this.#clock = clock
  }

  /** Returns whether a budget may start in this tick. */
  admit(budget: object): boolean {
    this.#until ??= this.#startTick()
    this.#isUsed = true
    const isAdmitted = budget === this.#exempt || this.#clock.steady() < this.#until
    if (isAdmitted) this.#deferred.delete(budget)
    else this.#deferred.add(budget)
    return isAdmitted
  }

  #startTick(): number {
    ;[this.#exempt] = this.#deferred
    if (this.#exempt !== undefined) this.#deferred.delete(this.#exempt)
    this.#isUsed = false
    this.#clock.after(TIMER_MS, () => (this.#until = this.#isUsed ? this.#startTick() : undefined))
    return this.#clock.steady() + MAX_TICK_MS
  }
}
