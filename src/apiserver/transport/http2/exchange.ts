/** One HTTP/2 stream: a request and its response. */
import { Readable } from 'node:stream'
import { errors, type StatusError } from '../../../machinery/status.ts'
import type { ResponseStream } from '../../exchange.ts'
import { tooLarge, type BodyRead } from '../body.ts'
import type { Limits } from '../limits.ts'
import { OpenExchange, isBodilessStatus, type Peer, type RequestHead } from '../request.ts'
import { CODE } from './error.ts'
import type { SendQueue, SendingStream } from './send-queue.ts'

/** What an exchange needs of its connection. */
export interface StreamConnection {
  readonly outbox: SendQueue
  /** Reports consumed body bytes, which are returned to the client's flow-control window. */
  read(exchange: Http2Exchange, size: number): void
  /** Ends the stream at once. */
  reset(exchange: Http2Exchange, code: number): void
  /** Both sides have ended the stream. */
  over(exchange: Http2Exchange): void
}

interface Piece {
  readonly bytes: Buffer
  readonly done: (() => void) | undefined
}

/** A reader of the whole body. */
interface Reader {
  readonly limit: number
  resolve(body: Buffer): void
  reject(error: StatusError): void
}

/** Body chunks below this size are coalesced, because each chunk has about 200 bytes of overhead. */
const GATHERED = 4096

/** Header values are Latin-1 and have no control characters. */
const BROKEN = /[^\t\u0020-\u007e\u0080-\u00ff]/
const ALL_BROKEN = new RegExp(BROKEN, 'g')

export class Http2Exchange extends OpenExchange implements SendingStream {
  readonly id: number
  readonly #line: StreamConnection
  readonly #empty: boolean
  /** The received part of the body that has not been read. */
  #received: Buffer[] = []
  /** The buffer in which small chunks are coalesced, and its used part: the last chunk, unless it was already read. */
  #gathering: Buffer | undefined
  #gathered: Buffer | undefined
  #size = 0
  #all = 0
  /** Received bytes that have not been returned to the flow-control window. */
  #owed = 0
  /** The rest of the body is discarded. */
  #dropped = false
  /** Whether the whole request body has arrived. */
  whole: boolean
  /** The stream's remaining receive window, and the consumed bytes that no WINDOW_UPDATE has announced yet. */
  sendWindow = 0
  taken = 0
  #reader: Reader | undefined
  #source: Readable | undefined
  /** The unsent part of the response body. The first `#sent` bytes of the first chunk have been sent. */
  #pieces: Piece[] = []
  #sent = 0
  waiting = 0
  ending = false
  window: number
  /** Whether the end of the response has been queued. */
  #responseComplete = false
  #over = false
  #drained: (() => void)[] = []

  constructor(
    line: StreamConnection,
    id: number,
    head: RequestHead,
    whole: boolean,
    window: number,
    peer: Peer,
    limits: Limits,
  ) {
    super(peer, head, limits)
    this.id = id
    this.#line = line
    this.#empty = whole
    this.whole = whole
    this.window = window
  }

  get hasBody(): boolean {
    return !this.#empty
  }

  respond(status: number, headers: Record<string, string>, body: Buffer | string): void {
    if (!this.#startResponse(false)) return
    const bytes = typeof body === 'string' ? Buffer.from(body) : body
    const silent = bytes.length === 0 || this.method === 'HEAD' || isBodilessStatus(status)
    const list = listOf(headers)
    if (!isBodilessStatus(status)) list.push('content-length', String(bytes.length))
    this.#line.outbox.head(this.id, status, list, silent)
    this.finished()
    if (silent) return this.ended()
    this.#pieces.push({ bytes, done: undefined })
    this.waiting = bytes.length
    this.ending = true
    this.#line.outbox.send(this)
  }

  stream(status: number, headers: Record<string, string>): ResponseStream {
    if (this.#startResponse(true)) {
      const silent = this.method === 'HEAD'
      this.#line.outbox.head(this.id, status, listOf(headers), silent)
      if (silent) this.ended()
    }
    return new Http2ResponseStream(this)
  }

  #startResponse(streaming: boolean): boolean {
    if (this.responded) return false
    this.onResponseStart(streaming)
    return !this.#over
  }

  // The response body.

