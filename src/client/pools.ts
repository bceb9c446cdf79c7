/** The connection pools of one credential for one server. */
import type { Socket } from 'node:net'
import { createSecureContext } from 'node:tls'
import type { buildConnector, Dispatcher, Pool } from 'undici'
import { KEY_GROUPS } from '../machinery/pki/key-exchange-groups.ts'
import type { Connection } from './connection.ts'
import type { Credential } from './credentials/credentials.ts'
import { undici } from './undici.ts'

export interface PoolOptions {
  /** See TransportOptions. */
  readonly maxResponseBytes?: number | undefined
  /** The maximum number of connections for non-streaming requests. */
  readonly connections: number
  /** Milliseconds. */
  readonly timeout: number
  /** See TransportOptions. */
  readonly multiplex: boolean
}

/** Shorter than kube-apiserver's 90 s, so that no request uses a connection that the server is closing. */
const KEEP_ALIVE_MS = 55_000
/** The maximum response size, just below V8's limit on the length of a string. */
const MAX_RESPONSE_BYTES = 511 * 1024 * 1024

/** Requests share keep-alive connections. Streams have a separate pool, so that no request waits behind a stream. */
export class Pools {
  readonly calls: Pool
  readonly #streams: Pool
  readonly #multiplex: boolean
  /** A destroyed pool leaves these open, and they would keep the process alive until their timeout. */
  readonly #connecting = new Set<Socket>()
  /** With multiplexing, settles when the first stream has its response. */
  #first: Promise<unknown> | undefined

  /** @throws Error if the certificate or the key is invalid */
  constructor(connection: Connection, { certificate, key, ca }: Credential, options: PoolOptions) {
    const { connections, timeout, multiplex } = options
    const { origin, protocol } = new URL(connection.server)
    // Created once, because parsing the certificates costs more than a handshake.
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
    const common = { allowH2: false, headersTimeout: timeout, keepAliveTimeout: KEEP_ALIVE_MS }
    this.calls = new (undici().Pool)(origin, {
      ...common,
      connect: this.#createConnector({ ...connect, allowH2: false }),
      connections,
      bodyTimeout: timeout,
      maxResponseSize: options.maxResponseBytes ?? MAX_RESPONSE_BYTES,
    })
    this.#multiplex = multiplex
    // No pings are needed: multiplexing is for local servers, where no proxy drops idle connections.
    const shared = multiplex && { allowH2: true, h2Options: { pingInterval: 0 } }
    this.#streams = new (undici().Pool)(origin, {
      ...common,
      ...shared,
      connect: this.#createConnector({ ...connect, allowH2: multiplex }),
      bodyTimeout: 0,
    })
  }

  /** The option `signal` would be simpler, but Node keeps its listener after a socket has closed. */
  #createConnector(options: buildConnector.BuildOptions): buildConnector.connector {
    // The types of undici omit the result.
    const connect = undici().buildConnector(options) as (...all: Parameters<buildConnector.connector>) => Socket
    return (target, callback) => {
      const socket = connect(target, (...result) => {
        this.#connecting.delete(socket)
        callback(...result)
      })
      this.#connecting.add(socket)
    }
  }

  /** Opens a streaming request. */
  async stream(request: Dispatcher.RequestOptions): Promise<Dispatcher.ResponseData> {
    // The pool opens a connection per request until it knows that the server supports HTTP/2.
    if (this.#first !== undefined) await this.#first
    const response = this.#streams.request(request)
    if (this.#multiplex) this.#first ??= Promise.allSettled([response]).then(() => undefined)
    return response
  }

  /** Closes the pools after the requests in flight have finished. */
  async retire(): Promise<void> {
    await Promise.all([this.calls.close(), this.#streams.close()])
  }

  /** Closes the pools immediately. */
  async destroy(): Promise<void> {
    await Promise.all([this.calls.destroy(), this.#streams.destroy()])
    for (const socket of this.#connecting) socket.destroy(new Error('the client is closed'))
  }
}
