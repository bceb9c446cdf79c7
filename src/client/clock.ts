/** The source of time for all background work. A process has one clock. */
export interface Clock {
  /** Milliseconds since the epoch. The wall clock can be set, so do not use it to measure durations. */
  now(): number
  /** Monotonic milliseconds, for durations. */
  steady(): number
  /** Calls `run` once after `delay` milliseconds; the returned function cancels it. */
  after(delay: number, run: () => void): () => void
}

/** The real clock. Its timers do not keep the process alive. */
export const systemClock: Clock = {
  now: () => Date.now(),
  steady: () => performance.now(),
  after: (delay, run) => {
    const timer = setTimeout(run, delay)
    timer.unref()
    return () => clearTimeout(timer)
  },
}

/** Calls `run` every `interval` milliseconds, until the returned function is called. */
export function every(clock: Pick<Clock, 'after'>, interval: number, run: () => void): () => void {
  let cancel: () => void
  const tick = (): void => {
    cancel = clock.after(interval, tick)
    run()
  }
  cancel = clock.after(interval, tick)
  return () => cancel()
}

/** Resolves after `delay` milliseconds. Rejects with the signal's reason if the signal is aborted. */
export function pause(clock: Clock, delay: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(signal.reason as Error)
    const end = (): void => {
      cancel()
      reject(signal.reason as Error)
    }
    const cancel = clock.after(delay, () => {
      signal.removeEventListener('abort', end)
      resolve()
    })
    signal.addEventListener('abort', end, { once: true })
  })
}
