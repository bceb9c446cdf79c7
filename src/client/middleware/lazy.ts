/** The client of a lazily started cluster. Its first use starts the cluster, and requests wait until the cluster is ready. */
import type { Client } from '../contract.ts'
import { ClientMiddleware } from './base.ts'

interface StartedCluster {
  readonly client: Client
  /** Resolves when the cluster is ready, and is undefined from then on. */
  readonly ready: Promise<void> | undefined
}

export class LazyClient extends ClientMiddleware {
  readonly #ensureStarted: () => StartedCluster

  constructor(ensureStarted: () => StartedCluster) {
    super()
    this.#ensureStarted = ensureStarted
  }

  protected get inner(): Client {
    return this.#ensureStarted().client
  }

  protected override async call<T>(request: (client: Client) => Promise<T>): Promise<T> {
    const { client, ready } = this.#ensureStarted()
    if (ready !== undefined) await ready
    return request(client)
  }
}
