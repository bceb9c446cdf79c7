/** Retries for transient errors. */
import { setTimeout as delay } from 'node:timers/promises'
import { computeBackoffMs } from '../machinery/backoff.ts'
import { StatusError } from '../machinery/status.ts'
import { isUnavailable } from './errors.ts'

export interface RetryOptions {
  /** The maximum number of attempts. @default 8 */
  readonly attempts?: number
  /** Waits for the given milliseconds. @default a timer */
  readonly sleep?: (milliseconds: number) => Promise<void>
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number
}

/**
 * Retries an idempotent operation while the server or a gateway responds with 429, 502, 503 or 504. Use it for startup
 * steps, which no work queue retries. A connection error is not retried.
 *
 * @throws the error of `run`, including a transient one after the last attempt
 */
export async function retryTransient<T>(run: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
  const { attempts = 8, sleep = (milliseconds) => delay(milliseconds), random = Math.random } = options
  for (let attempt = 1; ; attempt++) {
    try {
      return await run()
    } catch (error) {
      if (!(error instanceof StatusError) || !isUnavailable(error) || attempt >= attempts) throw error
      await sleep(computeBackoffMs(attempt, 100) * (0.5 + random()))
    }
  }
}
