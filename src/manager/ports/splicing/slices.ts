/** Shares the event loop of a relay: each flow copies a few chunks per tick, however many connections it has. */

const CHUNKS_PER_TICK = 4

export class Slices {
  readonly #waiting: (() => void)[] = []
  #chunks = 0
  #isScheduled = false

  /** See `SpliceOptions.yieldIfDue`. */
  readonly yieldIfDue = (): Promise<void> | undefined => {
    this.#schedule()
    if (++this.#chunks < CHUNKS_PER_TICK && this.#waiting.length === 0) return undefined
    return new Promise((resume) => this.#waiting.push(resume))
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.#chunks = 0
      for (const resume of this.#waiting.splice(0, CHUNKS_PER_TICK)) resume()
      if (this.#waiting.length > 0) this.#schedule()
    })
  }
}
