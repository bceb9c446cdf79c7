/** Tunnels SPDY in the binary messages of a WebSocket, for proxies that allow no other upgrade. */
import { Duplex } from 'node:stream'
import { FrameWriter } from '../streams/frame-writer.ts'
import { BINARY, Frames, maskedFrame } from '../streams/websocket-frames.ts'

/** A byte stream of the messages' payloads. */
export class Tunnel extends Duplex {
  readonly #socket: Duplex
  #ended = false

  /** @param head bytes that were already read from the socket */
  constructor(socket: Duplex, head: Buffer) {
    super()
    this.#socket = socket
    const writer = new FrameWriter(socket)
    const listener = {
      pong: (frame: Buffer) => writer.writePong(frame),
      close: () => this.#end(),
      data: (chunk: Buffer) => {
        if (!this.#ended && !this.push(chunk)) socket.pause()
      },
    }
    const frames = new Frames(listener, 'server')
    const read = (chunk: Buffer): void => {
      if (!frames.push(chunk)) this.destroy(new Error('the server broke the WebSocket protocol'))
    }
    socket.on('error', (error) => this.destroy(error))
    socket.on('end', () => this.#end())
    socket.on('close', () => this.#end())
    if (head.length > 0) read(head)
    socket.on('data', read)
  }

  override _read(): void {
    this.#socket.resume()
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#socket.write(maskedFrame(BINARY, chunk), done)
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#ended = true
    this.#socket.destroy()
    done(error)
  }

  #end(): void {
    if (this.#ended) return
    this.#ended = true
    this.push(null)
  }
}
