/**
 * Counts the time during which a manager has watched the times to live, across restarts and replicas. A new manager cannot
 * tell an outage from wall clocks that were set forward, so only this time counts. The stored value may lag, and never leads.
 */
import { randomUUID } from 'node:crypto'
import type { Clock } from '../../../client/clock.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import type { RegistryEntries } from '../../state/registry-entries.ts'

const KEY = 'tenantry.internal/uptime//'
/** A restart postpones each expiry by up to this, in addition to the outage. */
const SAVE_INTERVAL_MS = 30_000

export interface Uptime {
  /** Changes if the store is replaced, which makes earlier values meaningless. */
  readonly counter: string
  /** The uptime minus the monotonic clock of this process. */
  readonly offsetMs: number
}

export class UptimeCounter {
  readonly #entries: RegistryEntries
  readonly #clock: Pick<Clock, 'steady'>
  #stored: { readonly counter: string; readonly ms: number } | undefined
  #running: Uptime | undefined
  #savedAt = -Infinity

  constructor(entries: RegistryEntries, clock: Pick<Clock, 'steady'>) {
    this.#entries = entries
    this.#clock = clock
    entries.follow((key, value) => {
      if (key === KEY && value !== undefined) this.#stored = parseJson(value) as { counter: string; ms: number }
    }, KEY)
  }

  /** Continues the count, and stores it if that is due. */
  async advance(): Promise<Uptime> {
    const steady = this.#clock.steady()
    const { counter, ms } = this.#stored ?? { counter: randomUUID(), ms: 0 }
    const running = (this.#running ??= { counter, offsetMs: ms - steady })
    if (steady - this.#savedAt >= SAVE_INTERVAL_MS) {
      await this.#entries.write([
        [KEY, JSON.stringify({ counter: running.counter, ms: Math.floor(steady + running.offsetMs) })],
      ])
      this.#savedAt = steady
    }
    return running
  }

  /** Another replica may count from now on. */
  stop(): void {
    this.#running = undefined
    this.#savedAt = -Infinity
  }
}
