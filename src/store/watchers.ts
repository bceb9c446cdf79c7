import { withMember, withoutMember, type SmallSet } from '../machinery/small-set.ts'
import type { StoreEvent } from './contract.ts'
import { bucketOf } from './key.ts'

interface Watcher {
  readonly prefix: string
  /** The listener has already received the events up to this revision. */
  readonly after: number
  readonly listener: (event: StoreEvent) => void
}

/** The watchers of a keyspace, grouped by bucket. An event visits only its own bucket and the watchers of all keys. */
export class Watchers {
  #buckets: Map<string, SmallSet<Watcher>> | undefined
  readonly #onError: (error: unknown) => void

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError
  }

  /**
   * Replays `past`, then delivers new events.
   *
   * @throws TypeError if the prefix is not '' and does not include a group and a resource
   */
  add(prefix: string, after: number, past: readonly StoreEvent[], listener: (event: StoreEvent) => void): () => void {
    const bucket = prefix === '' ? '' : bucketOf(prefix)
    if (bucket === undefined) throw new TypeError(`watched prefix ${JSON.stringify(prefix)} has no group and resource`)
    const watcher: Watcher = { prefix, after: Math.max(after, past.at(-1)?.revision ?? 0), listener }
    const buckets = (this.#buckets ??= new Map())
    buckets.set(bucket, withMember(buckets.get(bucket), watcher))
    for (const event of past) {
      if (event.revision > after && event.entry.key.startsWith(prefix)) this.#deliver(watcher, event)
    }
    return () => {
      const left = withoutMember(buckets.get(bucket), watcher)
      if (left === undefined) buckets.delete(bucket)
      else buckets.set(bucket, left)
    }
  }

  notify(event: StoreEvent): void {
    if (this.#buckets === undefined || this.#buckets.size === 0) return
    this.#notifyBucket(bucketOf(event.entry.key)!, event)
    this.#notifyBucket('', event)
  }

  #notifyBucket(bucket: string, event: StoreEvent): void {
    const watchers = this.#buckets?.get(bucket)
    if (watchers instanceof Set) for (const watcher of watchers) this.#deliverIfMatching(watcher, event)
    else if (watchers !== undefined) this.#deliverIfMatching(watchers, event)
  }

  #deliverIfMatching(watcher: Watcher, event: StoreEvent): void {
    if (event.revision > watcher.after && event.entry.key.startsWith(watcher.prefix)) this.#deliver(watcher, event)
  }

  #deliver(watcher: Watcher, event: StoreEvent): void {
    try {
      watcher.listener(event)
    } catch (error) {
      this.#onError(error)
    }
  }
}
