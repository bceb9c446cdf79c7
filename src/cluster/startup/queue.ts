/**
 * Staggers startup. After a restart, clusters that were in use start without waiting for a request, because their
 * controllers have work. They start one at a time, which leaves most of the CPU to clusters that are already serving.
 * The controllers of a large cluster are staggered in the same way, except those that pods need in order to run.
 */
import { setTimeout as pause } from 'node:timers/promises'

/** After a task, the queue pauses for this multiple of the task's duration. */
const REST = 3
/** The maximum multiple, reached while other work keeps the event loop busy. */
const LONGEST_REST = 15
/** The time budget for starting a group of items at once. */
const QUICK = 50
/** The minimum pause between tasks, which lets the event loop poll its sockets. */
const PAUSE = 1

export class Risers {
  readonly #onError: (error: unknown) => void
  readonly #waiting = new Set<() => void>()
  #running = false

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError
  }

  /** Queues a task. Returns a function that removes it. */
  add(rise: () => void): () => void {
    this.#waiting.add(rise)
    if (!this.#running) void this.#run()
    return () => void this.#waiting.delete(rise)
  }

  /** Starts the urgent items, and then the others while the time budget lasts. The remaining items are queued. */
  begin<T extends { readonly urgent?: boolean }>(ones: readonly T[], start: (one: T) => void): void {
    const began = performance.now()
    for (const one of ones) if (one.urgent === true) start(one)
    for (const one of ones) {
      if (one.urgent === true) continue
      if (performance.now() - began < QUICK) start(one)
      else this.add(() => start(one))
    }
  }

  async #run(): Promise<void> {
    this.#running = true
    // Work that was scheduled in this tick goes first.
    await pause(PAUSE)
    for (const rise of this.#waiting) {
      this.#waiting.delete(rise)
      const start = performance.now()
      try {
        rise()
      } catch (error) {
        this.#onError(error)
      }
      const rest = Math.max(PAUSE, REST * (performance.now() - start))
      let { active } = performance.eventLoopUtilization()
      for (let rested = 0; rested < LONGEST_REST; rested += REST) {
        const before = active
        await pause(rest)
        ;({ active } = performance.eventLoopUtilization())
        if (active - before < rest / 2) break
      }
    }
    this.#running = false
  }
}
