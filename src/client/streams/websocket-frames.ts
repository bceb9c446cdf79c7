/** Encodes and decodes WebSocket frames (RFC 6455). Client frames are masked; server frames are not. */
import { createHash, randomBytes } from 'node:crypto'

const GUID = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
/** The first byte of an unfragmented frame: FIN and the opcode. */
export const TEXT = 0x81
export const BINARY = 0x82
const CLOSE = 0x88
const PONG = 0x8a
const PING = 0x9
/** The maximum payload of a control frame. */
const MAX_CONTROL_BYTES = 125
const MASKED = 0x80

/** Returns the Sec-WebSocket-Accept value for a client's key. */
export const computeAcceptKey = (key: string): string =>
  createHash('sha1')
    .update(key + GUID)
    .digest('base64')

/** Returns the header of an unfragmented frame. */
export function frameHead(first: number, length: number): Buffer {
  if (length <= MAX_CONTROL_BYTES) return Buffer.from([first, length])
  if (length < 65_536) return Buffer.from([first, 126, length >> 8, length & 255])
  const long = Buffer.alloc(10)
  long[0] = first
  long[1] = 127
  long.writeBigUInt64BE(BigInt(length), 2)
  return long
}

/** Returns a masked frame, as clients send it. */
export function maskedFrame(first: number, payload: Buffer): Buffer {
  const head = frameHead(first, payload.length)
  head[1]! |= MASKED
  const mask = randomBytes(4)
  const frame = Buffer.concat([head, mask, payload])
  applyMask(frame.subarray(head.length + 4), mask, 0)
  return frame
}

/** Returns a close frame with status 1000 (normal closure). */
export const closeFrame = (): Buffer => Buffer.concat([frameHead(CLOSE, 2), Buffer.from([0x03, 0xe8])])

export interface FrameListener {
  /** Receives a pong frame that must be sent. */
  pong(frame: Buffer): void
  /** The peer has sent a close frame. */
  close(): void
  /**
   * Receives part of a message, which the listener may keep. `start` marks a new message. If absent, messages are
   * skipped.
   */
  data?(piece: Buffer, start: boolean): void
}

/** Parses the peer's frames. Only headers and control frames are buffered. */
export class Frames {
  readonly #listener: FrameListener
  #waiting: Buffer = Buffer.alloc(0)
  /** The remaining bytes of the current payload. */
  #left = 0
  #mask: Buffer = Buffer.alloc(4)
  #maskOffset = 0
  #start = false
  readonly #masked: boolean

  constructor(listener: FrameListener, from: 'client' | 'server') {
    this.#listener = listener
    this.#masked = from === 'client'
  }

  /** Unmasks the chunk in place. Returns false on a protocol violation. */
  push(piece: Buffer): boolean {
    let bytes = this.#waiting.length === 0 ? piece : Buffer.concat([this.#waiting, piece])
    this.#waiting = Buffer.alloc(0)
    for (;;) {
      if (this.#left > 0) {
        const part = bytes.subarray(0, this.#left)
        if (part.length === 0) return true
        bytes = bytes.subarray(part.length)
        this.#left -= part.length
        this.#payload(part)
        continue
      }
      if (bytes.length < 2) break
      const opcode = bytes[0]! & 0x0f
      const short = bytes[1]! & 0x7f
      if (((bytes[1]! & MASKED) !== 0) !== this.#masked) return false
      const size = (short === 127 ? 10 : short === 126 ? 4 : 2) + (this.#masked ? 4 : 0)
      if (bytes.length < size) break
      const length = short === 127 ? Number(bytes.readBigUInt64BE(2)) : short === 126 ? bytes.readUInt16BE(2) : short
      if (this.#masked) this.#mask = bytes.subarray(size - 4, size)
      this.#maskOffset = 0
      if (opcode < 8) {
        bytes = bytes.subarray(size)
        this.#left = length
        this.#start = opcode !== 0
        if (length === 0) this.#payload(Buffer.alloc(0))
        continue
      }
      if (length > MAX_CONTROL_BYTES) return false
      if (bytes.length < size + length) break
      const payload = Buffer.from(bytes.subarray(size, size + length))
      this.#unmask(payload)
      bytes = bytes.subarray(size + length)
      if (opcode === 8) this.#listener.close()
      else if (opcode === PING) this.#listener.pong(this.#pong(payload))
    }
    this.#waiting = Buffer.from(bytes)
    return true
  }

  #payload(part: Buffer): void {
    if (this.#listener.data === undefined) return
    this.#unmask(part)
    const start = this.#start
    this.#start = false
    this.#listener.data(part, start)
  }

  #pong(payload: Buffer): Buffer {
    return this.#masked ? Buffer.concat([frameHead(PONG, payload.length), payload]) : maskedFrame(PONG, payload)
  }

  #unmask(bytes: Buffer): void {
    if (this.#masked) this.#maskOffset = applyMask(bytes, this.#mask, this.#maskOffset)
  }
}

/** Masks the bytes in place, and returns the mask offset for the bytes that follow. */
function applyMask(bytes: Buffer, mask: Buffer, start: number): number {
  let offset = start
  for (let i = 0; i < bytes.length; i++) bytes[i]! ^= mask[offset++ & 3]!
  return offset & 3
}
