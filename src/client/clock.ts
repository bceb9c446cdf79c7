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
  after: startTimer,
}

/** Node fires a timer with a longer delay after 1 ms. */
const MAX_TIMER_MS = 2 ** 31 - 1

/**
 * Calls `run` once after a delay of any length, and returns a function that cancels it. The timer does not keep the process
 * alive. Use it in place of `setTimeout` wherever a tenant chooses the delay.
 */
export function startTimer(delayMs: number, run: () => void): () => void {
  let timer: NodeJS.Timeout
  const wait = (leftMs: number): void => {
    timer = leftMs > MAX_TIMER_MS ? setTimeout(wait, MAX_TIMER_MS, leftMs - MAX_TIMER_MS) : setTimeout(run, leftMs)
    timer.unref()
  }
  wait(delayMs)
  // Node keeps a list for each delay, and frees it before that delay has passed only for a referenced timer.
  return () => clearTimeout(timer.ref())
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
