/** The base of HTTP/1.1 and HTTP/2 exchanges: peer, abort signal, body and timeouts. */
import type { Readable } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import type { ResponseStream, Exchange } from '../exchange.ts'
import { signedBy, type ClientCas } from './client-cas.ts'
import { bodyTimeout, tooLarge, type BodyRead } from './body.ts'
import type { Limits } from './limits.ts'
import { monotonic } from './timeout-sweeper.ts'

/** The peer of a connection, determined once. */
export interface Peer {
  readonly certificate: Buffer | undefined
  readonly proxyCertificate: Buffer | undefined
  readonly certificateError: string | undefined
  readonly address: string
}

export function peerOf(socket: TLSSocket, authorities: ClientCas | undefined): Peer {
  const presented = socket.getPeerX509Certificate()
  const verified = socket.authorized ? presented : undefined
  const isProxy = verified !== undefined && authorities !== undefined && signedBy(verified, authorities.proxy)
  // Both may be the same CA, in which case a proxy's certificate is also a valid client certificate.
  const isClient = !isProxy || signedBy(verified, authorities.client)
  return {
    certificate: isClient ? verified?.raw : undefined,
    proxyCertificate: isProxy ? verified.raw : undefined,
    certificateError: socket.authorized || presented === undefined ? undefined : String(socket.authorizationError),
    address: socket.remoteAddress ?? '',
  }
}

export interface RequestHead {
  readonly method: string
  readonly target: string
  readonly headers: Readonly<Record<string, string>>
}

/** Every HTTP/2 exchange ends with an abort, whose default reason would capture a stack trace each time. */
const GONE: unknown = AbortSignal.abort().reason

export abstract class OpenExchange implements Exchange {
  readonly method: string
  readonly path: string
  readonly query: string
  readonly headers: Readonly<Record<string, string>>
  readonly clientCertificate: Buffer | undefined
  readonly proxyCertificate?: Buffer
  readonly certificateError?: string
  readonly remoteAddress: string
  protected readonly limits: Limits
  protected responded = false
  /** Whether the response is a stream, which only the two ends can finish. */
  #streaming = false
  #holdsListener = false
  #controller: AbortController | undefined
  #gone = false
  #reading: { body: BodyRead; since: number } | undefined
  #respondedAt: number | undefined

  constructor(peer: Peer, head: RequestHead, limits: Limits) {
    const mark = head.target.indexOf('?')
    this.method = head.method
    this.path = mark < 0 ? head.target : head.target.slice(0, mark)
    this.query = mark < 0 ? '' : head.target.slice(mark + 1)
    this.headers = head.headers
    this.clientCertificate = peer.certificate
    if (peer.proxyCertificate !== undefined) this.proxyCertificate = peer.proxyCertificate
    if (peer.certificateError !== undefined) this.certificateError = peer.certificateError
    this.remoteAddress = peer.address
    this.limits = limits
  }

  /** Created lazily, because most requests never need it. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#gone) this.#controller.abort(GONE)
    return this.#controller.signal
  }

  async body(limit: number): Promise<Buffer> {
    if (Number(this.headers['content-length'] ?? 0) > limit) throw tooLarge(limit)
    const body = this.read(limit)
    if (body === undefined) return Buffer.alloc(0)
    this.#reading = { body, since: monotonic() }
    try {
      return await body.promise
    } finally {
      this.#reading = undefined
    }
  }

  abstract respond(status: number, headers: Record<string, string>, body: Buffer | string): void
  abstract stream(status: number, headers: Record<string, string>): ResponseStream
  /** The body's stream, undefined if there is none. */
  abstract incoming(): Readable | undefined
  /** Reads all of the body, undefined if there is none. */
  protected abstract read(limit: number): BodyRead | undefined
  /** Ends the exchange so that the client sees an error. */
  abstract destroy(): void

  /** Called when the handler has returned, so that an exchange without a response does not hang. */
  settled(): void {
    if (!this.responded) this.respond(500, { 'content-type': 'text/plain; charset=utf-8' }, 'internal error\n')
  }

  holdListener(): void {
    this.#holdsListener = true
  }

  /** Whether the response is a stream that a closing listener ends instead of waiting for it. */
  get isLongRunning(): boolean {
    return this.#streaming && !this.#holdsListener
  }

  /** Called when the client disconnects or the server closes. */
  leave(): void {
    this.#gone = true
    this.#controller?.abort(GONE)
  }

  sweep(now: number): void {
    if (this.#reading !== undefined && now - this.#reading.since > this.limits.body)
      this.#reading.body.fail(bodyTimeout())
    if (this.#respondedAt !== undefined && now - this.#respondedAt > this.limits.responseMs) this.destroy()
  }

  protected onResponseStart(streaming: boolean): void {
    this.responded = true
    this.#streaming = streaming
  }

  /** The whole response has been queued. The client has a bounded time to read it. */
  protected finished(): void {
    this.#streaming = false
    this.#respondedAt = monotonic()
  }
}

/** Bytes of a body. */
export function sizeOf(body: Buffer | string): number {
  return typeof body === 'string' ? Buffer.byteLength(body) : body.length
}

/** Whether a response with this status never has a body. */
export function isBodilessStatus(status: number): boolean {
  return status === 204 || status === 304
}
