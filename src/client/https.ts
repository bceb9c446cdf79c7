/** The Client implementation for HTTPS. */
import type { Connection } from './connection.ts'
import type { ReflectorOptions } from './informer/reflector.ts'
import { Transport } from './transport.ts'
import type { TransportOptions, Wire } from './transport.ts'
import { WireClient } from './wire-client.ts'

export interface HttpsClientOptions extends TransportOptions {
  /** The back-off, clock and error handler of informers. */
  readonly reflector?: ReflectorOptions
  /**
   * The part of each event-loop tick in which responses are delivered. Each watch has the same again for its events.
   * @default everything is delivered as it arrives
   */
  readonly tickBudgetMs?: number
}

/** See {@link WireClient}. */
export class HttpsClient extends WireClient {
  /** @param to a server's connection settings, or a transport */
  constructor(to: Connection | Wire, options: HttpsClientOptions = {}) {
    super('call' in to ? to : new Transport(to, options), options.reflector, options.tickBudgetMs)
  }
}
