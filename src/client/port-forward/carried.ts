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
    client.on('data', (chunk: Buffer) => this.#hear(chunk))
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
   * @param onFirstData called when the pod first sends data
   * @throws Error if the stream broke before that, in which case the caller can retry with another stream
   */
  async by(upstream: Duplex, onFirstData: () => void): Promise<void> {
    if (this.over) {
      upstream.destroy()
      return
    }
    const client = this.#client
    let hasResponded = false
    const failed = new Promise<Error | undefined>((resolve) => {
      upstream.on('error', resolve)
      upstream.on('close', () => resolve(undefined))
    })
    upstream.on('data', (chunk: Buffer) => {
      if (!hasResponded) onFirstData()
      hasResponded = true
      this.#said = undefined
      if (!client.write(chunk)) upstream.pause()
    })
    upstream.on('end', () => {
      hasResponded = true
      client.end()
    })
    upstream.on('drain', () => client.resume())
    this.#far = upstream
    for (const chunk of this.#said ?? []) upstream.write(chunk)
    if (this.#ended) upstream.end()
    client.resume()
    const error = await failed
    this.#far = undefined
    if (error === undefined) {
      // Both sides have finished, but the last data may not have reached the client yet.
      await new Promise<void>((resolve) => (this.over ? resolve() : client.once('close', () => resolve())))
    } else if (hasResponded || this.#said === undefined) this.breakOff()
    else throw error
  }

  /** Resets the connection, so that the client does not mistake the failure for a clean close. */
  breakOff(): void {
    this.#gone.abort(new Error('the connection was dropped'))
    this.#client.resetAndDestroy()
  }

  #hear(chunk: Buffer): void {
    const upstream = this.#far
    this.#size += chunk.length
    if (this.#size > MAX_KEPT && upstream !== undefined) this.#said = undefined
    this.#said?.push(chunk)
    // Applies backpressure if the stream is slow or there is no stream yet.
    if (upstream === undefined ? this.#size > MAX_KEPT : !upstream.write(chunk)) this.#client.pause()
  }
}
