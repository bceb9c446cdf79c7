/** Relays a local connection over a port-forward stream. Until the pod sends data, a broken stream can be replaced. */
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** The maximum number of bytes that are buffered for replay. */
const MAX_REPLAY_BYTES = 64 * 1024

export class Relay {
  readonly #client: Socket
  readonly #closed = new AbortController()
  /** The data that the client has sent, or undefined once it can no longer be replayed. */
  #replay: Buffer[] | undefined = []
  #size = 0
  #ended = false
  #upstream: Duplex | undefined

  constructor(client: Socket) {
    this.#client = client
    client.on('data', (chunk: Buffer) => this.#onClientData(chunk))
    client.on('end', () => {
      this.#ended = true
      this.#upstream?.end()
    })
    client.on('drain', () => this.#upstream?.resume())
    client.on('error', () => undefined)
    client.on('close', () => {
      this.#closed.abort(new Error('the client disconnected'))
      this.#upstream?.destroy()
    })
  }

  /** Aborted when the client disconnects. */
  get signal(): AbortSignal {
    return this.#closed.signal
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted
  }

  /**
   * Relays the connection over a stream, and resolves when the connection ends.
   *
   * @param onFirstData called when the pod first sends data
   * @throws Error if the stream broke before that, in which case the caller can retry with another stream
   */
  async relayOver(upstream: Duplex, onFirstData: () => void): Promise<void> {
    if (this.isClosed) {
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
      this.#replay = undefined
      if (!client.write(chunk)) upstream.pause()
    })
    upstream.on('end', () => {
      hasResponded = true
      client.end()
    })
    upstream.on('drain', () => client.resume())
    this.#upstream = upstream
    for (const chunk of this.#replay ?? []) upstream.write(chunk)
    if (this.#ended) upstream.end()
    client.resume()
    const error = await failed
    this.#upstream = undefined
    if (error === undefined) {
      // Both sides have finished, but the last data may not have reached the client yet.
      await new Promise<void>((resolve) => (this.isClosed ? resolve() : client.once('close', () => resolve())))
    } else if (hasResponded || this.#replay === undefined) this.reset()
    else throw error
  }

  /** Resets the connection, so that the client does not mistake the failure for a clean close. */
  reset(): void {
    this.#closed.abort(new Error('the connection was dropped'))
    this.#client.resetAndDestroy()
  }

  #onClientData(chunk: Buffer): void {
    const upstream = this.#upstream
    this.#size += chunk.length
    if (this.#size > MAX_REPLAY_BYTES && upstream !== undefined) this.#replay = undefined
    this.#replay?.push(chunk)
    // Applies backpressure if the stream is slow or there is no stream yet.
    if (upstream === undefined ? this.#size > MAX_REPLAY_BYTES : !upstream.write(chunk)) this.#client.pause()
  }
}
