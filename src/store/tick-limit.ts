/**
 * Bounds the sum of all time budgets in one event-loop tick. Each budget lets at least one step start, and while V8 marks a
 * large heap, a step takes several times as long as usual.
 */

/** The milliseconds of a tick in which a budget may start. */
export const MAX_TICK_MS = 15
/** A tick with a rejection is longer than this, so the timer is due at its end. */
const TIMER_MS = 1

export interface TickClock {
  steady(): number
  after(delayMs: number, run: () => void): unknown
}

const countPolls = (): number => performance.nodeTiming.uvMetricsInfo.loopCount

export class TickLimit {
  readonly #clock: TickClock
  readonly #countPolls: () => number
  /** The budgets that were not admitted, longest wait first. */
  readonly #deferred = new Set<object>()
  /** This budget may start even in a tick that is too long, so that none starves. */
  #exempt: object | undefined
  /** The number of the I/O poll that begins the tick to which `#until` applies. */
  #tick = -1
  #until = 0
  #hasTimer = false

  constructor(clock: TickClock, count = countPolls) {
    this.#clock = clock
    this.#countPolls = count
  }

  /** Returns whether a budget may start in this tick. Only a rejection starts a timer, because each one wakes the process. */
  admit(budget: object): boolean {
    const tick = this.#countPolls()
    if (tick > this.#tick) this.#startTick(tick)
    if (budget === this.#exempt || this.#clock.steady() < this.#until) {
      this.#deferred.delete(budget)
      return true
    }
    this.#deferred.add(budget)
    if (!this.#hasTimer) this.#clock.after(TIMER_MS, this.#startNextTick)
    this.#hasTimer = true
    return false
  }

  /** Timers run right before the I/O poll, so under overload a tick also counts the work before its first budget. */
  readonly #startNextTick = (): void => {
    this.#hasTimer = false
    if (this.#deferred.size > 0) this.#startTick(this.#countPolls() + 1)
  }

  #startTick(tick: number): void {
    ;[this.#exempt] = this.#deferred
    if (this.#exempt !== undefined) this.#deferred.delete(this.#exempt)
    this.#tick = tick
    this.#until = this.#clock.steady() + MAX_TICK_MS
  }
}
