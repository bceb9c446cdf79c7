/**
 * The listener of one cluster: its own TCP port, TLS with the cluster's certificate, and HTTP/2 or HTTP/1.1 by ALPN.
 *
 * An idle listener is only a socket: it has no timer, and no TLS context until a client connects. The few listeners
 * that became idle most recently keep their context, for clients that reconnect for each request. Sessions are never
 * resumed, so that one cluster's TLS state is never valid for another.
 *
 * SNI is ignored.
 */
import { constants, randomBytes } from 'node:crypto'
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { createServer as createTlsServer, type Server as TlsServer, type TLSSocket } from 'node:tls'
import { KEY_GROUPS } from '../../machinery/pki/key-exchange-groups.ts'
import { errors, StatusError } from '../../machinery/status.ts'
import type { Handler } from '../exchange.ts'
import { certificatesOf, type ClientCas } from './client-cas.ts'
import type { Connection, ConnectionContext } from './connection.ts'
import { Http1Connection } from './http1.ts'
import { getHttp2Implementation, type Http2Implementation } from './http2-implementation.ts'
import { Http2Connection } from './http2.ts'
import { defaultLimits, type Limits } from './limits.ts'
import { NodeHttp2Connection } from './node-http2.ts'
import { MAX_REJECTED_CONNECTIONS, openRejectedConnection, REJECTED_LIFETIME_MS } from './rejected-connections.ts'
import type { OpenExchange } from './request.ts'
import { monotonic } from './timeout-sweeper.ts'

/** Idle listeners that still have their TLS context, longest idle first. */
const left = new Set<ClusterListener>()
const MAX_LEFT = 16
const DRAIN_POLL_INTERVAL_MS = 5

/** PEM strings. */
export interface Credentials {
  readonly key: string | Buffer
  /** The serving certificate, with its intermediates if any. */
  readonly cert: string | Buffer
  /** The CA for this cluster's client certificates. */
  readonly clientCa: string | Buffer
  /** The CA for front proxy certificates. @default none: there are no front proxies */
  readonly proxyCa?: string
}

export interface ListenOptions {
  /** The credentials, or a function that returns them when the first client connects. */
  readonly credentials: Credentials | (() => Credentials)
  readonly handler: Handler
  /** Address to bind. @default '127.0.0.1' */
  readonly host?: string
  /** 0: a free one. @default 0 */
  readonly port?: number
  /** @default defaultLimits; pass the same object to all listeners, so that they share the state derived from it */
  readonly limits?: Limits
  /**
   * Counts a new connection against a limit that listeners share, and returns the function to call when it has closed.
   * @throws StatusError with which the connection's requests are answered
   * @default only `limits.connections` applies
   */
  readonly admit?: () => () => void
  /** @default the process's choice */
  readonly http2?: Http2Implementation
  /** Called with any error that a handler throws in violation of its contract. @default none */
  readonly onError?: (error: unknown) => void
}

export interface Listener {
  readonly address: string
  readonly port: number
  /** Open client connections. */
  readonly connections: number
  /** Whether the next connection has to create the TLS context. */
  readonly needsTlsContext: boolean
  /**
   * Serves a connection that was accepted elsewhere, and of which no byte has been read.
   * @param clientAddress for a forwarded connection
   */
  adopt(socket: Socket, clientAddress?: string): void
  /**
   * Asks clients to send further requests on new connections, and waits until only streams are left.
   * @param sockets adopted sockets. @default all connections
   */
  drain(timeoutMs: number, sockets?: readonly Socket[]): Promise<void>
  /** Waits until the connections have closed. @param sockets as for `drain` */
  waitForClose(timeoutMs: number, sockets?: readonly Socket[]): Promise<void>
  /** Replaces the credentials for new connections. */
  setCredentials(credentials: Credentials): void
  /**
   * Stops accepting connections and requests, signals streams to end, waits at most `limits.close` milliseconds for
   * running requests, and then destroys the remaining connections.
   */
  close(): Promise<void>
}

/** @throws Error when the address or port cannot be bound */
export async function listen(options: ListenOptions): Promise<Listener> {
  const listener = new ClusterListener(options)
  await listener.open(options.host ?? '127.0.0.1', options.port ?? 0)
  return listener
}

/** Returns a listener without a port, which serves only the connections that it adopts. */
export function createUnboundListener(options: ListenOptions): Listener {
  return new ClusterListener(options)
}

/** Identifies a TCP connection, and the TLS socket on top of it. */
const toEndpoints = ({ remoteAddress, remotePort, localPort }: Socket): string =>
  `${remoteAddress} ${remotePort} ${localPort}`

interface Adopted {
  readonly socket: Socket
  readonly clientAddress: string | undefined
}

