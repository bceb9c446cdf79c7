/** Retries for transient errors and update conflicts. */
import { setTimeout as delay } from 'node:timers/promises'
import type { KubeObject } from '../machinery/object.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import type { Client, Resource, WriteQuery } from './contract.ts'
import { isUnavailable } from './errors.ts'

export interface RetryOptions {
  /** The maximum number of attempts. @default 5 for conflicts, 8 for an unavailable server */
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
      await sleep(100 * 2 ** attempt * (0.5 + random()))
    }
  }
}

/**
 * Reads, changes and updates an object, and retries on a conflict.
 *
 * @param change returns the new object without modifying its argument, or undefined if no change is needed
 * @returns the updated object, or the object that was read if no change was needed
 * @throws StatusError, including Conflict after the last attempt
 */
export async function updateWithRetry<T extends KubeObject = KubeObject>(
  client: Pick<Client, 'get' | 'update'>,
  resource: Resource,
  name: string,
  query: WriteQuery,
  change: (object: T) => T | undefined,
  options: RetryOptions = {},
): Promise<T> {
  const { attempts = 5, sleep = (milliseconds) => delay(milliseconds), random = Math.random } = options
  const { namespace, signal } = query
  const where = { ...(namespace === undefined ? {} : { namespace }), ...(signal === undefined ? {} : { signal }) }
  for (let attempt = 1; ; attempt++) {
    const object = await client.get<T>(resource, name, where)
    const changed = change(object)
    if (changed === undefined) return object
    try {
      return await client.update<T>(resource, changed, query)
    } catch (error) {
      if (!isReason(error, 'Conflict') || attempt >= attempts) throw error
      await sleep(10 * 2 ** attempt * (0.5 + random()))
    }
  }
}
