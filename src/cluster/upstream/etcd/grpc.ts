/** The part of gRPC that etcd's client needs, on an HTTP/2 stream: uncompressed messages and a status in the trailers. */
import type { ServerHttp2Stream } from 'node:http2'

export const GrpcCode = {
  ok: 0,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
} as const

export class GrpcError extends Error {
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.name = 'GrpcError'
    this.code = code
  }
}

/** A compression flag and a length. */
const PREFIX_BYTES = 5
/** Twice the size that etcd's client sends at most. */
const MAX_REQUEST_BYTES = 4 << 20
/** The unsent bytes of a call beyond which it is congested. */
const MAX_QUEUED_BYTES = 1 << 20

export function encodePrefix(length: number): Buffer {
  const prefix = Buffer.allocUnsafe(PREFIX_BYTES)
  prefix[0] = 0
  prefix.writeUInt32BE(length, 1)
  return prefix
}

export class GrpcCall {
  readonly #stream: ServerHttp2Stream
  #trailers: Record<string, string> | undefined

  constructor(stream: ServerHttp2Stream) {
    this.#stream = stream
    // A client that gives up resets its stream, which `close` reports too.
    stream.on('error', () => undefined)
    stream.on('wantTrailers', () => stream.sendTrailers(this.#trailers!))
    if (this.isOpen) stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true })
  }

  get isOpen(): boolean {
    return this.#trailers === undefined && !this.#stream.closed && !this.#stream.destroyed
  }

  /** Whether the client has fallen behind. `onDrain` reports when it has caught up. */
  get isCongested(): boolean {
    return this.#stream.writableLength > MAX_QUEUED_BYTES
  }

  onDrain(listener: () => void): void {
    this.#stream.on('drain', listener)
  }

  onClose(listener: () => void): void {
    this.#stream.once('close', listener)
  }

  /** Calls `listener` with each request message, and `fail` if a message is invalid or `listener` throws. */
  receive(listener: (message: Buffer) => void, fail: (error: unknown) => void): void {
    let chunks: Buffer[] = []
    let size = 0
    let needed = PREFIX_BYTES
    this.#stream.on('data', (chunk: Buffer) => {
      if (!this.isOpen) return
      chunks.push(chunk)
      size += chunk.length
      if (size < needed) return
      let rest = chunks.length === 1 ? chunk : Buffer.concat(chunks)
      try {
        while (rest.length >= (needed = measureMessage(rest))) {
          listener(rest.subarray(PREFIX_BYTES, needed))
          rest = rest.subarray(needed)
        }
      } catch (error) {
        fail(error)
      }
      chunks = rest.length === 0 ? [] : [rest]
      size = rest.length
    })
  }

  /** @param bytes whole messages with their prefixes, or the next part of one */
  send(bytes: Buffer): void {
    if (this.isOpen) this.#stream.write(bytes)
  }

  /** Takes the next part only when the client has read the earlier ones. */
  async sendAll(parts: Iterable<Buffer>): Promise<void> {
    for (const part of parts) {
      if (this.isOpen && this.isCongested) await this.#waitForDrain()
      if (!this.isOpen) return
      this.send(part)
    }
  }

  end(error?: GrpcError): void {
    if (!this.isOpen) return
    this.#trailers = {
      'grpc-status': String(error?.code ?? GrpcCode.ok),
      ...(error !== undefined && { 'grpc-message': encodeURIComponent(error.message.toWellFormed()) }),
    }
    this.#stream.end()
    this.#stream.resume()
  }

  #waitForDrain(): Promise<void> {
    return new Promise((resolve) => {
      const proceed = (): void => {
        this.#stream.off('drain', proceed).off('close', proceed)
        resolve()
      }
      this.#stream.on('drain', proceed).on('close', proceed)
    })
  }
}

/** Returns the size of the first message with its prefix, as far as it is known. */
function measureMessage(bytes: Buffer): number {
  if (bytes.length < PREFIX_BYTES) return PREFIX_BYTES
  if (bytes[0] !== 0) throw new GrpcError(GrpcCode.unimplemented, 'compressed messages are not supported')
  const length = bytes.readUInt32BE(1)
  if (length > MAX_REQUEST_BYTES)
    throw new GrpcError(GrpcCode.resourceExhausted, `the request has ${length} bytes, more than ${MAX_REQUEST_BYTES}`)
  return PREFIX_BYTES + length
}
