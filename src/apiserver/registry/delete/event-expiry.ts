/**
 * Expires Events after an hour. The cluster's maintenance checks periodically, and creating an Event also removes
 * expired ones.
 */
import { objectOf } from '../../contract.ts'
import { RevisionMismatchError, type Range, type Write } from '../../../store/contract.ts'
import { createReencoder } from '../stored.ts'

/** Milliseconds. */
const LIFE = 3_600_000
/** Milliseconds between sweeps, each of which scans all events of the cluster. */
const PAUSE = 300_000
/** Number of new Events after which to check whether a sweep is due. */
const EVERY = 256
/** Maximum number of Events removed per sweep. */
const LIMIT = 4096

export class EventExpiry {
  readonly #range: Range
  readonly #now: () => number
  #created = 0
  #due: number

  constructor(range: Range, now: () => number) {
    this.#range = range
    this.#now = now
    // The store may hold Events from an earlier run.
    this.#due = now() + PAUSE
  }

  /** When the next Event expires, in milliseconds since the epoch; Infinity if there are no Events. */
  get due(): number {
    return this.#due
  }

  /** Call once for each created Event. */
  created(): void {
    const now = this.#now()
    this.#due = Math.min(this.#due, now + LIFE)
    // The next sweep retries after a failure.
    if (++this.#created % EVERY === 0 && this.#due <= now) this.sweep().catch(() => undefined)
  }

  /** Removes the expired Events. @throws Error when the store rejects the write */
  async sweep(): Promise<void> {
    const now = this.#now()
    const writes: Write[] = []
    let next = Infinity
    for (const entry of this.#range.list('core/events/').entries) {
      const event = objectOf(entry)
      const end = lastSeen(event) + LIFE
      if (end > now) next = Math.min(next, end)
      else if (writes.length < LIMIT)
        writes.push({ type: 'delete', key: entry.key, expect: entry.revision, encode: createReencoder(event) })
      else next = now
    }
    this.#due = Math.max(writes.length > 0 ? now : next, now + PAUSE)
    if (writes.length === 0) return
    try {
      await this.#range.write(writes)
    } catch (error) {
      // One of them was written concurrently, so all wait for the next sweep.
      if (!(error instanceof RevisionMismatchError)) throw error
    }
  }
}

function lastSeen(event: ReturnType<typeof objectOf>): number {
  const { lastTimestamp, eventTime, series } = event as {
    lastTimestamp?: string | null
    eventTime?: string | null
    series?: { lastObservedTime?: string | null }
  }
  const times = [event.metadata.creationTimestamp, lastTimestamp, eventTime, series?.lastObservedTime]
  return Math.max(...times.map((time) => Date.parse(time ?? '')).filter((time) => !Number.isNaN(time)), 0)
}
