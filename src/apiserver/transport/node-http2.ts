/**
 * HTTP/2 on `node:http2`, for installations that prefer nghttp2 to the built-in parser (`--http2 node`). A request costs more
 * CPU time this way: see http2.ts.
 */
import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream, ServerOptions } from 'node:http2'
import type { Readable } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import type { ResponseStream } from '../exchange.ts'
import { readBody, type BodyRead } from './body.ts'
import { QUIET_MS, type Connection, type ConnectionContext } from './connection.ts'
import type { Limits } from './limits.ts'
import { NodeResponseStream } from './response-stream.ts'
import { OpenExchange, isBodilessStatus, peerOf, sizeOf, type Peer } from './request.ts'
import { registerForSweep, monotonic } from './timeout-sweeper.ts'

/** Loaded at the first connection, because most processes never use it. */
const loadHttp2 = (): typeof import('node:http2') => process.getBuiltinModule('node:http2')

const END_STREAM_FLAG = 0x1
const NO_ERROR = 0
const STREAM_WINDOW_BYTES = 256 * 1024
const SESSION_WINDOW_BYTES = 1024 * 1024
/** A session that holds more than this rejects new streams. */
const SESSION_MEMORY_MIB = 64

const ENDED = { endStream: true }
const OPEN = { endStream: false }

const settings = new WeakMap<Limits, ServerOptions>()

function getServerOptions(limits: Limits): ServerOptions {
  let options = settings.get(limits)
  if (options === undefined) {
    options = {
      settings: {
        maxConcurrentStreams: limits.streams,
        maxHeaderListSize: limits.headerBytes,
        initialWindowSize: STREAM_WINDOW_BYTES,
      },
      maxHeaderListPairs: limits.headerCount,
      maxSessionMemory: SESSION_MEMORY_MIB,
      maxSessionInvalidFrames: 100,
      maxSessionRejectedStreams: 100,
      streamResetBurst: limits.resetBurst,
      streamResetRate: limits.resetRate,
    }
    settings.set(limits, options)
  }
  return options
}

export class NodeHttp2Connection implements Connection {
  readonly #session: ServerHttp2Session
  readonly #listener: ConnectionContext
  readonly #peer: Peer
  readonly #exchanges = new Set<NodeHttp2Exchange>()
  readonly #openedAt = monotonic()
  #idleSince = this.#openedAt
  #leaving = false

