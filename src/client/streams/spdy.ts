/**
 * A SPDY/3.1 client for the subset that container runtimes use: streams that open without waiting for a reply, data in
 * both directions, and no flow control (upstream's library has none either). Response headers are ignored.
 */
import type { Duplex } from 'node:stream'
import { FrameWriter } from './frame-writer.ts'

const SYN_STREAM = 1
const RST_STREAM = 3
const PING = 6
const GOAWAY = 7
const FIN = 1
/** Control frames up to this size are parsed. Larger ones are skipped. */
const MAX_CONTROL_BYTES = 16
/** The maximum payload of an outgoing frame. The length field has three bytes. */
const MAX_DATA_BYTES = 1024 * 1024

const FLUSH = Buffer.from([0, 0, 0, 255, 255])

export interface SpdyListener {
  /** Receives data of a stream. */
  data(stream: number, piece: Buffer): void
  /** A stream has ended. `whole` is false if it was reset. */
  end(stream: number, whole: boolean): void
  /** The connection has closed. */
  close(): void
}

export class SpdyClient {
  readonly #socket: Duplex
  readonly #writer: FrameWriter
  readonly #halfClosed = new Set<number>()
  readonly #listener: SpdyListener
  #last = -1
  #ping = -1
  #head: Buffer = Buffer.alloc(0)
  /** The remaining bytes of the current frame. */
  #left = 0
  #stream = 0
  #fin = false
  #skip = false
  #zlibStarted = false
  #closed = false

  constructor(socket: Duplex, head: Buffer, listener: SpdyListener) {
    this.#socket = socket
    this.#writer = new FrameWriter(socket)
    this.#listener = listener
    socket.on('error', () => undefined)
    socket.on('close', () => this.#onClose())
    socket.on('end', () => this.#onClose())
    if (head.length > 0) this.#read(head)
    socket.on('data', (piece: Buffer) => this.#read(piece))
  }

  /** Opens a stream and returns its id. Ids are odd and increasing. */
  open(headers: Readonly<Record<string, string>>): number {
    const stream = (this.#last += 2)
    const block = this.#block(headers)
    const body = Buffer.alloc(10)
    body.writeUInt32BE(stream, 0)
    this.#writer.write(buildControlFrame(SYN_STREAM, Buffer.concat([body, block])))
    return stream
  }

  /** Returns false if the caller should wait for `onDrain`. */
  write(stream: number, piece: Buffer): boolean {
    let more = true
    for (let at = 0; at < piece.length; at += MAX_DATA_BYTES) {
      const part = piece.subarray(at, at + MAX_DATA_BYTES)
      more = this.#writer.write(Buffer.concat([dataHead(stream, 0, part.length), part]))
    }
    return more
  }

  /** Half-closes a stream; further calls do nothing. `sent` is called when all its data has been flushed. */
  end(stream: number, sent?: () => void): void {
    if (this.#halfClosed.has(stream)) return
    this.#halfClosed.add(stream)
    this.#writer.write(dataHead(stream, FIN, 0), sent)
  }

  ping(): void {
    this.#writer.write(buildControlFrame(PING, uint32((this.#ping += 2))))
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Stops reading until `resume`. */
  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  onDrain(listener: () => void): void {
    this.#writer.onDrain(listener)
  }

  /**
   * Encodes headers in the connection's zlib stream as stored blocks. They are too short to compress, and stored blocks
   * do not need the protocol's dictionary. A trailing empty block flushes the peer's decompressor.
   */
  #block(headers: Readonly<Record<string, string>>): Buffer {
    const parts: Buffer[] = [uint32(Object.keys(headers).length)]
    for (const [name, value] of Object.entries(headers)) {
      for (const text of [name, value]) parts.push(uint32(Buffer.byteLength(text)), Buffer.from(text))
    }
    const plain = Buffer.concat(parts)
    const head = Buffer.from([
      0,
      plain.length & 255,
      plain.length >> 8,
      ~plain.length & 255,
      (~plain.length >> 8) & 255,
    ])
    const start = this.#zlibStarted ? [] : [Buffer.from([0x78, 0x01])]
    this.#zlibStarted = true
    return Buffer.concat([...start, head, plain, FLUSH])
  }

  #read(piece: Buffer): void {
    let bytes = piece
    while (bytes.length > 0 && !this.#closed) {
      if (this.#left > 0) {
        const part = bytes.subarray(0, this.#left)
        bytes = bytes.subarray(part.length)
        this.#left -= part.length
        if (!this.#skip) this.#listener.data(this.#stream, part)
        if (this.#left === 0 && this.#fin) this.#listener.end(this.#stream, true)
        continue
      }
      this.#head = this.#head.length === 0 ? bytes : Buffer.concat([this.#head, bytes])
      if (this.#head.length < 8) return
      const length = this.#head.readUIntBE(5, 3)
      const control = (this.#head[0]! & 0x80) !== 0
      const type = control ? this.#head.readUInt16BE(2) : 0
      const kept = control && length <= MAX_CONTROL_BYTES && (type === RST_STREAM || type === PING || type === GOAWAY)
      if (kept && this.#head.length < 8 + length) return
      const head = this.#head
      this.#head = Buffer.alloc(0)
      if (kept) {
        bytes = head.subarray(8 + length)
        this.#onControlFrame(type, head.subarray(8, 8 + length))
        continue
      }
      bytes = head.subarray(8)
      this.#skip = control
      this.#left = length
      this.#fin = (head[4]! & FIN) !== 0
      this.#stream = control ? 0 : head.readUInt32BE(0)
      // A reply's headers could end its stream, but the servers that this client talks to never do that.
      if (control) this.#fin = false
      if (length === 0 && this.#fin) this.#listener.end(this.#stream, true)
    }
  }

  #onControlFrame(type: number, body: Buffer): void {
    // Odd ids are replies to this client's own pings.
    if (type === PING && (body[3]! & 1) === 0) this.#writer.writePong(buildControlFrame(PING, body))
    else if (type === RST_STREAM && body.length >= 4) this.#listener.end(body.readUInt32BE(0), false)
  }

  #onClose(): void {
    if (this.#closed) return
    this.#closed = true
    this.#listener.close()
  }
}

function uint32(value: number): Buffer {
  const out = Buffer.alloc(4)
  out.writeUInt32BE(value)
  return out
}

function buildControlFrame(type: number, body: Buffer): Buffer {
  const head = Buffer.alloc(8)
  head.writeUInt16BE(0x80_03, 0)
  head.writeUInt16BE(type, 2)
  head.writeUInt32BE(body.length, 4)
  return Buffer.concat([head, body])
}

function dataHead(stream: number, flags: number, length: number): Buffer {
  const head = Buffer.alloc(8)
  head.writeUInt32BE(stream, 0)
  head.writeUInt32BE(length, 4)
  head[4] = flags
  return head
}
