/**
 * HTTP/2 (RFC 9113): one connection with a stream per exchange. Frames are read and written here because Node's HTTP/2
 * streams use more CPU than most responses do: a request costs about 40% as much. Responses that are ready in the same
 * event-loop tick go to TLS in one write.
 */
import type { TLSSocket } from 'node:tls'
import { QUIET_MS, type Connection, type ConnectionContext } from './connection.ts'
import { CODE, ConnectionError } from './http2/error.ts'
import { Http2Exchange, type StreamConnection } from './http2/exchange.ts'
import { FLAG, FRAME, HEADER, MAX_WINDOW, SETTING, TYPE, WINDOW, readNumber, writeNumber } from './http2/frame.ts'
import { parseRequestHeaders } from './http2/request-headers.ts'
import { HpackDecoder } from './http2/hpack.ts'
import { SendQueue } from './http2/send-queue.ts'
import { exceedsTickBudget, resumeLater } from './throttle.ts'
import { peerOf, type Peer } from './request.ts'
import { registerForSweep, monotonic } from './timeout-sweeper.ts'

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
/** Bytes of a body that a client may send before the handler reads them. */
const STREAM_WINDOW = 256 * 1024
/** The same limit for all bodies of a connection together. */
const SESSION_WINDOW = 1024 * 1024
/** Bytes of responses that one connection may have waiting; beyond it, new streams are refused. */
const MEMORY = 64 << 20

const NOTHING = Buffer.alloc(0)

/** A header block that spans several frames. */
interface Head {
  readonly stream: number
  readonly flags: number
  readonly pieces: Buffer[]
  size: number
}

export class Http2Connection implements Connection, StreamConnection {
  readonly outbox: SendQueue
  readonly #socket: TLSSocket
  readonly #around: ConnectionContext
  readonly #peer: Peer
  readonly #reader: HpackDecoder
  readonly #exchanges = new Map<number, Http2Exchange>()
  readonly #born = monotonic()
  #idleSince = this.#born
  #leaving = false
  /** Whether reading has stopped. */
  #over = false
  #greeted = false
  #rest: Buffer = NOTHING
  #head: Head | undefined
  /** The highest stream ID that the client has used. */
  #highest = 0
  /** The highest one that is served. Later streams crossed a GOAWAY; their frames are ignored, and the client retries. */
  #last = 0
  /** The client's initial window: bytes that it accepts of each new response. */
  #window = WINDOW
  /** The connection's remaining receive window, and the consumed bytes that no WINDOW_UPDATE has announced yet. */
  #open = SESSION_WINDOW
  #read = 0
  /** The remaining budget of stream resets, and the time at which it was computed. */
  #resets: number
  #resetsAt = this.#born