  constructor(socket: TLSSocket, listener: ConnectionContext) {
    this.#listener = listener
    this.#peer = peerOf(socket, listener.authorities)
    this.#session = loadHttp2().performServerHandshake(socket, getServerOptions(listener.limits))
    this.#session.setLocalWindowSize(SESSION_WINDOW_BYTES)
    const stop = registerForSweep(this)
    this.#session.on('stream', (stream, headers, flags) => this.#open(stream, headers, flags))
    // A session that fails also emits 'close'.
    this.#session.on('error', () => undefined)
    this.#session.on('close', () => {
      stop()
      for (const exchange of this.#exchanges) exchange.leave()
      listener.closed(this)
    })
  }

  #open(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, flags: number): void {
    stream.on('error', () => undefined)
    const exchange = new NodeHttp2Exchange(stream, headers, flags, this.#peer, this.#listener.limits)
    this.#exchanges.add(exchange)
    stream.on('close', () => {
      this.#exchanges.delete(exchange)
      this.#idleSince = monotonic()
      exchange.closed()
    })
    this.#listener.run(exchange)
  }

  leave(): void {
    if (!this.#leaving) {
      this.#leaving = true
      this.#session.close()
    }
  }

  drain(now: number): boolean {
    if (this.#exchanges.size === 0 && now - this.#openedAt < QUIET_MS) return false
    this.leave()
    return this.#exchanges.values().every(({ isLongRunning }) => isLongRunning)
  }

  close(): void {
    this.leave()
    for (const exchange of this.#exchanges) if (exchange.isLongRunning) exchange.leave()
  }

  destroy(): void {
    for (const exchange of this.#exchanges) exchange.leave()
    this.#session.destroy()
  }

  sweep(now: number): void {
    for (const exchange of this.#exchanges) exchange.sweep(now)
    const { idle, age } = this.#listener.limits
    if (this.#exchanges.size === 0) {
      const quiet = now - this.#idleSince
      if (quiet > 2 * idle) this.#session.destroy()
      else if (quiet > idle) this.leave()
    }
    if (now - this.#openedAt > age) this.leave()
  }
}

class NodeHttp2Exchange extends OpenExchange {
  readonly #stream: ServerHttp2Stream
  readonly #empty: boolean

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, flags: number, peer: Peer, limits: Limits) {
    super(
      peer,
      {
        method: String(headers[':method']).toUpperCase(),
        target: String(headers[':path'] ?? '/'),
        headers: toPlainHeaders(headers),
      },
      limits,
    )
    this.#stream = stream
    this.#empty = (flags & END_STREAM_FLAG) !== 0
  }

  get hasBody(): boolean {
    return !this.#empty
  }

  respond(status: number, headers: Record<string, string>, body: Buffer | string): void {
    if (!this.#startResponse(false)) return
    const size = sizeOf(body)
    const stream = this.#stream
    const silent = size === 0 || this.method === 'HEAD' || isBodilessStatus(status)
    // Node takes a flat list of names and values without copying it.
    const list = [':status', String(status)]
    for (const name of Object.keys(headers)) list.push(name, headers[name]!)
    if (!isBodilessStatus(status)) list.push('content-length', String(size))
    stream.respond(list, silent ? ENDED : OPEN)
    if (!silent) stream.end(body)
    this.finished()
    this.#discardBody()
  }

  stream(status: number, headers: Record<string, string>): ResponseStream {
    const stream = this.#stream
    if (this.#startResponse(true))
      stream.respond({ ...headers, ':status': status }, { endStream: this.method === 'HEAD' })
    return new NodeResponseStream(
      stream,
      () => this.destroy(),
      () => {
        this.finished()
        this.#discardBody()
      },
    )
  }

  closed(): void {
    this.leave()
  }

  destroy(): void {
    // `close` would end the stream before resetting it, and the client would take the partial response as complete.
    this.#stream.destroy(new Error('response aborted'))
  }

  incoming(): Readable | undefined {
    return this.#empty ? undefined : this.#stream
  }

  protected read(limit: number): BodyRead | undefined {
    const source = this.incoming()
    return source && readBody(source, limit, () => this.#isComplete())
  }

  #isComplete(): boolean {
    return !this.#stream.aborted && this.#stream.rstCode === NO_ERROR && !this.#stream.destroyed
  }

  #startResponse(streaming: boolean): boolean {
    if (this.responded) return false
    this.onResponseStart(streaming)
    return !this.#stream.destroyed && !this.#stream.closed
  }

  /** Resets a stream whose body was not read once the response is sent, so that the client stops sending. */
  #discardBody(): void {
    const stream = this.#stream
    if (this.#empty || stream.readableEnded || stream.destroyed) return
    // Received bytes count against the session's window until they are read.
    stream.resume()
    const drop = (): void => {
      if (!stream.readableEnded) stream.close(NO_ERROR)
    }
    if (stream.writableFinished) drop()
    else stream.once('finish', drop)
  }
}

/** Returns the headers in the form of HTTP/1.1, with `:authority` as `host`. */
function toPlainHeaders(headers: IncomingHttpHeaders): Readonly<Record<string, string>> {
  const out = Object.create(null) as Record<string, string>
  for (const name in headers) {
    if (name.startsWith(':')) continue
    const value = headers[name]
    if (value !== undefined) out[name] = Array.isArray(value) ? value.join(', ') : value
  }
  const host = headers[':authority']
  if (host !== undefined) out['host'] = host
  return out
}
