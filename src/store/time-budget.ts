import { setImmediate as yieldToOthers } from 'node:timers/promises'

/** Limits CPU-bound work to a time budget per event-loop tick, so that other work can run in between. */
export class TimeBudget {
  readonly #length: number
  readonly #elapsed: () => number
  /** The end of this tick's budget, and a promise for the next tick. */
  #until = 0
  #next: Promise<void> | undefined

  /**
   * @param length the milliseconds of each tick in which work may start
   * @param elapsed returns monotonic milliseconds
   */
  constructor(length: number, elapsed: () => number) {
    this.#length = length
    this.#elapsed = elapsed
  }

  /**
   * Returns undefined if the budget allows more work, and otherwise a promise for the moment when it does. Callers resume one
   * after another, so the budget also covers the microtasks that each of them starts.
   */
  waitForTurn(): Promise<void> | undefined {
    return this.waitIfExhausted() === undefined ? undefined : this.#waitForBudget()
  }

  async #waitForBudget(): Promise<void> {
    do await yieldToOthers()
    while (this.waitIfExhausted() !== undefined)
  }

  /** Returns undefined if the budget allows more work, and otherwise a promise for the next tick. */
  waitIfExhausted(): Promise<void> | undefined {
    const now = this.#elapsed()
    if (this.#next === undefined) {
      this.#until = now + this.#length
      this.#next = new Promise((resolve) => {
        setImmediate(() => {
          this.#next = undefined
          resolve()
        })
      })
    }
    return now < this.#until ? undefined : this.#next
  }
}
