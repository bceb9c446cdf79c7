/**
 * Bounds the time that the background work of all light tenants together takes between two I/O polls. Each light tenant
 * continues without a time slice, but the steps of many, such as clusters that start at once, would add up to one long tick.
 */

/** Milliseconds of each event-loop tick in which steps may start. */
const TICK_BUDGET_MS = 10

/** The functions of the same names in `TimeSlicerOptions`. */
export interface LightStepsOptions {
  clock(): number
  later(run: () => void): void
  behind(run: () => void): void
  readonly onTurn: ((id: string) => void) | undefined
}

export class LightSteps {
  readonly #options: LightStepsOptions
  /** In order of arrival. The workers of the controllers and of the syncer bound the length. */
  readonly #waiting: { readonly id: string; resume(): void }[] = []
  /** The end of this tick's budget, or undefined before the tick's first step. */
  #until: number | undefined

  constructor(options: LightStepsOptions) {
    this.#options = options
  }

  /** Returns undefined if the step may start at once. */
  enter(id: string): Promise<void> | undefined {
    return this.#hasBudget() ? undefined : new Promise((resume) => this.#waiting.push({ id, resume }))
  }

  #hasBudget(): boolean {
    const now = this.#options.clock()
    if (this.#until === undefined) {
      this.#until = now + TICK_BUDGET_MS
      this.#options.later(this.#startTick)
    }
    return now < this.#until
  }

  readonly #startTick = (): void => {
    this.#until = undefined
    this.#resumeNext()
  }

  /** Resumes one step at a time, because steps that resume together all pass the check before any of them uses time. */
  readonly #resumeNext = (): void => {
    if (this.#waiting.length === 0 || !this.#hasBudget()) return
    const { id, resume } = this.#waiting.shift()!
    this.#options.onTurn?.(id)
    resume()
    this.#options.behind(this.#resumeNext)
  }
}
