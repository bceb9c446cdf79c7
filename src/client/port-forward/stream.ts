/** One forwarded TCP connection in the kubelet's protocol: a data stream and an error stream. */
import { Duplex } from 'node:stream'
import { SpdyClient } from '../streams/spdy.ts'

/** The ping interval, as in kubectl. Load balancers close idle connections. */
const PING_INTERVAL_MS = 10_000
/** After this many pings without any received byte, the peer is assumed to be gone. */
const MAX_MISSED_PINGS = 6
/** How long a closed data stream waits for an error message, which container runtimes send last. */
const ERROR_WAIT_MS = 1000
/** The maximum length of an error message. */
const MAX_ERROR_LENGTH = 4096

/** The kubelet could not open or keep the connection to the pod. */
export class ForwardError extends Error {}

/** Ends when either side has finished. Fails with {@link ForwardError}, or if the connection to the cluster is lost. */
export class ForwardedStream extends Duplex {
  readonly #spdy: SpdyClient
  readonly #errors: number
  readonly #data: number
  readonly #timer: NodeJS.Timeout
  #reason = ''
  /** Whether the pod has finished sending. */
  #ended = false
  /** Whether the reader has been notified of the end. */
  #endReported = false
  #waiting: NodeJS.Timeout | undefined
  #drained: (() => void) | undefined
  #paused = false
  #missedPings = 0

  /**
   * @param socket speaks SPDY
   * @param head bytes that were already read from the socket
   * @param ping the ping interval in milliseconds
   */
  constructor(socket: Duplex, head: Buffer, port: number, ping = PING_INTERVAL_MS) {
    super()
    this.#spdy = new SpdyClient(socket, head, {
      data: (stream, chunk) => this.#onData(stream, chunk),
      end: (stream, whole) => this.#onEnd(stream, whole),
      close: () => {
        if (this.#ended) this.#finish()
        else this.destroy(new Error('the connection to the cluster was lost'))
      },
    })
    const open = (streamtype: string): number => this.#spdy.open({ streamtype, port: String(port), requestid: '0' })
    this.#errors = open('error')
    this.#spdy.end(this.#errors)
    this.#data = open('data')
    this.#spdy.onDrain(() => {
      const drained = this.#drained
      this.#drained = undefined
      drained?.()
    })
    socket.on('data', () => (this.#missedPings = 0))
    this.#timer = setInterval(() => this.#ping(), ping).unref()
  }

  override _read(): void {
    this.#paused = false
    this.#spdy.resume()
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: (error?: Error | null) => void): void {
    if (this.#spdy.write(this.#data, chunk)) done()
    else this.#drained = done
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#spdy.end(this.#data, done)
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    clearInterval(this.#timer)
    clearTimeout(this.#waiting)
    this.#endReported = true
    this.#spdy.close()
    done(error)
  }

  #onData(stream: number, chunk: Buffer): void {
    if (stream === this.#errors) {
      this.#reason = (this.#reason + chunk.toString()).slice(0, MAX_ERROR_LENGTH)
    } else if (!this.#ended) {
      if (this.push(chunk)) return
      this.#paused = true
      this.#spdy.pause()
    }
  }

  #onEnd(stream: number, whole: boolean): void {
    if (this.#reason !== '') {
      this.destroy(this.#endReported ? undefined : new ForwardError(this.#reason))
    } else if (stream === this.#errors) {
      if (this.#ended) this.#finish()
    } else if (!this.#ended) {
      this.#ended = true
      if (whole) this.#waiting = setTimeout(() => this.#finish(), ERROR_WAIT_MS)
      else this.destroy(new ForwardError('the node reset the connection'))
    }
  }

  /** Ends the readable side. Writes to the pod remain possible. */
  #finish(): void {
    clearTimeout(this.#waiting)
    if (this.#endReported) return
    this.#endReported = true
    this.push(null)
  }

  #ping(): void {
    // A paused socket receives no replies, so its pings do not count.
    this.#missedPings = this.#paused ? 0 : this.#missedPings + 1
    if (this.#missedPings > MAX_MISSED_PINGS) this.destroy(new Error('the cluster stopped responding'))
    else this.#spdy.ping()
  }
}
