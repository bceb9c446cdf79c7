/**
 * The client of a tenant's controllers. One tenant request can make them create thousands of pods, so their requests are
 * scheduled under the same fair share as the tenant's own.
 */
import type { Client } from '../contract.ts'
import { ClientMiddleware } from './base.ts'

/**
 * Resolves when a request may proceed, or returns undefined if it may proceed at once.
 *
 * @param inFlight the number of unfinished requests, including this one
 */
type Throttle = (inFlight: number) => Promise<void> | undefined

export class ThrottledClient extends ClientMiddleware {
  protected readonly inner: Client
  readonly #throttle: Throttle
  #inFlight = 0

  constructor(client: Client, throttle: Throttle) {
    super()
    this.inner = client
    this.#throttle = throttle
  }

  protected override async call<T>(request: (client: Client) => Promise<T>): Promise<T> {
    try {
      const delay = this.#throttle(++this.#inFlight)
      if (delay !== undefined) await delay
      return await request(this.inner)
    } finally {
      this.#inFlight--
    }
  }
}
