/**
 * A relay's right to pass requests to a control plane. The relay renews it only when a request arrives, so idle connections
 * need no timer. A frozen parent gives no permit, and requests wait as they would in its own sockets.
 */
import type { Clock } from '../../../client/clock.ts'
import { Coalesced } from '../../../machinery/coalesced.ts'
import { Validity } from '../../leader-election/validity.ts'
import { MAX_PERMIT_MS } from './protocol.ts'

export interface PermitOptions {
  readonly clock: Clock
  /** Resolves with the milliseconds for which requests may pass, counted from the call. */
  renew(): Promise<number>
  /** Whether the manager has not exited. Its successor may take over without waiting for the Lease. */
  isSupervised(): boolean
}

export class Permit {
  readonly #options: PermitOptions
  readonly #validity: Validity
  readonly #renewal = new Coalesced(() => this.#renew())
  #isRenewingAhead = false

  constructor(options: PermitOptions) {
    this.#options = options
    this.#validity = new Validity(options.clock, MAX_PERMIT_MS)
  }

  /** Whether a request that has just arrived may pass. A later permit covers it, however long the response takes. */
  admit(): boolean | Promise<boolean> {
    if (!this.#options.isSupervised()) return false
    const { remainingMs } = this.#validity
    if (remainingMs <= 0) return this.#renewal.run()
    if (remainingMs < MAX_PERMIT_MS / 2 && !this.#isRenewingAhead) {
      this.#isRenewingAhead = true
      void this.#renewal.run().then(() => (this.#isRenewingAhead = false))
    }
    return true
  }

  async #renew(): Promise<boolean> {
    const sent = this.#validity.readClocks()
    const validMs = await this.#options.renew()
    this.#validity.extend(sent, validMs)
    return validMs > 0
  }
}
