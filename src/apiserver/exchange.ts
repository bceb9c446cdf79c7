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
  /** The query string after `?`, or '' if there is none. */
  readonly query: string
  /** Lower-case names; repeated headers joined with `, `; `host` also where HTTP has another name for it. */
  readonly headers: Readonly<Record<string, string>>
  /** DER of the client certificate, if one was presented and the cluster's CA signed it. */
  readonly clientCertificate: Buffer | undefined
  /** DER of the verified certificate of a front proxy, whose headers identify the caller. */
  readonly proxyCertificate?: Buffer
  /** Why a presented client certificate is invalid (OpenSSL's code). Absent if it is valid or none was presented. */
  readonly certificateError?: string
  /** `127.0.0.1` */
  readonly remoteAddress: string
  /** Whether the transport may buffer a body before it is read. Only HTTP/2 does. @default false */
  readonly hasBody?: boolean
  /** Fires when the client disconnects or the server closes. */
  readonly signal: AbortSignal
  /** The whole body. @throws StatusError 413 above `limit` bytes */
  body(limit: number): Promise<Buffer>
  /** The body as a stream, for proxies to use instead of `body`. Undefined if the request has no body. */
  incoming?(): Readable | undefined
  /** Sends the whole response. Content-Length is set here. */
  respond(status: number, headers: Record<string, string>, body: Buffer | string): void
  /** Sends the headers immediately and returns a stream for the body. */
  stream(status: number, headers: Record<string, string>): ResponseStream
  /** Makes a listener that drains or closes wait for this response even if it is a stream, as a large list is. */
  holdListener?(): void
  /** Takes over the raw socket of an upgrade request (HTTP/1.1 only). */
  upgrade?(): Duplex
}

export interface ResponseStream {
  /**
   * Queues a chunk.
   * @param done called when the chunk's memory may be reused; never called if that cannot be determined
   */
  write(piece: Buffer | string, done?: () => void): void
  /** Bytes that are queued and not yet accepted by the kernel: the memory that a slow reader holds. */
  readonly buffered: number
  /** Resolves when the queue has drained, at once if it is short. */
  drained(): Promise<void>
  end(): void
  /** Aborts the response, so that the client sees an error. */
  abort(): void
}

/** Serves one exchange. Never rejects: a failure becomes a Status. */
export type Handler = (exchange: Exchange) => Promise<void>
