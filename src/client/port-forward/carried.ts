/** Relays a local connection over a port-forward stream. Until the pod sends data, a broken stream can be replaced. */
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** The maximum number of bytes that are buffered for replay. */
const MAX_KEPT = 64 * 1024

export class Carried {
  readonly #client: Socket
  readonly #gone = new AbortController()
  /** The data that the client has sent, or undefined once it can no longer be replayed. */
  #said: Buffer[] | undefined = []
  #size = 0
  #ended = false
  #far: Duplex | undefined

  constructor(client: Socket) {
    this.#client = client
    client.on('data', (piece: Buffer) => this.#hear(piece))
    client.on('end', () => {
      this.#ended = true
      this.#far?.end()
    })
    client.on('drain', () => this.#far?.resume())
    client.on('error', () => undefined)
    client.on('close', () => {
      this.#gone.abort(new Error('the client disconnected'))
      this.#far?.destroy()
    })
  }

  /** Aborted when the client disconnects. */
  get gone(): AbortSignal {
    return this.#gone.signal
  }

  get over(): boolean {
    return this.#gone.signal.aborted
  }

  /**
   * Relays the connection over a stream, and resolves when the connection ends.
   *
   * @param through called when the pod first sends data
   * @throws Error if the stream broke before that, in which case the caller can retry with another stream
   */
  async by(far: Duplex, through: () => void): Promise<void> {
    if (this.over) {
      far.destroy()
      return
    }
    const client = this.#client
    let spoke = false
    const failed = new Promise<Error | undefined>((resolve) => {
      far.on('error', resolve)
      far.on('close', () => resolve(undefined))
    })
    far.on('data', (piece: Buffer) => {
      if (!spoke) through()
      spoke = true
      this.#said = undefined
      if (!client.write(piece)) far.pause()
    })
    far.on('end', () => {
      spoke = true
      client.end()
    })
    far.on('drain', () => client.resume())
    this.#far = far
    for (const piece of this.#said ?? []) far.write(piece)
    if (this.#ended) far.end()
    client.resume()
    const error = await failed
    this.#far = undefined
    if (error === undefined) {
      // Both sides have finished, but the last data may not have reached the client yet.
      await new Promise<void>((resolve) => (this.over ? resolve() : client.once('close', () => resolve())))
    } else if (spoke || this.#said === undefined) this.breakOff()
    else throw error
  }

  /** Resets the connection, so that the client does not mistake the failure for a clean close. */
  breakOff(): void {
    this.#gone.abort(new Error('the connection was dropped'))
    this.#client.resetAndDestroy()
  }

  #hear(piece: Buffer): void {
    const far = this.#far
    this.#size += piece.length
    if (this.#size > MAX_KEPT && far !== undefined) this.#said = undefined
    this.#said?.push(piece)
    // Applies backpressure if the stream is slow or there is no stream yet.
    if (far === undefined ? this.#size > MAX_KEPT : !far.write(piece)) this.#client.pause()
  }
}
