/** One subscription to a resource's prefix for all informers of a client. */
import { listMembers, hasMember, withMember, withoutMember, type SmallSet } from '../../machinery/small-set.ts'
import type { Range, StoreEvent } from '../../store/contract.ts'

export class SubscriptionHub {
  readonly #range: Range
  readonly #prefix: string
  #listeners: SmallSet<(event: StoreEvent) => void>
  #stop: (() => void) | undefined

  constructor(range: Range, prefix: string) {
    this.#range = range
    this.#prefix = prefix
  }

  /** Calls `listener` with every event from now on. The subscription exists only while there is a listener. */
  add(listener: (event: StoreEvent) => void): () => void {
    this.#listeners = withMember(this.#listeners, listener)
    this.#stop ??= this.#range.watch(this.#prefix, this.#range.revision, (event) => {
      for (const each of listMembers(this.#listeners)) if (hasMember(this.#listeners, each)) each(event)
    })
    return () => {
      this.#listeners = withoutMember(this.#listeners, listener)
      if (this.#listeners !== undefined) return
      this.#stop?.()
      this.#stop = undefined
    }
  }

  close(): void {
    this.#listeners = undefined
    this.#stop?.()
    this.#stop = undefined
  }
}
