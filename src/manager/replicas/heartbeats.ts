/** Measures on this process's clock for how long each replica has been silent in one place: the Lease or the database. Pure. */

interface Heartbeat {
  readonly value: unknown
  /** When the value was first observed. */
  readonly since: number
}

export class Heartbeats {
  readonly #maxGapMs: number
  #latest = new Map<string, Heartbeat>()
  #observedAt = Number.NEGATIVE_INFINITY

  /** @param maxGapMs after a longer gap in the observations, the others may have had the same outage and get new time */
  constructor(maxGapMs: number) {
    this.#maxGapMs = maxGapMs
  }

  /** @param now milliseconds on the monotonic clock, after the values were read */
  observe(values: Iterable<readonly [id: string, value: unknown]>, now: number): void {
    const before = now - this.#observedAt > this.#maxGapMs ? undefined : this.#latest
    this.#latest = new Map()
    for (const [id, value] of values) {
      const known = before?.get(id)
      this.#latest.set(id, known !== undefined && known.value === value ? known : { value, since: now })
    }
    this.#observedAt = now
  }

  /** Returns for how long the replica's value had not changed at the latest observation. */
  getSilenceMs(id: string): number {
    return this.#observedAt - (this.#latest.get(id)?.since ?? this.#observedAt)
  }
}
