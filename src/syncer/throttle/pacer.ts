import { setImmediate as nextTick } from 'node:timers/promises'

/** After translating for this long, a tenant waits for the next event-loop tick. */
const SLICE_MS = 20

/** Keeps the concurrent translations of one tenant, each within its work budget, from adding up to one long tick. */
export class Pacer {
  readonly #beginTurn: (() => void) | undefined
  #usedMs = 0
  #pause: Promise<void> | undefined

  /** @param beginTurn is called right before each piece of work, which may follow a wait */
  constructor(beginTurn?: () => void) {
    this.#beginTurn = beginTurn
  }

  /** Runs `work` at once unless the tenant has to wait. Only its synchronous part counts. */
  run<T>(work: () => T | Promise<T>): T | Promise<T> {
    if (this.#pause !== undefined) return this.#pause.then(() => this.run(work))
    this.#beginTurn?.()
    const start = performance.now()
    try {
      return work()
    } finally {
      this.#usedMs += performance.now() - start
      if (this.#usedMs >= SLICE_MS) {
        this.#usedMs = 0
        this.#pause ??= nextTick().then(() => (this.#pause = undefined))
      }
    }
  }
}
