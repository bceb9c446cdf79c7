/** A TCP client connection with length-prefixed, pipelined queries and out-of-order responses (RFC 7766). */
import type { Socket } from 'node:net'

/** The limit of queries in flight per connection. Further queries stay in the socket buffer. */
const MAX_PENDING = 32
/** Reading pauses while more than this many response bytes are unsent. */
const MAX_UNSENT_BYTES = 256 << 10
const MAX_QUERY_BYTES = 4096
/** The connection is closed after this long without traffic. */
const IDLE_TIMEOUT_MS = 10_000

export interface ConnectionOptions {
  /** Handles a query. Returns false if it is rate-limited; {@link Connection.resume} then submits it again. */
  handleQuery(message: Buffer, answer: (message: Buffer | undefined) => void): boolean
  close(): void
}

export class Connection {
  readonly #socket: Socket
  readonly #options: ConnectionOptions
  #read: Buffer = Buffer.alloc(0)
  #pending = 0
  #ended = false

  constructor(socket: Socket, options: ConnectionOptions) {
    this.#socket = socket
    this.#options = options
    socket.setNoDelay(true)
    socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy())
    socket.on('data', (piece: Buffer) => {
      this.#read = this.#read.length === 0 ? piece : Buffer.concat([this.#read, piece])
      this.resume()
    })
    socket.on('drain', () => this.resume())
    socket.on('end', () => {
      this.#ended = true
      this.#finish()
    })
    socket.on('error', () => socket.destroy())
    socket.on('close', () => options.close())
  }

  /** Processes the buffered queries. */
  resume(): void {
    while (this.#read.length >= 2 && !this.#socket.destroyed) {
      const end = 2 + this.#read.readUInt16BE(0)
      if (end > MAX_QUERY_BYTES) return void this.#socket.destroy()
      if (this.#read.length < end) break
      if (this.#pending >= MAX_PENDING || this.#socket.writableLength > MAX_UNSENT_BYTES)
        return void this.#socket.pause()
      const message = this.#read.subarray(2, end)
      this.#pending++
      if (!this.#options.handleQuery(message, (answer) => this.#answer(answer))) {
        this.#pending--
        return void this.#socket.pause()
      }
      this.#read = this.#read.subarray(end)
    }
    if (this.#socket.isPaused()) this.#socket.resume()
    this.#finish()
  }

  destroy(): void {
    this.#socket.destroy()
  }

  #answer(message: Buffer | undefined): void {
    this.#pending--
    if (this.#socket.destroyed) return
    if (message !== undefined) {
      const length = Buffer.allocUnsafe(2)
      length.writeUInt16BE(message.length)
      this.#socket.cork()
      this.#socket.write(length)
      this.#socket.write(message)
      this.#socket.uncork()
    }
    if (this.#socket.isPaused()) setImmediate(() => this.resume())
    this.#finish()
  }

  /** A client that has half-closed the connection may still be waiting for responses. */
  #finish(): void {
    if (this.#ended && this.#pending === 0) this.#socket.end()
  }
}
