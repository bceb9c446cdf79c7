/** The time for which a renewal of a lease counts in the process that sent it. */
import type { Clock } from '../../client/clock.ts'

/** A time on the wall clock and on the monotonic clock. */
export interface Moment {
  readonly now: number
  readonly steady: number
}

export class Validity {
  readonly #clock: Clock
  readonly #leaseDurationMs: number
  /** Both clocks count: the monotonic one stops during suspend, and the wall clock can be set back. */
  #until: Moment = { now: 0, steady: 0 }

  constructor(clock: Clock, leaseDurationMs: number) {
    this.#clock = clock
    this.#leaseDurationMs = leaseDurationMs
  }

  get isValid(): boolean {
    return this.#clock.now() < this.#until.now && this.#clock.steady() < this.#until.steady
  }

  /** Zero or less if the validity has ended. */
  get remainingMs(): number {
    return Math.min(this.#until.now - this.#clock.now(), this.#until.steady - this.#clock.steady())
  }

  readClocks(): Moment {
    return { now: this.#clock.now(), steady: this.#clock.steady() }
  }

  /** Others count from when they observe the renewal, which is after `sent`. The last sixth is for writes in flight. */
  extend(sent: Moment, validMs = (this.#leaseDurationMs * 5) / 6): void {
    this.#until = { now: sent.now + validMs, steady: sent.steady + validMs }
  }

  revoke(): void {
    this.#until = { now: 0, steady: 0 }
  }
}