class ClusterListener implements Listener, ConnectionContext {
  readonly limits: Limits
  readonly #handler: Handler
  readonly #onError: ((error: unknown) => void) | undefined
  readonly #http2: Http2Implementation
  readonly #admit: ListenOptions['admit']
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  /** Each connection with its TCP socket, if that was adopted. */
  readonly #connections = new Map<Connection, Socket | undefined>()
  /** By their endpoints. Created on first use. */
  #adopted: Map<string, Adopted> | undefined
  /** The errors for the sockets that exceed a limit, by `formatEnds`. Absent without such sockets. */
  #rejected: Map<string, StatusError> | undefined
  #given: Credentials | (() => Credentials)
  #authorities: ClientCas | undefined
  #tls: TlsServer | undefined
  #address: AddressInfo | undefined
  #closing: Promise<void> | undefined

  constructor(options: ListenOptions) {
    this.limits = options.limits ?? defaultLimits
    this.#handler = options.handler
    this.#onError = options.onError
    this.#http2 = options.http2 ?? getHttp2Implementation()
    this.#given = options.credentials
    this.#admit = options.admit
    const tcp = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 }
    this.#server = createServer(tcp, (socket) => this.#accept(socket))
  }

  async open(host: string, port: number): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen({ host, port }, () => {
        this.#server.off('error', reject)
        // Accepting can fail when file descriptors run out. The next attempt may succeed.
        this.#server.on('error', (error) => this.#onError?.(error))
        resolve()
      })
    })
    this.#address = this.#server.address() as AddressInfo
  }

  get #credentials(): Credentials {
    if (typeof this.#given === 'function') this.#given = this.#given()
    return this.#given
  }

  /** Parsed when the first client connects. */
  get authorities(): ClientCas | undefined {
    const { clientCa, proxyCa } = this.#credentials
    if (proxyCa === undefined) return undefined
    let client: ClientCas['client'] | undefined
    return (this.#authorities ??= {
      // Read only when a front proxy connects.
      get client() {
        return (client ??= certificatesOf(clientCa.toString()))
      },
      proxy: certificatesOf(proxyCa),
    })
  }

  get address(): string {
    return this.#address!.address
  }

  get port(): number {
    return this.#address!.port
  }

  get connections(): number {
    return this.#sockets.size
  }

  get needsTlsContext(): boolean {
    return this.#tls === undefined
  }

  setCredentials(credentials: Credentials): void {
    this.#given = credentials
    this.#forget()
  }

  adopt(socket: Socket, clientAddress?: string): void {
    if (socket.destroyed) return
    const adopted = (this.#adopted ??= new Map())
    const endpoints = toEndpoints(socket)
    adopted.set(endpoints, { socket, clientAddress })
    socket.once('close', () => adopted.delete(endpoints))
    this.#accept(socket)
  }

  async drain(timeoutMs: number, sockets?: readonly Socket[]): Promise<void> {
    const selected = sockets === undefined ? this.#sockets : new Set(sockets)
    const listConnections = () =>
      [...this.#connections].filter(([, socket]) => sockets === undefined || selected.has(socket!)).map(([one]) => one)
    await pollUntil(timeoutMs, () => {
      const connections = listConnections()
      const busy = connections.filter((connection) => !connection.drain(monotonic()))
      // A socket without a connection is in its handshake.
      return busy.length === 0 && connections.length >= [...selected].filter(({ destroyed }) => !destroyed).length
    })
    for (const connection of listConnections()) connection.leave()
  }

  waitForClose(timeoutMs: number, sockets?: readonly Socket[]): Promise<void> {
    return pollUntil(timeoutMs, () => [...(sockets ?? this.#sockets)].every(({ destroyed }) => destroyed))
  }

  run(exchange: OpenExchange): void {
    void this.#respond(exchange)
  }

  closed(connection: Connection): void {
    this.#connections.delete(connection)
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  async #respond(exchange: OpenExchange): Promise<void> {
    try {
      await this.#handler(exchange)
    } catch (error) {
      this.#onError?.(error)
    }
    exchange.settled()
  }

  /** The TLS context is a large part of a cluster's memory, so an idle cluster drops it after a while. */
  #leave(): void {
    left.add(this)
    if (left.size <= MAX_LEFT) return
    const [first] = left
    left.delete(first!)
    first!.#forget()
  }

  #forget(): void {
    if (this.#tls !== undefined && this.#sockets.size === 0) freeContext(this.#tls)
    this.#tls = undefined
    this.#authorities = undefined
  }

  #accept(socket: Socket): void {
    socket.on('error', () => undefined)
    const release = this.#count(socket)
    if (release === undefined) return void socket.destroy()
    this.#sockets.add(socket)
    left.delete(this)
    socket.on('close', () => {
      release()
      this.#sockets.delete(socket)
      if (this.#sockets.size === 0 && this.#closing === undefined) this.#leave()
    })
    try {
      this.#tls ??= this.#secure()
    } catch (error) {
      this.#onError?.(error)
      socket.destroy()
      return
    }
    this.#tls.emit('connection', socket)
  }

  /** Returns the function to call when the socket has closed, or undefined if the socket must be closed at once. */
  #count(socket: Socket): (() => void) | undefined {
    const { connections } = this.limits
    if (this.#sockets.size - (this.#rejected?.size ?? 0) >= connections) {
      const message = `the cluster has reached its limit of ${connections} open connections; close some, or use HTTP/2 to share one`
      return this.#reject(socket, errors.tooManyRequests(message, 1))
    }
    try {
      return this.#admit?.() ?? (() => undefined)
    } catch (error) {
      if (!(error instanceof StatusError)) throw error
      return this.#reject(socket, error)
    }
  }

  #reject(socket: Socket, error: StatusError): (() => void) | undefined {
    const rejected = (this.#rejected ??= new Map())
    if (rejected.size >= MAX_REJECTED_CONNECTIONS || socket.remotePort === undefined) return undefined
    const key = formatEnds(socket)
    rejected.set(key, error)
    const timer = setTimeout(() => socket.destroy(), REJECTED_LIFETIME_MS)
    return () => {
      clearTimeout(timer)
      rejected.delete(key)
      if (rejected.size === 0 && this.#rejected === rejected) this.#rejected = undefined
    }
  }

  #secure(): TlsServer {
    const { key, cert, clientCa, proxyCa } = this.#credentials
    const server = createTlsServer({
      key,
      cert,
      ca: proxyCa === undefined ? clientCa : [clientCa, proxyCa],
      requestCert: true,
      // A client without a certificate may have a token, and authentication rejects an invalid certificate.
      rejectUnauthorized: false,
      ALPNProtocols: ['h2', 'http/1.1'],
      minVersion: 'TLSv1.2',
      ecdhCurve: KEY_GROUPS,
      handshakeTimeout: this.limits.handshake,
      secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
      sessionIdContext: randomBytes(16).toString('hex'),
    })
    server.on('secureConnection', (socket) => this.#established(socket))
    server.on('tlsClientError', (_error, socket) => socket.destroy())
    return server
  }

  #established(socket: TLSSocket): void {
    socket.on('error', () => undefined)
    if (socket.destroyed) return
    const adopted = this.#adopted?.get(toEndpoints(socket))
    if (adopted?.clientAddress !== undefined)
      Object.defineProperty(socket, 'remoteAddress', { value: adopted.clientAddress })
    const Http2 = this.#http2 === 'node' ? NodeHttp2Connection : Http2Connection
    const isHttp2 = socket.alpnProtocol === 'h2'
    const open = (context: ConnectionContext): Connection => new (isHttp2 ? Http2 : Http1Connection)(socket, context)
    const error = this.#rejected?.get(formatEnds(socket))
    if (error !== undefined) return openRejectedConnection(open, { limits: this.limits, error, isHttp2 })
    const connection = open(this)
    this.#connections.set(connection, adopted?.socket)
    if (this.#closing !== undefined) connection.close()
  }

  async #close(): Promise<void> {
    const gone = Promise.all([
      new Promise((resolve) => this.#server.close(resolve)),
      ...Array.from(
        this.#adopted?.values() ?? [],
        ({ socket }) => new Promise((resolve) => socket.once('close', resolve)),
      ),
    ])
    for (const connection of this.#connections.keys()) connection.close()
    const timer = setTimeout(() => {
      for (const connection of this.#connections.keys()) connection.destroy()
      for (const socket of this.#sockets) socket.destroy()
    }, this.limits.close)
    await gone
    clearTimeout(timer)
    left.delete(this)
    this.#forget()
  }
}

/**
 * Frees the TLS context of a server that will accept no further connection. A garbage collection would free hundreds of
 * them in one pause. Node has no public method for this, so a release without these members leaves it to the collection.
 */
function freeContext(server: TlsServer & { _sharedCreds?: { context?: { close?(): void } } }): void {
  server._sharedCreds?.context?.close?.()
}

/** Identifies a connection of one listener. A TLS socket has the same addresses as its TCP socket. */
const formatEnds = (socket: Socket): string => `${socket.localAddress} ${socket.remoteAddress} ${socket.remotePort}`

async function pollUntil(timeoutMs: number, isDone: () => boolean): Promise<void> {
  for (const deadline = monotonic() + timeoutMs; !isDone() && monotonic() < deadline;)
    await delay(DRAIN_POLL_INTERVAL_MS)
}
