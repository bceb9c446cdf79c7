/** Watches and logs over WebSocket, for browsers. Implements only the parts that a one-way stream needs. */
import type { Duplex } from 'node:stream'
import { FrameWriter } from '../../../client/streams/frame-writer.ts'
import { BINARY, closeFrame, frameHead, Frames, TEXT } from '../../../client/streams/websocket-frames.ts'
import type { ResponseStream } from '../../exchange.ts'

const NEWLINE = 10

/** Splits written bytes into WebSocket frames. */
export type Framing = (bytes: Buffer) => Buffer[]

/** One text message per line, that is, per watch event. */
export const lines: Framing = (bytes) => {
  const parts: Buffer[] = []
  for (let at = 0; at < bytes.length;) {
    const newline = bytes.indexOf(NEWLINE, at)
    const end = newline < 0 ? bytes.length : newline + 1
    parts.push(frameHead(TEXT, end - at), bytes.subarray(at, end))
    at = end
  }
  return parts
}

const base64: Framing = (bytes) => {
  const text = Buffer.from(bytes.toString('base64'))
  return [frameHead(TEXT, text.length), text]
}

/** Framings for unstructured bytes, by subprotocol. The first is the default. */
export const byteFramings: ReadonlyMap<string, Framing> = new Map([
  ['binary.k8s.io', (bytes: Buffer) => [frameHead(BINARY, bytes.length), bytes]],
  ['base64.binary.k8s.io', base64],
])

/** A response stream over WebSocket. Client frames are read only to detect the end of the connection. */
export class WebSocketStream implements ResponseStream {
  readonly #socket: Duplex
  readonly #framing: Framing
  #over = false

  constructor(socket: Duplex, head: string, framing: Framing) {
    this.#socket = socket
    this.#framing = framing
    socket.write(head)
    const writer = new FrameWriter(socket)
    const frames = new Frames({ pong: (frame) => writer.writePong(frame), close: () => this.end() }, 'client')
    socket.on('data', (piece: Buffer) => {
      if (!frames.push(piece)) this.abort()
    })
  }

  write(piece: Buffer | string): void {
    if (this.#over || this.#socket.destroyed) return
    this.#socket.write(Buffer.concat(this.#framing(typeof piece === 'string' ? Buffer.from(piece) : piece)))
  }

  get buffered(): number {
    return this.#socket.writableLength
  }

  async drained(): Promise<void> {
    const socket = this.#socket
    if (!socket.writableNeedDrain || socket.destroyed) return
    await new Promise<void>((resolve) => {
      const done = (): void => {
        socket.off('drain', done).off('close', done)
        resolve()
      }
      socket.on('drain', done).on('close', done)
    })
  }

  end(): void {
    if (this.#over) return
    this.#over = true
    this.#socket.end(closeFrame())
  }

  abort(): void {
    this.#over = true
    this.#socket.destroy()
  }
}
