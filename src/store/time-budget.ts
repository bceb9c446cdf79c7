/** Limits CPU-bound work to a time budget per event-loop tick, so that other work can run in between. */
import type { TickLimit } from './tick-limit.ts'

export interface EventLoop {
  /** Calls the function once, after the next I/O poll. */
  readonly later: (run: () => void) => void
  /** Calls the function after all work that can run without an I/O poll. */
  readonly behind: (run: () => void) => void
}

/** Its `then` is cheaper than `queueMicrotask`, which creates an AsyncResource. */
const RESOLVED = Promise.resolve()

export const eventLoop: EventLoop = {
  later: (run) => void setImmediate(run),
  // A nextTick scheduled from a microtask runs after all microtasks, and the next one after their writes to TLS.
  behind: (run) => void RESOLVED.then(() => process.nextTick(() => process.nextTick(run))),
}

let tickLimit: TickLimit | undefined

/** Makes all budgets of this process share a limit, or removes it. */
export function setTickLimit(limit: TickLimit | undefined): void {
  tickLimit = limit
}

export class TimeBudget {
  readonly #lengthMs: number
  readonly #elapsed: () => number
  readonly #loop: EventLoop
  /** The end of this tick's budget, and a promise for the next tick. */
  #until = 0
  #next: Promise<void> | undefined
  /** The callers of `waitForTurn`, in order of arrival. */
  readonly #waiting: (() => void)[] = []
  /** Whether a caller has its turn, or `#waiting` waits for the next tick. */
  #isTaken = false

  /**
   * @param lengthMs the part of each tick in which work may start
   * @param elapsed returns monotonic milliseconds
   */
  constructor(lengthMs: number, elapsed: () => number, loop = eventLoop) {
    this.#lengthMs = lengthMs
    this.#elapsed = elapsed
    this.#loop = loop
  }

  /**
   * For concurrent callers, which would all pass `waitIfExhausted` before any of them uses time. One caller continues at a
   * time, so the budget also covers the microtasks that it starts. Returns undefined if the caller may continue at once.
   */
  waitForTurn(): Promise<void> | undefined {
    return !this.#isTaken && this.#takeTurn() ? undefined : new Promise((resume) => this.#waiting.push(resume))
  }

  /** Returns undefined if the budget allows more work, and otherwise a promise for the next tick. */
  waitIfExhausted(): Promise<void> | undefined {
    const now = this.#elapsed()
    if (this.#next === undefined) {
      this.#until = tickLimit?.admit(this) === false ? now : now + this.#lengthMs
      this.#next = new Promise((resolve) => {
        this.#loop.later(() => {
          this.#next = undefined
          resolve()
        })
      })
    }
    return now < this.#until ? undefined : this.#next
  }

  /** Returns false if the turn has to wait for the next tick. */
  #takeTurn(): boolean {
    this.#isTaken = true
    const nextTick = this.waitIfExhausted()
    if (nextTick === undefined) this.#loop.behind(this.#resumeNext)
    else void nextTick.then(this.#resumeNext)
    return nextTick === undefined
  }

  readonly #resumeNext = (): void => {
    this.#isTaken = false
    if (this.#waiting.length > 0 && this.#takeTurn()) this.#waiting.shift()!()
  }
}
