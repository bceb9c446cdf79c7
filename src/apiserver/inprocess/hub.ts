/** One subscription to a resource's prefix for all informers of a client. */
import { allOf, hasOne, withOne, withoutOne, type Few } from '../../machinery/few.ts'
import type { Range, StoreEvent } from '../../store/contract.ts'

export class Hub {
  readonly #range: Range
  readonly #prefix: string
  #listeners: Few<(event: StoreEvent) => void>
  #stop: (() => void) | undefined

  constructor(range: Range, prefix: string) {
    this.#range = range
    this.#prefix = prefix
  }

  /** Calls `listener` with every event from now on. The subscription exists only while there is a listener. */
  add(listener: (event: StoreEvent) => void): () => void {
    this.#listeners = withOne(this.#listeners, listener)
    this.#stop ??= this.#range.watch(this.#prefix, this.#range.revision, (event) => {
      for (const each of allOf(this.#listeners)) if (hasOne(this.#listeners, each)) each(event)
    })
    return () => {
      this.#listeners = withoutOne(this.#listeners, listener)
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
