/** Changing an object that others change as well. */
import { setTimeout as delay } from 'node:timers/promises'
import type { KubeObject } from '../machinery/object.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import type { Client, Resource, WriteQuery } from './contract.ts'
import { isAway } from './errors.ts'

export interface RetryOptions {
  /** How often at most. @default 5 for conflicts, 8 for a server that is away */
  readonly attempts?: number
  /** Waits some milliseconds. @default a timer */
  readonly sleep?: (milliseconds: number) => Promise<void>
  /** Numbers in [0, 1). @default Math.random */
  readonly random?: () => number
}

/**
 * Does what may be done twice, again while somebody on the way answers that the server does not. For first steps, which no
 * queue repeats. Who gets no connection at all hears of it at once.
 *
 * @throws what `run` throws; what passes, too, after the last attempt
 */
export async function insist<T>(run: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
  const { attempts = 8, sleep = (milliseconds) => delay(milliseconds), random = Math.random } = options
  for (let attempt = 1; ; attempt++) {
    try {
      return await run()
    } catch (error) {
      if (!(error instanceof StatusError) || !isAway(error) || attempt >= attempts) throw error
      await sleep(100 * 2 ** attempt * (0.5 + random()))
    }
  }
}

/**
 * Reads an object, changes it and writes it, again while somebody else was faster.
 *
 * @param change gives the new object (a copy of the changed path), or `undefined` when nothing is to do
 * @returns what was written, or what was read when nothing was to do
 * @throws StatusError, also Conflict after the last attempt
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
