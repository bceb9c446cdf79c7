/**
 * Writes the syncer's events into a virtual cluster. An event about a blocked object is also written on its top-level owner.
 *
 * Unlike client/events.ts, this recorder names an Event after its content and lets the API server detect repeats. It
 * therefore keeps no cache of Events per tenant, and a restart creates no duplicates.
 */
import type { Clock } from '../../../client/clock.ts'
import type { Client } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import { BLOCKING_REASONS, buildWarningEvent, type EventReason } from '../../work/warning-events.ts'
import { findTopOwner, ownerReferenceOf } from './owners.ts'

/** For this time, further replicas with the same problem cause no further request about their owner. */
const OWNER_MEMORY_MS = 30_000
const MAX_REMEMBERED_OWNERS = 256

export class EventRecorder {
  readonly #clock: Pick<Clock, 'now' | 'steady'>
  readonly #onError: (error: unknown) => void
  /** By tenant: when an owner was last given a message, the oldest first. */
  readonly #recent = new WeakMap<Client, Map<string, number>>()

  constructor(clock: Pick<Clock, 'now' | 'steady'>, onError: (error: unknown) => void) {
    this.#clock = clock
    this.#onError = onError
  }

  /**
   * Never rejects.
   *
   * @param renew whether an existing event with this message becomes the object's latest again
   */
  async record(client: Client, object: KubeObject, reason: EventReason, message: string, renew = false): Promise<void> {
    const writes = [this.#write(client, buildWarningEvent(object, reason, message, this.#clock.now()), renew)]
    if (BLOCKING_REASONS.has(reason)) writes.push(this.#recordOnOwner(client, object, reason, message))
    await Promise.all(writes.map((write) => write.catch(this.#onError)))
  }

  async #recordOnOwner(client: Client, object: KubeObject, reason: EventReason, message: string): Promise<void> {
    const reference = ownerReferenceOf(object)
    if (reference === undefined) return
    const name = object.metadata.name!
    // Messages of replicas differ in the name alone, and become one event.
    const problem = `${object.kind!}/${message.replaceAll(name, '')}`
    if (!this.#remember(client, `${reference.uid}/${problem}`)) return
    const owner = await findTopOwner(client, object)
    if (owner === undefined) return
    const event = buildWarningEvent(owner, reason, `${object.kind!} ${name}: ${message}`, this.#clock.now(), problem)
    await this.#write(client, event, true)
  }

  /** Returns whether the key is new. */
  #remember(client: Client, key: string): boolean {
    let recent = this.#recent.get(client)
    if (recent === undefined) this.#recent.set(client, (recent = new Map()))
    const now = this.#clock.steady()
    for (const [old, at] of recent) {
      if (now - at < OWNER_MEMORY_MS && recent.size < MAX_REMEMBERED_OWNERS) break
      recent.delete(old)
    }
    if (recent.has(key)) return false
    recent.set(key, now)
    return true
  }

  async #write(client: Client, event: KubeObject, renew: boolean): Promise<void> {
    const where = { namespace: event.metadata.namespace! }
    try {
      await client.create(resources.events, event, where)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      if (!renew) return
      const { count = 1 } = await client.get(resources.events, event.metadata.name!, where)
      const body = { message: event['message'], lastTimestamp: event['lastTimestamp'], count: count + 1 }
      await client.patch(resources.events, event.metadata.name!, { type: 'merge', body }, where)
    }
  }
}