  /** @param done called when the bytes are not needed any more */
  write(bytes: Buffer, done?: () => void): void {
    if (this.#over || this.ending || this.#responseComplete || bytes.length === 0) return
    this.#pieces.push({ bytes, done })
    this.waiting += bytes.length
    this.#line.outbox.send(this)
  }

  end(): void {
    if (this.#over || this.ending || this.#responseComplete) return
    this.ending = true
    this.finished()
    this.#line.outbox.send(this)
  }

  drained(): Promise<void> {
    if (this.waiting === 0 || this.#over) return Promise.resolve()
    return new Promise((resolve) => this.#drained.push(resolve))
  }

  take(into: Buffer, at: number, size: number): void {
    this.waiting -= size
    while (size > 0) {
      const { bytes, done } = this.#pieces[0]!
      const most = Math.min(size, bytes.length - this.#sent)
      bytes.copy(into, at, this.#sent, this.#sent + most)
      at += most
      size -= most
      this.#sent += most
      if (this.#sent < bytes.length) break
      this.#sent = 0
      this.#pieces.shift()
      done?.()
    }
    if (this.waiting === 0 && this.#drained.length > 0) this.#wake()
  }

  #wake(): void {
    for (const resolve of this.#drained.splice(0)) resolve()
  }

  ended(): void {
    this.#responseComplete = true
    if (this.whole) this.#line.over(this)
    // The client need not send the rest of a discarded body.
    else this.#line.reset(this, CODE.none)
  }

  // The request's body.

  /** Handles a received piece of the body. */
  receive(piece: Buffer): void {
    this.#owed += piece.length
    this.#all += piece.length
    if (this.#dropped) return this.#pay()
    this.#keep(piece)
    this.#size += piece.length
    if (this.#reader !== undefined) {
      this.#pay()
      if (this.#size > this.#reader.limit) this.#fail(tooLarge(this.#reader.limit))
    } else if (this.#source !== undefined) this.#feed()
  }

  #keep(piece: Buffer): void {
    const last = this.#received.at(-1)
    if (last === undefined || last.length + piece.length > GATHERED) {
      this.#received.push(piece)
      return
    }
    if (last !== this.#gathered) last.copy((this.#gathering = Buffer.allocUnsafeSlow(GATHERED)))
    piece.copy(this.#gathering!, last.length)
    this.#gathered = this.#gathering!.subarray(0, last.length + piece.length)
    this.#received[this.#received.length - 1] = this.#gathered
  }

  /** Called when the reader has consumed the received data. */
  #pay(): void {
    if (this.#owed > 0) this.#line.read(this, this.#owed)
    this.#owed = 0
  }

  /** Whether the received body matches the declared length. */
  get isAsLong(): boolean {
    const length = this.headers['content-length']
    return length === undefined || Number(length) === this.#all
  }

  /** The body has ended. */
  received(): void {
    this.whole = true
    if (this.#reader !== undefined) this.#give()
    else if (this.#source !== undefined) this.#feed()
    if (this.#responseComplete) this.#line.over(this)
  }

  protected read(limit: number): BodyRead | undefined {
    if (this.#empty) return undefined
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>()
    this.#reader = { limit, resolve, reject }
    this.#pay()
    if (this.#size > limit) this.#fail(tooLarge(limit))
    else if (this.whole) this.#give()
    else if (this.#over) this.#fail(cut())
    return { promise, fail: (error) => this.#fail(error) }
  }

  #give(): void {
    const pieces = this.#received
    const body = pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces, this.#size)
    this.#received = []
    this.#reader!.resolve(body)
    this.#reader = undefined
  }

  #fail(error: StatusError): void {
    this.#reader?.reject(error)
    this.#reader = undefined
    this.#dropped = true
    this.#received = []
    this.#pay()
  }

  incoming(): Readable | undefined {
    if (this.#empty) return undefined
    return (this.#source ??= new Readable({ read: () => this.#feed() }).on('error', () => undefined))
  }

  #feed(): void {
    const source = this.#source!
    while (this.#received.length > 0) {
      const piece = this.#received.shift()!
      this.#pay()
      if (!source.push(piece)) return
    }
    if (this.whole && !source.readableEnded) source.push(null)
    else if (this.#over) source.destroy(cut())
  }

  // Closing the stream.

  /** Closes the stream in both directions. */
  closed(): void {
    if (this.#over) return
    this.#over = true
    this.#line.outbox.drop(this)
    this.#pieces = []
    this.waiting = 0
    this.#wake()
    this.leave()
    this.#pay()
    if (this.whole) return
    this.#fail(cut())
    this.#source?.destroy(cut())
  }

  destroy(): void {
    this.#line.reset(this, CODE.internal)
  }
}

const cut = (): StatusError => errors.badRequest('unexpected EOF')

/** Returns a flat list of alternating names and values. */
function listOf(headers: Readonly<Record<string, string>>): string[] {
  const list = headers['date'] === undefined ? ['date', dateNow()] : []
  for (const name of Object.keys(headers)) {
    const value = headers[name]!
    list.push(name, BROKEN.test(value) ? value.replaceAll(ALL_BROKEN, ' ') : value)
  }
  return list
}

let second = 0
let date = ''

function dateNow(): string {
  const now = Math.floor(Date.now() / 1000)
  if (now !== second) {
    second = now
    date = new Date(now * 1000).toUTCString()
  }
  return date
}

class Http2ResponseStream implements ResponseStream {
  readonly #exchange: Http2Exchange

  constructor(exchange: Http2Exchange) {
    this.#exchange = exchange
  }

  write(piece: Buffer | string, done?: () => void): void {
    this.#exchange.write(typeof piece === 'string' ? Buffer.from(piece) : piece, done)
  }

  get buffered(): number {
    return this.#exchange.waiting
  }

  drained(): Promise<void> {
    return this.#exchange.drained()
  }

  end(): void {
    this.#exchange.end()
  }

  abort(): void {
    this.#exchange.destroy()
  }
}
