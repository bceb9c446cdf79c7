/**
 * Retries the keys that a quota has rejected as soon as the quota may have room. Backoff alone, which is all that
 * Kubernetes has, reaches its maximum during a rollout at a full quota: the new ReplicaSet fails until its last pod
 * exists, and gets no event when a pod of the old one is gone.
 */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { isReason } from '../machinery/status.ts'
import { messageOf } from './errors.ts'

/** Each change retries all keys, so the delay grows with their number. This is the retry rate of the work queue. */
const DELAY_MS_PER_KEY = 20

export const isQuotaRejection = (error: unknown): boolean =>
  isReason(error, 'Forbidden') && messageOf(error).includes('exceeded quota: ')

type Retry = (delayMs: number) => void

/** One per cluster, from its first rejection on. */
export class QuotaRetries {
  readonly #waiting = new Map<string, Retry>()
  /** Counts the events after which a quota may have room. */
  changes = 0

  constructor(client: Client, signal: AbortSignal) {
    const stops = [
      client.informer(resources.resourcequotas).onEvent(() => this.#retryAll()),
      // The ResourceQuota of the cluster-wide quota is written late, and not at all if the sum is the same again.
      client.informer(resources.pods).onEvent(
        ({ type }) => {
          if (type === 'delete') this.#retryAll()
        },
        { existingWith: [] },
      ),
    ]
    signal.addEventListener('abort', () => stops.forEach((stop) => stop()), { once: true })
  }

  /** @param seenChanges the value of `changes` before the rejected attempt */
  add(key: string, seenChanges: number, retry: Retry): void {
    this.#waiting.set(key, retry)
    if (seenChanges !== this.changes) retry(this.#waiting.size * DELAY_MS_PER_KEY)
  }

  delete(key: string): void {
    this.#waiting.delete(key)
  }

  #retryAll(): void {
    this.changes++
    for (const retry of this.#waiting.values()) retry(this.#waiting.size * DELAY_MS_PER_KEY)
    this.#waiting.clear()
  }
}
