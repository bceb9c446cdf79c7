/**
 * The interface of the fair work queue that controllers, the syncer and the manager use. `fair-queue.ts` implements it.
 *
 * Each key belongs to a flow (a tenant). Guarantees:
 *  1. A key is queued at most once. Adding a queued key has no effect, except that a delayed key becomes due earlier.
 *  2. At most one worker processes a key. A key that is added meanwhile is handed out again after `done`.
 *  3. Flows are served by deficit round robin according to their weights, and the keys of a flow in FIFO order. A flow
 *     without work costs nothing.
 *  4. New keys go before old keys (`addOld`) across all flows, except that every eighth key handed out is an old one.
 *  5. Failures back off per key (`retry`), and each flow's retries are limited by its own budget.
 *  6. The queue has one timer for all delayed keys, and none if no key is delayed.
 */
export interface FairQueue<K> {
  /** Adds a key that is due now. */
  add(flow: string, key: string, item: K): void
  /** Adds a key ahead of the other keys of its flow, unless it is due already. Other flows keep their shares. */
  addFirst(flow: string, key: string, item: K): void
  /**
   * Adds a key with low priority, for an existing object that only needs a resync, as after a start. `add` promotes it.
   */
  addOld(flow: string, key: string, item: K): void
  /** Adds after a delay in milliseconds; an earlier due time wins. */
  addAfter(flow: string, key: string, item: K, delay: number): void
  /** Adds a key after its back-off: 5 ms, doubled for each failure since `forget`, at most 30 s. Returns the failure count. */
  retry(flow: string, key: string, item: K): number
  /** Resets the back-off of a key. */
  forget(flow: string, key: string): void
  /** Returns the next item in fair order, or undefined after `close`. */
  take(signal?: AbortSignal): Promise<Taken<K> | undefined>
  /** Sets a flow's weight, which determines its share of the work. @default 1 */
  setWeight(flow: string, weight: number): void
  /** Removes a flow and all its queued keys. */
  removeFlow(flow: string): void
  /** Returns the number of queued items of one flow, or of all flows. */
  length(flow?: string): number
  /** Returns the number of queued items that are not delayed, of one flow or of all flows. */
  countDue(flow?: string): number
  /**
   * Returns the milliseconds until a flow has work: 0 while a key is due or being processed, and Infinity without keys.
   * @param counts selects the delayed keys that count. @default all
   */
  getDelayMs(flow: string, counts?: (item: K) => boolean): number
  /** Resolves when no key of the flow is due or being processed. Delayed keys do not count. */
  settled(flow: string): Promise<void>
  /** Shuts the queue down. `take` then returns undefined immediately. */
  close(): void
}

export interface Taken<K> {
  readonly flow: string
  readonly key: string
  readonly item: K
  /** Whether the key was added with low priority. */
  readonly old: boolean
  /** Milliseconds between becoming due and being handed out. */
  readonly waited: number
  /** Must be called once when processing has finished. */
  done(): void
}
