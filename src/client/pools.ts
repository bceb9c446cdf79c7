/** The connections of one identity to one server. */
import { createSecureContext } from 'node:tls'
import type { Dispatcher, Pool } from 'undici'
import { KEY_GROUPS } from '../machinery/pki/groups.ts'
import type { Connection } from './connection.ts'
import type { Credential } from './credentials/credentials.ts'
import { undici } from './undici.ts'

export interface PoolOptions {
  /** Connections for short calls, at most. */
  readonly connections: number
  /** Milliseconds. */
  readonly timeout: number
  /** See TransportOptions. */
  readonly multiplex: boolean
}

/** Shorter than kube-apiserver's 90 s, so that no call meets a connection that the server is closing. */
const IDLE = 55_000
/** Bytes of one answer: JavaScript holds no longer text. */
const MAX_ANSWER = 511 * 1024 * 1024

/** Short calls share kept-alive connections; streams have others, so that no call waits behind one. */
export class Pools {
  readonly calls: Pool
  readonly #streams: Pool
  readonly #multiplex: boolean
  /** Of streams that share a connection: settles when the first one has its answer. */
  #first: Promise<unknown> | undefined

  /** @throws Error when certificate or key are unusable */
  constructor(connection: Connection, { certificate, key, ca }: Credential, options: PoolOptions) {
    const { connections, timeout, multiplex } = options
    const { origin, protocol } = new URL(connection.server)
    // Made once: reading certificates costs more than a handshake.
    const secureContext =
      protocol === 'https:'
        ? createSecureContext({
            ecdhCurve: KEY_GROUPS,
            ...(ca === undefined ? {} : { ca }),
            ...(certificate === undefined || key === undefined ? {} : { cert: certificate, key }),
          })
        : undefined
    const connect = {
      timeout: 10_000,
      keepAlive: true,
      keepAliveInitialDelay: 30_000,
      rejectUnauthorized: connection.insecureSkipTlsVerify !== true,
      ...(secureContext === undefined ? {} : { secureContext }),
      ...(connection.tlsServerName === undefined ? {} : { servername: connection.tlsServerName }),
    }
    const common = { allowH2: false, connect, headersTimeout: timeout, keepAliveTimeout: IDLE }
    this.calls = new (undici().Pool)(origin, {
      ...common,
      connections,
      bodyTimeout: timeout,
      maxResponseSize: MAX_ANSWER,
    })
    this.#multiplex = multiplex
    // Without pings: nothing is between the two that would forget a connection.
    const shared = multiplex && { allowH2: true, h2Options: { pingInterval: 0 } }
    this.#streams = new (undici().Pool)(origin, { ...common, ...shared, bodyTimeout: 0 })
  }

  /** Asks for an answer that goes on. */
  async stream(request: Dispatcher.RequestOptions): Promise<Dispatcher.ResponseData> {
    // A pool opens a connection for each request until it knows that one takes many.
    if (this.#first !== undefined) await this.#first
    const answer = this.#streams.request(request)
    if (this.#multiplex) this.#first ??= Promise.allSettled([answer]).then(() => undefined)
    return answer
  }

  /** Ends when what is under way has ended. */
  async retire(): Promise<void> {
    await Promise.all([this.calls.close(), this.#streams.close()])
  }

  /** Ends at once. */
  async destroy(): Promise<void> {
    await Promise.all([this.calls.destroy(), this.#streams.destroy()])
  }
}
