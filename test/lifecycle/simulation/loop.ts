/** Virtual time, and the order in which the pending I/O of all processes completes. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import fc from 'fast-check'

export const EPOCH_MS = Date.UTC(2030, 0, 1)
const MAX_TURNS = 20_000

interface Timer {
  readonly at: number
  readonly run: () => void
}

/** A tick that a microtask requests runs after all microtasks. */
const flush = (): Promise<void> => new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)))

export class Loop {
  elapsedMs = 0
  /** The reads of real files that are in progress. Virtual time stands still meanwhile. */
  fileReads = 0
  readonly #scheduler: fc.Scheduler
  readonly #afterTurn: () => void
  readonly #timers = new Set<Timer>()

  /** @param schedule the seed of the order */
  constructor(schedule: number, afterTurn: () => void) {
    this.#scheduler = fc.sample(fc.scheduler(), { seed: schedule, numRuns: 1 })[0]!
    this.#afterTurn = afterTurn
  }

  now(): number {
    return EPOCH_MS + this.elapsedMs
  }

  after(delayMs: number, run: () => void): () => void {
    const timer = { at: this.elapsedMs + delayMs, run }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  waitForTurn(): Promise<void> {
    return this.#scheduler.schedule(Promise.resolve())
  }

  /** Runs until `isDone` returns true, or until the time has passed and no I/O is pending. Each I/O takes 1 ms. */
  async run(forMs: number, isDone = (): boolean => false): Promise<boolean> {
    const end = this.elapsedMs + forMs
    for (let turns = 0; turns < MAX_TURNS; turns++) {
      await flush()
      while (this.fileReads > 0) {
        assert.ok(++turns < MAX_TURNS, 'the read of a file never ends')
        await delay(1)
      }
      this.#afterTurn()
      if (isDone()) return true
      if (this.#scheduler.count() === 0) await flush()
      let next: Timer | undefined
      for (const timer of this.#timers) if (timer.at < (next?.at ?? Infinity)) next = timer
      const isBusy = this.#scheduler.count() > 0
      if (next !== undefined && next.at <= (isBusy ? this.elapsedMs : end)) {
        this.elapsedMs = Math.max(this.elapsedMs, next.at)
        this.#timers.delete(next)
        next.run()
      } else if (isBusy) {
        this.elapsedMs++
        // oxlint-disable-next-line typescript/no-deprecated -- waitNext spends 50 microtasks on what flush has done.
        void this.#scheduler.waitOne()
      } else {
        this.elapsedMs = Math.max(this.elapsedMs, end)
        return false
      }
    }
    return assert.fail('the managers never come to rest')
  }
}
