/** Decides which objects get a warning of the syncer: the affected object and, if it is blocked, its top-level owner. */
import type { Clock } from '../../../client/clock.ts'
import type { Client } from '../../../client/contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { BLOCKING_REASONS, recordSyncerEvent, type EventReason } from '../../work/warning-events.ts'
import { findTopOwner, ownerReferenceOf } from './owners.ts'
import { BUDGET_EXCEEDED_REASON } from '../../../machinery/work-budget.ts'

/** For this time, further replicas with the same problem cause no further request about their owner. */
const OWNER_MEMORY_MS = 30_000
const MAX_REMEMBERED_OWNERS = 256

export class WarningReporter {
  readonly #clock: Pick<Clock, 'now' | 'steady'>
  readonly #onError: (error: unknown) => void
  /** By tenant: when an owner was last given a message, the oldest first. */
  readonly #recent = new WeakMap<Client, Map<string, number>>()
  /** The number of reports about objects that have exceeded their work budget. */
  budgetsExceeded = 0

  constructor(clock: Pick<Clock, 'now' | 'steady'>, onError: (error: unknown) => void) {
    this.#clock = clock
    this.#onError = onError
  }

  /**
   * Never rejects.
   *
   * @param options `renew`: whether an existing event with this message becomes the object's latest again
   */
  async record(
    client: Client,
    object: KubeObject,
    reason: EventReason,
    message: string,
    options: { readonly action?: string | undefined; readonly renew?: boolean } = {},
  ): Promise<void> {
    if (reason === BUDGET_EXCEEDED_REASON) this.budgetsExceeded++
    const writes = [recordSyncerEvent(client, object, { reason, message, ...options }, this.#clock.now())]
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
    const event = { reason, message: `${object.kind!} ${name}: ${message}`, key: problem, renew: true } as const
    await recordSyncerEvent(client, owner, event, this.#clock.now())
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
}