  constructor(socket: TLSSocket, around: ConnectionContext) {
    this.#socket = socket
    this.#around = around
    this.#peer = peerOf(socket, around.authorities)
    this.#reader = new HpackDecoder(around.limits)
    this.#resets = around.limits.resetBurst
    this.outbox = new SendQueue(socket, () => this.destroy())
    const stop = registerForSweep(this)
    socket.on('data', (bytes: Buffer) => this.#receive(bytes))
    socket.on('close', () => {
      stop()
      this.#over = true
      for (const exchange of this.#exchanges.values()) exchange.closed()
      this.#exchanges.clear()
      around.closed(this)
    })
    const { streams, headerBytes } = around.limits
    this.outbox.frame(
      TYPE.settings,
      0,
      0,
      settings([SETTING.streams, streams], [SETTING.window, STREAM_WINDOW], [SETTING.heads, headerBytes]),
    )
    this.outbox.number(TYPE.window, 0, SESSION_WINDOW - WINDOW)
  }

  // Closing the connection.

  leave(): void {
    if (this.#leaving) return
    this.#leaving = true
    this.#goAway(CODE.none)
    if (this.#exchanges.size === 0) this.#end()
  }

  drain(now: number): boolean {
    // Go's client does not always retry when its new connection is closed before the first request.
    if (this.#last === 0 && now - this.#born < QUIET_MS) return false
    this.leave()
    return this.#exchanges.values().every(({ isLongRunning }) => isLongRunning)
  }

  close(): void {
    this.leave()
    for (const exchange of this.#exchanges.values()) if (exchange.isLongRunning) exchange.leave()
  }

  destroy(): void {
    this.#over = true
    this.#socket.destroy()
  }

  sweep(now: number): void {
    for (const exchange of this.#exchanges.values()) exchange.sweep(now)
    const { idle, age } = this.#around.limits
    if (this.#exchanges.size === 0) {
      const quiet = now - this.#idleSince
      if (quiet > 2 * idle) this.destroy()
      else if (quiet > idle) this.leave()
    }
    if (now - this.#born > age) this.leave()
  }

  #goAway(code: number): void {
    const payload = Buffer.allocUnsafe(8)
    writeNumber(payload, writeNumber(payload, 0, this.#last), code)
    this.outbox.frame(TYPE.goaway, 0, 0, payload)
  }

  /** Everything has been sent. Keep reading, or a reset would discard data that the client has not read yet. */
  #end(): void {
    this.outbox.flush()
    this.#socket.end()
  }

  #fail(error: ConnectionError): void {
    this.#over = true
    this.#goAway(error.code)
    this.outbox.flush()
    this.#socket.end(() => this.#socket.destroy())
  }

  // The interface for exchanges.

  read(exchange: Http2Exchange, size: number): void {
    this.#goOn(size)
    if (exchange.whole || this.#exchanges.get(exchange.id) !== exchange) return
    exchange.taken += size
    if (exchange.taken < STREAM_WINDOW / 2) return
    this.outbox.number(TYPE.window, exchange.id, exchange.taken)
    exchange.sendWindow += exchange.taken
    exchange.taken = 0
  }

  /** Returns consumed body bytes to the connection's flow-control window. */
  #goOn(size: number): void {
    this.#read += size
    if (this.#read < SESSION_WINDOW / 2) return
    this.outbox.number(TYPE.window, 0, this.#read)
    this.#open += this.#read
    this.#read = 0
  }

  reset(exchange: Http2Exchange, code: number): void {
    if (this.#exchanges.get(exchange.id) !== exchange) return
    this.outbox.number(TYPE.reset, exchange.id, code)
    this.over(exchange)
  }

  over(exchange: Http2Exchange): void {
    if (!this.#exchanges.delete(exchange.id)) return
    this.#idleSince = monotonic()
    exchange.closed()
    if (this.#leaving && this.#exchanges.size === 0) this.#end()
  }

  // Frames from the client.

  #receive(bytes: Buffer): void {
    if (this.#over) return
    try {
      const cut = this.#rest
      if (cut.length === 0) return this.#frames(bytes)
      // Copy only the received bytes that complete the partial frame.
      const missing = cut.length < HEADER ? bytes.length : HEADER + (readNumber(cut, 0) >>> 8) - cut.length
      this.#frames(Buffer.concat([cut, bytes.subarray(0, missing)]))
      if (missing < bytes.length) this.#frames(bytes.subarray(missing))
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error
      this.#fail(error)
    }
  }

  #frames(all: Buffer): void {
    let at = this.#greeted ? 0 : this.#greeting(all)
    while (all.length - at >= HEADER && !this.#over) {
      const size = readNumber(all, at) >>> 8
      if (size > FRAME) throw new ConnectionError(CODE.frameSize, 'a frame is too large')
      const end = at + HEADER + size
      if (end > all.length) break
      this.#frame(all[at + 3]!, all[at + 4]!, readNumber(all, at + 5) & MAX_WINDOW, all.subarray(at + HEADER, end))
      at = end
    }
    this.#rest = at === all.length ? NOTHING : all.subarray(at)
  }

  #greeting(bytes: Buffer): number {
    const size = Math.min(bytes.length, PREFACE.length)
    if (bytes.compare(PREFACE, 0, size, 0, size) !== 0)
      throw new ConnectionError(CODE.protocol, 'invalid connection preface')
    if (size < PREFACE.length) return 0
    this.#greeted = true
    return size
  }

  #frame(type: number, flags: number, stream: number, payload: Buffer): void {
    if (this.#head !== undefined && (type !== TYPE.continuation || stream !== this.#head.stream))
      throw new ConnectionError(CODE.protocol, 'header block interrupted by another frame')
    switch (type) {
      case TYPE.data:
        return this.#data(flags, stream, payload)
      case TYPE.headers:
        return this.#headers(flags, stream, payload)
      case TYPE.continuation:
        return this.#continuation(flags, payload)
      case TYPE.reset:
        return this.#reset(stream, payload)
      case TYPE.settings:
        return this.#settings(flags, stream, payload)
      case TYPE.ping:
        sized(payload.length === 8)
        if (stream !== 0) throw new ConnectionError(CODE.protocol, 'PING frame with a stream ID')
        if ((flags & FLAG.ack) === 0) this.outbox.frame(TYPE.ping, FLAG.ack, 0, payload)
        return
      case TYPE.window:
        return this.#widen(stream, payload)
      case TYPE.priority:
        sized(payload.length === 5)
        if (stream === 0) throw new ConnectionError(CODE.protocol, 'PRIORITY frame without a stream ID')
        return
      case TYPE.promise:
        throw new ConnectionError(CODE.protocol, 'PUSH_PROMISE frame from a client')
      case TYPE.goaway:
        if (stream !== 0) throw new ConnectionError(CODE.protocol, 'GOAWAY frame with a stream ID')
        return this.leave()
    }
  }

  #data(flags: number, id: number, payload: Buffer): void {
    if (id === 0 || id > this.#highest) throw new ConnectionError(CODE.protocol, 'DATA frame on an idle stream')
    this.#open -= payload.length
    if (this.#open < 0) throw new ConnectionError(CODE.flowControl, 'DATA exceeds the flow-control window')
    const exchange = this.#exchanges.get(id)
    const body = unpadded(flags, payload)
    if (exchange === undefined) return this.#goOn(payload.length)
    if (exchange.whole || exchange.sendWindow < payload.length) {
      this.#goOn(payload.length)
      return this.#wrong(exchange, exchange.whole ? CODE.closed : CODE.flowControl)
    }
    exchange.sendWindow -= payload.length
    if (payload.length > body.length) this.read(exchange, payload.length - body.length)
    if (body.length > 0) exchange.receive(body)
    if ((flags & FLAG.endStream) !== 0) this.#received(exchange)
    if (!exceedsTickBudget(payload.length)) return
    this.#socket.pause()
    resumeLater(this.#socket)
  }

  #received(exchange: Http2Exchange): void {
    if (exchange.isAsLong) exchange.received()
    else this.#wrong(exchange, CODE.protocol)
  }

  #headers(flags: number, stream: number, payload: Buffer): void {
    if (stream % 2 === 0) throw new ConnectionError(CODE.protocol, 'invalid client stream ID')
    let block = unpadded(flags, payload)
    if ((flags & FLAG.priority) !== 0) {
      sized(block.length >= 5)
      block = block.subarray(5)
    }
    if ((flags & FLAG.endHeaders) !== 0) return this.#request(stream, flags, block)
    this.#head = { stream, flags, pieces: [Buffer.from(block)], size: block.length }
  }

  #continuation(flags: number, payload: Buffer): void {
    const head = this.#head
    if (head === undefined) throw new ConnectionError(CODE.protocol, 'unexpected CONTINUATION frame')
    head.pieces.push(Buffer.from(payload))
    head.size += payload.length
    // A compressed block is shorter than its decoded form, and each frame holds part of it.
    if (head.size > this.#around.limits.headerBytes * 2 || head.pieces.length > MAX_PIECES)
      throw new ConnectionError(CODE.calm, 'header block is too large')
    if ((flags & FLAG.endHeaders) === 0) return
    this.#head = undefined
    this.#request(head.stream, head.flags, Buffer.concat(head.pieces))
  }

  #request(id: number, flags: number, block: Buffer): void {
    // Decode the headers of unserved streams too, because later blocks depend on the HPACK state.
    const list = this.#reader.read(block)
    const whole = (flags & FLAG.endStream) !== 0
    const known = this.#exchanges.get(id)
    if (known !== undefined) {
      // Trailers are ignored.
      if (known.whole || !whole) this.#wrong(known, known.whole ? CODE.closed : CODE.protocol)
      else this.#received(known)
      return
    }
    // Ignore a stream that the server closed before the client learned of it.
    if (id <= this.#highest) return
    this.#highest = id
    if (this.#leaving) return
    this.#last = id
    const { limits } = this.#around
    if (this.#exchanges.size >= limits.streams || this.#isFull()) return this.#rejectStream(id, CODE.refused)
    const head = list && parseRequestHeaders(list)
    if (list !== undefined && head === undefined) return this.#rejectStream(id, CODE.protocol)
    const request = head ?? { method: 'GET', target: '/', headers: {} }
    const exchange = new Http2Exchange(this, id, request, whole, this.#window, this.#peer, limits)
    exchange.sendWindow = STREAM_WINDOW
    this.#exchanges.set(id, exchange)
    if (head === undefined) exchange.respond(431, {}, '')
    else this.#around.run(exchange)
  }

  #isFull(): boolean {
    if (this.#exchanges.size < 16) return false
    let waiting = 0
    for (const exchange of this.#exchanges.values()) waiting += exchange.waiting
    return waiting > MEMORY
  }

  #rejectStream(stream: number, code: number): void {
    this.#spend()
    this.outbox.number(TYPE.reset, stream, code)
  }

  /** Resets a stream on which the client violated the protocol. */
  #wrong(exchange: Http2Exchange, code: number): void {
    this.#spend()
    this.reset(exchange, code)
  }

  /** Charges the reset budget, because a stream that ends early costs the server work without a result. */
  #spend(): void {
    const { resetBurst, resetRate } = this.#around.limits
    const now = monotonic()
    this.#resets = Math.min(resetBurst, this.#resets + ((now - this.#resetsAt) / 1000) * resetRate) - 1
    this.#resetsAt = now
    if (this.#resets < 0) throw new ConnectionError(CODE.calm, 'too many stream resets')
  }

  #reset(stream: number, payload: Buffer): void {
    sized(payload.length === 4)
    if (stream === 0 || stream > this.#highest)
      throw new ConnectionError(CODE.protocol, 'RST_STREAM frame on an idle stream')
    const exchange = this.#exchanges.get(stream)
    if (exchange === undefined) return
    this.over(exchange)
    this.#spend()
  }

  #widen(stream: number, payload: Buffer): void {
    sized(payload.length === 4)
    const by = readNumber(payload, 0) & MAX_WINDOW
    if (stream === 0) {
      if (by === 0) throw new ConnectionError(CODE.protocol, 'WINDOW_UPDATE with a zero increment')
      if (this.outbox.window + by > MAX_WINDOW)
        throw new ConnectionError(CODE.flowControl, 'flow-control window is too large')
      return this.outbox.widen(by)
    }
    if (stream > this.#highest) throw new ConnectionError(CODE.protocol, 'WINDOW_UPDATE frame on an idle stream')
    const exchange = this.#exchanges.get(stream)
    if (exchange === undefined) return
    if (by === 0) return this.#wrong(exchange, CODE.protocol)
    if (exchange.window + by > MAX_WINDOW) return this.#wrong(exchange, CODE.flowControl)
    exchange.window += by
    if (exchange.waiting > 0) this.outbox.send(exchange)
  }

  #settings(flags: number, stream: number, payload: Buffer): void {
    if (stream !== 0) throw new ConnectionError(CODE.protocol, 'SETTINGS frame with a stream ID')
    if ((flags & FLAG.ack) !== 0) return sized(payload.length === 0)
    sized(payload.length % 6 === 0)
    // Clients send this once, and each time it visits all streams.
    this.#spend()
    let window = this.#window
    for (let at = 0; at < payload.length; at += 6) {
      const id = payload.readUInt16BE(at)
      const value = readNumber(payload, at + 2)
      checkSetting(id, value)
      if (id === SETTING.table) this.outbox.tableless = true
      else if (id === SETTING.frame) this.outbox.maxFrameBytes = value
      else if (id === SETTING.window) window = value
    }
    const by = window - this.#window
    this.#window = window
    for (const exchange of by === 0 ? [] : this.#exchanges.values()) {
      exchange.window += by
      if (exchange.waiting > 0) this.outbox.send(exchange)
    }
    this.outbox.frame(TYPE.settings, FLAG.ack, 0, NOTHING)
  }
}

/** @throws ConnectionError */
function checkSetting(id: number, value: number): void {
  if (id === SETTING.push && value > 1) throw new ConnectionError(CODE.protocol, 'boolean setting is neither 0 nor 1')
  if (id === SETTING.frame && (value < FRAME || value > 0xffffff))
    throw new ConnectionError(CODE.protocol, 'invalid SETTINGS_MAX_FRAME_SIZE')
  if (id === SETTING.window && value > MAX_WINDOW)
    throw new ConnectionError(CODE.flowControl, 'flow-control window is too large')
}

/** Maximum frames per header block. */
const MAX_PIECES = 64

/** @throws ConnectionError */
function sized(right: boolean): void {
  if (!right) throw new ConnectionError(CODE.frameSize, 'invalid frame size')
}

/** The payload of a frame without its padding. */
function unpadded(flags: number, payload: Buffer): Buffer {
  if ((flags & FLAG.padded) === 0) return payload
  const padding = payload[0] ?? 0
  if (padding >= payload.length) throw new ConnectionError(CODE.protocol, 'padding exceeds the frame payload')
  return payload.subarray(1, payload.length - padding)
}

function settings(...all: readonly (readonly [id: number, value: number])[]): Buffer {
  const payload = Buffer.allocUnsafe(6 * all.length)
  for (const [i, [id, value]] of all.entries()) {
    payload.writeUInt16BE(id, 6 * i)
    writeNumber(payload, 6 * i + 2, value)
  }
  return payload
}
