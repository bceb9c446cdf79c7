/** In-process clients for the aggregated APIs of a cluster. */
import { Aggregator } from '../../apiserver/aggregation/aggregator.ts'
import type { UserInfo } from '../../apiserver/contract.ts'
import type { Handler } from '../../apiserver/exchange.ts'
import type { Remote } from '../../apiserver/inprocess/client.ts'
import type { Client } from '../../client/contract.ts'
import { HttpsClient } from '../../client/https.ts'
import { createHandlerWire, type Identities } from '../raw.ts'
import type { Runtime } from '../runtime/runtime.ts'

/** Clients for aggregated APIs, one per user. They are closed when the last aggregated API is removed. */
export class RemoteClients {
  readonly #aggregator: Aggregator
  readonly #createClient: (user: UserInfo) => Client
  readonly #clients = new Map<UserInfo, Client>()

  constructor(aggregator: Aggregator, make: (user: UserInfo) => Client) {
    this.#aggregator = aggregator
    this.#createClient = make
    aggregator.onChange(() => {
      if (aggregator.empty) this.close()
    })
  }

  forUser(user: UserInfo): Remote {
    return {
      has: (group, version) => this.#aggregator.has(group, version),
      client: () => {
        let client = this.#clients.get(user)
        if (client === undefined) this.#clients.set(user, (client = this.#createClient(user)))
        return client
      },
    }
  }

  close(): void {
    for (const client of this.#clients.values()) void client.close()
    this.#clients.clear()
  }
}

/** Creates an in-process client that reaches aggregated APIs through the HTTP handler. */
export function createRemoteClient({ log }: Runtime, handler: Handler, identities: Identities, user: UserInfo): Client {
  const onError = (error: unknown) => log.debug('failed to watch an aggregated API', { error: String(error) })
  return new HttpsClient(
    createHandlerWire(() => handler, identities, user),
    { reflector: { onError } },
  )
}
