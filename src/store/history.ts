import type { StoreEvent } from './contract.ts'
import { dropDecoded } from './decoded.ts'

export interface HistoryLimits {
  /** The number of events that each keyspace keeps. @default 10,000 */
  readonly events: number
  /** The bytes that each keyspace keeps: values, keys and 256 per event. @default 8 MiB */
  readonly bytes: number
}

export const defaultLimits: HistoryLimits = { events: 10_000, bytes: 8 << 20 }

/** The latest events of a keyspace: one for each revision after `compacted`. */
export class History {
  readonly #limits: HistoryLimits
  /** Slots before `#head` are empty. */
  #events: (StoreEvent | undefined)[] = []
  #times: number[] = []
  #head = 0
  #bytes = 0
  #compacted: number

  constructor(compacted: number, limits: HistoryLimits) {
    this.#compacted = compacted
    this.#limits = limits
  }

  get compacted(): number {
    return this.#compacted
  }

  get size(): number {
    return this.#events.length - this.#head
  }

  /** @param time milliseconds; a time before the previous event's is treated as equal to it */
  push(event: StoreEvent, time: number): void {
    this.#events.push(event)
    this.#times.push(Math.max(time, this.#times.at(-1) ?? time))
    this.#bytes += sizeOf(event)
    while (this.size > 0 && (this.size > this.#limits.events || this.#bytes > this.#limits.bytes)) this.#shift()
    this.#trim()
  }

  /** Returns the events after a revision, oldest first. The revision must not be compacted. */
  since(revision: number): readonly StoreEvent[] {
    return this.#events.slice(this.#head + (revision - this.#compacted)) as StoreEvent[]
  }

  /** Discards events up to this revision. */
  compact(revision: number): void {
    while (this.size > 0 && this.#compacted < revision) this.#shift()
    this.#trim()
  }

  /** Discards events from before this time, and the oldest ones beyond `maxBytes`. */
  compactBefore(time: number, maxBytes = Infinity): void {
    while (this.size > 0 && (this.#times[this.#head]! < time || this.#bytes > maxBytes)) this.#shift()
    this.#trim()
  }

  #shift(): void {
    const event = this.#events[this.#head]!
    this.#events[this.#head++] = undefined
    this.#bytes -= sizeOf(event)
    this.#compacted = event.revision
    // A watcher may have decoded the old state to compare or send it, and no longer needs it.
    if (event.previous !== undefined) dropDecoded(event.previous)
    if (event.type === 'delete') dropDecoded(event.entry)
  }

  /** Frees the discarded slots, with at most one move per event on average. An empty history holds no memory. */
  #trim(): void {
    if (this.#head * 2 < this.#events.length || this.#head === 0) return
    this.#events = this.#events.slice(this.#head)
    this.#times = this.#times.slice(this.#head)
    this.#head = 0
  }
}

/** An event also holds the value that it replaced, which may be much larger than the new one. */
function sizeOf({ entry, previous }: StoreEvent): number {
  return Math.max(entry.bytes.length, previous?.bytes.length ?? 0) + entry.key.length + 256
}
