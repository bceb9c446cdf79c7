/** Times repeated admission steps: every asynchronous step, and the sampled synchronous ones. */
import type { Distribution } from '../metrics/family.ts'

export class Timer {
  readonly #cell: (rejected: boolean) => Distribution
  #passed: Distribution | undefined
  #rejected: Distribution | undefined
  /** Passes before the first measurement: an idle cluster keeps counts but no distributions. */
  #early = 0

  /** @param cell called once per outcome, when there is something to record */
  constructor(cell: (rejected: boolean) => Distribution) {
    this.#cell = cell
  }

  /** Returns the start time, or undefined if this run is not measured. */
  start(measured: boolean): number | undefined {
    return measured ? performance.now() : undefined
  }

  passed(from: number | undefined): void {
    if (from !== undefined) this.#settled().observe((performance.now() - from) / 1000)
    else if (this.#passed === undefined) this.#early++
    else this.#passed.repeat()
  }

  /** Records a step that threw. */
  rejected(from: number | undefined): void {
    this.#rejected ??= this.#cell(true)
    if (from === undefined) this.#rejected.repeat()
    else this.#rejected.observe((performance.now() - from) / 1000)
  }

  /** Records an asynchronous step when it settles. */
  async waits(waiting: Promise<void>, from = performance.now()): Promise<void> {
    try {
      await waiting
    } catch (error) {
      this.rejected(from)
      throw error
    }
    this.passed(from)
  }

  /** Publishes the counts to the metrics. */
  show(): void {
    if (this.#early > 0) this.#settled()
  }

  #settled(): Distribution {
    this.#passed ??= this.#cell(false)
    if (this.#early > 0) this.#passed.observe(0, this.#early)
    this.#early = 0
    return this.#passed
  }
}
