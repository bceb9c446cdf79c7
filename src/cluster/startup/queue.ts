/**
 * Clusters that were used before a restart begin again by themselves: their controllers have work, whoever asks for it. They do
 * so one after the other, and most of the time is left to those that somebody uses already. So do controllers of a cluster that
 * has much for them to look at, but for those without which no pod runs.
 */
import { setTimeout as pause } from 'node:timers/promises'

/** So many times as long as one has taken the next one waits. */
const REST = 3
/** The same at most, while others keep the event loop busy. */
const LONGEST_REST = 15
/** Milliseconds in which all may begin that belongs together. */
const QUICK = 50
/** Milliseconds at least from one to the next: the event loop looks at its sockets. */
const PAUSE = 1

export class Risers {
  readonly #onError: (error: unknown) => void
  readonly #waiting = new Set<() => void>()
  #running = false

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError
  }

  /** Calls `rise` in its turn. The returned function takes it out again. */
  add(rise: () => void): () => void {
    this.#waiting.add(rise)
    if (!this.#running) void this.#run()
    return () => void this.#waiting.delete(rise)
  }

  /** Calls `start` for the urgent ones, and for others as long as that is quick. The rest has its turn later. */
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
    // What began to be waited for in this turn comes first.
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
