/** A clock for tests that span days or years. */
import { systemClock, type Clock } from './clock.ts'

const realClock: Clock = { ...systemClock }

/** A clock that runs in real time and can jump forward. */
export class JumpingClock implements Clock {
  #ahead: number
  #jumped = 0
  readonly #waiting = new Set<{ readonly due: number; readonly run: () => void; stop: () => void }>()

  /** @param start milliseconds since the epoch */
  constructor(start: number) {
    this.#ahead = start - Date.now()
  }

  now(): number {
    return Date.now() + this.#ahead
  }

  steady(): number {
    return performance.now() + this.#jumped
  }

  after(delay: number, run: () => void): () => void {
    const cancel = (): void => {
      this.#waiting.delete(one)
      one.stop()
    }
    const one = {
      due: this.now() + delay,
      run: () => {
        cancel()
        run()
      },
      stop: realClock.after(delay, (): void => one.run()),
    }
    this.#waiting.add(one)
    return cancel
  }

  /** Stands in for `systemClock` until it is disposed, for entry points that take no clock. */
  replaceSystemClock(): Disposable {
    Object.assign(systemClock, {
      now: this.now.bind(this),
      steady: this.steady.bind(this),
      after: this.after.bind(this),
    })
    return { [Symbol.dispose]: () => void Object.assign(systemClock, realClock) }
  }

  /** Skips time, as when a machine is suspended. Each timer that became due fires once, in order. */
  jump(milliseconds: number): void {
    this.#ahead += milliseconds
    this.#jumped += milliseconds
    const now = this.now()
    const due = [...this.#waiting].filter((one) => one.due <= now).sort((a, b) => a.due - b.due)
    // The other timers wait only for the time that remains.
    for (const one of this.#waiting) {
      one.stop()
      if (one.due > now) one.stop = realClock.after(one.due - now, one.run)
    }
    for (const one of due) if (this.#waiting.has(one)) one.run()
  }
}
