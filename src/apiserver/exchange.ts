/**
 * One HTTP request and its response, independent of the HTTP version. This is the boundary between the transport and
 * the layers above, which never see a Node request object.
 */
import type { Duplex, Readable } from 'node:stream'

export interface Exchange {
  /** Upper-case. */
  readonly method: string
  /** Path as sent, without the query, not decoded. */
  readonly path: string
  /** Text behind `?`, '' if none. */
  readonly query: string
  /** Lower-case names; repeated headers joined with `, `; `host` also where HTTP has another name for it. */
  readonly headers: Readonly<Record<string, string>>
  /** DER of the verified client certificate, if one was shown and the cluster's CA signed it. */
  readonly clientCertificate: Buffer | undefined
  /** DER of the verified certificate of a front proxy, whose headers identify the caller. */
  readonly proxyCertificate?: Buffer
  /** Why a client certificate that was shown does not count (OpenSSL's code); absent if it counts or none was shown. */
  readonly certificateError?: string
  /** `127.0.0.1` */
  readonly remoteAddress: string
  /** Fires when the client goes away or the server closes. */
  readonly signal: AbortSignal
  /** The whole body. @throws StatusError 413 above `limit` bytes */
  body(limit: number): Promise<Buffer>
  /** The body as a stream, for proxies to use instead of `body`. Undefined if the request has no body. */
  incoming?(): Readable | undefined
  /** Sends the whole response. Content-Length is set here. */
  respond(status: number, headers: Record<string, string>, body: Buffer | string): void
  /** Sends the headers immediately and returns a stream for the body. */
  stream(status: number, headers: Record<string, string>): ResponseStream
  /** Takes over the raw socket of an upgrade request (HTTP/1.1 only). */
  upgrade?(): Duplex
}

export interface ResponseStream {
  /**
   * Queues a piece.
   *
   * @param done called when the piece's memory may be used for something else; never, where that is not known
   */
  write(piece: Buffer | string, done?: () => void): void
  /** Bytes queued here and not yet taken by the kernel: what a slow reader costs. */
  readonly buffered: number
  /** Resolves when the queue has drained, at once if it is short. */
  drained(): Promise<void>
  end(): void
  /** Ends without finishing: the client sees an error. */
  abort(): void
}

/** Serves one exchange. Never rejects: a failure becomes a Status. */
export type Handler = (exchange: Exchange) => Promise<void>
