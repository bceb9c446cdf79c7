/** Writes the frames of a connection whose peer may stop reading. */
import type { Writable } from 'node:stream'

/** A socket counts only bytes, but a queued frame of any length retains a request and the buffer that it is part of. */
export const MAX_QUEUED_FRAMES = 32

export class FrameWriter {
  readonly #socket: Writable
  readonly #drainListeners: (() => void)[] = []
  #queued = 0
  #needsDrain = false
  #heldPong: Buffer | undefined

  constructor(socket: Writable) {
    this.#socket = socket
  }

  /** Returns false if the caller must wait for `onDrain` before writing more. `sent` is also called after a failure. */
  write(frame: Buffer, sent?: () => void): boolean {
    this.#queued++
    const hasRoom = this.#socket.write(frame, () => {
      this.#dequeue()
      sent?.()
    })
    if (!hasRoom || this.#queued >= MAX_QUEUED_FRAMES) this.#needsDrain = true
    return !this.#needsDrain
  }

  /** While the queue is full, only the latest ping gets a reply, as section 5.5.3 of RFC 6455 allows. */
  writePong(frame: Buffer): void {
    if (this.#queued >= MAX_QUEUED_FRAMES) this.#heldPong = frame
    else if (this.#socket.writable) this.write(frame)
  }

  onDrain(listener: () => void): void {
    this.#drainListeners.push(listener)
  }

  #dequeue(): void {
    this.#queued--
    const pong = this.#heldPong
    this.#heldPong = undefined
    if (pong !== undefined) this.writePong(pong)
    if (this.#queued > 0 || !this.#needsDrain) return
    this.#needsDrain = false
    for (const listener of this.#drainListeners) listener()
  }
}
