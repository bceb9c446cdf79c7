/**
 * Streams a watch as one JSON document per line. All watchers of an event share its line. The queue of a slow client
 * holds references to entries, and their total size is bounded.
 */
import { apiVersionOf } from '../../machinery/object.ts'
import { errors } from '../../machinery/status.ts'
import { memoryPressure } from '../../store/pressure.ts'
import { offeredProtocols } from '../authn/websocket-token.ts'
import type { Api, ApiWatchEvent, Call, Seat, Target, WatchCall } from '../contract.ts'
import { objectOf } from '../contract.ts'
import type { ResponseStream } from '../exchange.ts'
import { eventLine, plainLine } from './bytes.ts'
import { PROTOBUF, type Negotiated } from './negotiation.ts'
import { protobufFrame } from './protobuf.ts'
import type { WatchCount } from '../metrics/watches.ts'
import type { Reply } from './reply.ts'
import { statusOf } from './reply.ts'
import { after } from './timers.ts'
import { metadataOf, table } from './transform.ts'
import type { IncludeObject } from './transform.ts'
import { lines, WebSocketStream } from './websocket/websocket.ts'
import { handshake, wantsWebSocket } from './websocket/handshake.ts'
import { limitResponse } from '../response-size.ts'

export interface WatchRequest {
  readonly api: Api
  readonly call: Call
  readonly target: Target
  readonly options: WatchCall
  readonly negotiated: Negotiated
  readonly include: IncludeObject
  /** Bytes that may be queued beyond the initial state. */
  readonly limit: number
  readonly seat: Seat | undefined
  /** The metrics for sent events. */
  readonly count?: WatchCount
  now(): number
  random(): number
}

/** Bytes that may be buffered for the socket before events are queued. */
const AHEAD = 256 * 1024
/** Lines are batched into writes of about this many bytes. */
const CHUNK = 64 * 1024
/** The memory of a queued event without its entry. The initial state has one for each object. */
const QUEUED_EVENT_BYTES = 56
const MIN_SECONDS = 1800

/**
 * Serves a watch until the client, the deadline or the server ends it.
 * @throws StatusError before the headers are sent
 */
export async function serveWatch(request: WatchRequest, reply: Reply): Promise<void> {
  const feed = new Feed(request, reply)
  const { signal } = reply.exchange
  const stop = request.api.watch(
    request.call,
    request.target,
    request.options,
    (event) => feed.push(event),
    (error) => feed.finish(error),
  )
  const seconds = request.options.timeoutSeconds ?? MIN_SECONDS * (1 + request.random())
  const cancel = after(seconds * 1000, () => feed.finish())
  const gone = () => feed.cut()
  signal.addEventListener('abort', gone, { once: true })
  try {
    if (signal.aborted) return
    feed.live()
    await feed.run(streamOf(request, reply))
  } finally {
    signal.removeEventListener('abort', gone)
    cancel()
    stop()
    feed.untrack()
  }
}

/** Opens the response stream. Browsers get the events as WebSocket messages, which are always JSON. */
function streamOf({ negotiated }: WatchRequest, reply: Reply): ResponseStream {
  if (negotiated.encoding === 'protobuf') return reply.stream(200, `${PROTOBUF};stream=watch`)
  if (!wantsWebSocket(reply.exchange)) return reply.stream(200, 'application/json')
  // Accept whichever subprotocol is offered: browsers fail the handshake if the server selects none.
  const [protocol, ...more] = offeredProtocols(reply.exchange.headers)
  if (more.length > 0) throw errors.badRequest('offer at most one WebSocket subprotocol for a watch')
  const agreed = protocol === undefined ? {} : { 'Sec-WebSocket-Protocol': protocol }
  const head = handshake(reply.exchange, { ...reply.headers, ...agreed })
  return new WebSocketStream(reply.takeOver(101), head, lines)
}

class Feed {
  readonly #request: WatchRequest
  readonly #started = performance.now()
  #queue: ApiWatchEvent[] = []
  /** Bytes of the queued entries. */
  #waiting = 0
  #allowed = Infinity
  #state: 'open' | 'finishing' | 'cut' | 'slow' = 'open'
  #wake: (() => void) | undefined
  #giveUp: (() => void) | undefined
  #initial = true
  #headless = false
  /** The error with which the server ends the watch. */
  #error: unknown

  readonly #reply: Reply
  /** Set while the client is behind. */
  #untrack: (() => void) | undefined

  constructor(request: WatchRequest, reply: Reply) {
    this.#request = request
    this.#reply = reply
  }

  /** The client has caught up, or the watch has ended. */
  untrack(): void {
    this.#untrack?.()
    this.#untrack = undefined
  }

  push(event: ApiWatchEvent): void {
    if (this.#state !== 'open') return
    this.#queue.push(event)
    if (event.type !== 'BOOKMARK') this.#waiting += event.entry.bytes.length
    if (event.type === 'ADDED' && event.isLateInitial === true) {
      this.#initial = true
      this.#allowed += event.entry.bytes.length
    }
    // Apply the limit only while blocked on the client. A burst that was not written yet does not make a client slow.
    if (this.#giveUp !== undefined && this.#waiting > this.#allowed) {
      this.#state = 'slow'
      this.#giveUp()
    }
    this.#signal()
  }

  /** Ends the watch after the queued events, with an ERROR event if `error` is set. */
  finish(error?: unknown): void {
    if (this.#state === 'open') {
      this.#state = 'finishing'
      this.#error = error
    }
    this.#signal()
  }

  /** Called when the client has disconnected. */
  cut(): void {
    this.#state = 'cut'
    this.#giveUp?.()
    this.#signal()
  }

  /** Called when the client has disconnected or cannot keep up. It then resumes from its last resourceVersion. */
  #isCut(): boolean {
    return this.#state === 'cut' || this.#state === 'slow'
  }

  /** Marks the initial state as queued. The buffer limit applies from here on. */
  live(): void {
    this.#allowed = this.#waiting + this.#request.limit
  }

  #signal(): void {
    this.#wake?.()
    this.#wake = undefined
  }

  async run(stream: ResponseStream): Promise<void> {
    for (;;) {
      if (this.#isCut()) return stream.abort()
      if (this.#queue.length > 0) {
        // One event may wake thousands of watchers.
        const pause = this.#request.seat?.yieldIfDue()
        if (pause !== undefined) {
          await pause
          if (this.#isCut()) return stream.abort()
        }
        if (!this.#flush(stream)) return stream.end()
        if (stream.buffered > AHEAD) await this.#drained(stream)
        continue
      }
      this.#initial = false
      this.untrack()
      if (this.#state === 'finishing') {
        if (this.#error !== undefined) stream.write(this.#encodeEvent('ERROR', statusOf(this.#error)))
        return stream.end()
      }
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
  }

  /** Waits until the client has read the buffered bytes or the watch is aborted. */
  async #drained(stream: ResponseStream): Promise<void> {
    this.#untrack ??= this.#reply.trackBacklog(
      stream,
      () => stream.buffered + this.#queue.length * QUEUED_EVENT_BYTES,
      () => this.cut(),
    )
    await new Promise<void>((resolve) => {
      this.#giveUp = resolve
      void stream.drained().then(resolve, resolve)
    })
    this.#giveUp = undefined
  }

  /** Writes queued events until the socket buffer limit is reached. Returns false if the stream must end. */
  #flush(stream: ResponseStream): boolean {
    const queue = this.#queue
    let taken = 0
    let lines: Buffer[] = []
    let size = 0
    let bytes = 0
    let ok = true
    const write = () => {
      if (lines.length > 0) stream.write(lines.length === 1 ? lines[0]! : Buffer.concat(lines, size))
      lines = []
      size = 0
    }
    while (taken < queue.length) {
      const event = queue[taken++]!
      if (event.type !== 'BOOKMARK') this.#waiting -= event.entry.bytes.length
      let line: Buffer
      try {
        line = this.#line(event)
      } catch (error) {
        line = this.#encodeEvent('ERROR', statusOf(error))
        ok = false
      }
      lines.push(line)
      size += line.length
      bytes += line.length
      if (event.type === 'BOOKMARK' && event.initialEventsEnd) this.#listed()
      if (!ok) break
      if (size >= CHUNK) {
        write()
        if (stream.buffered > AHEAD) break
      }
    }
    write()
    memoryPressure.allocated(bytes)
    if (taken > 0) this.#request.count?.sent(taken, bytes)
    this.#queue = taken === queue.length ? [] : queue.slice(taken)
    if (!this.#initial || this.#queue.length > 0) return ok
    // Once the initial state has been sent, only changes count.
    this.#allowed = this.#request.limit
    return ok
  }

  /** Records the time it took to send the requested initial state. */
  #listed(): void {
    this.#request.count?.listed((performance.now() - this.#started) / 1000)
  }

  #line(event: ApiWatchEvent): Buffer {
    const { negotiated, target } = this.#request
    if (event.type === 'BOOKMARK') return this.#bookmark(event.resourceVersion, event.initialEventsEnd)
    if (negotiated.as === undefined && negotiated.encoding === 'json') {
      return this.#initial ? plainLine(event.type, event.entry.bytes) : eventLine(event.type, event.entry)
    }
    const object = objectOf(event.entry)
    if (negotiated.as === undefined) return this.#encodeEvent(event.type, object)
    if (negotiated.as !== 'Table')
      return this.#encodeEvent(event.type, metadataOf(target.resource, object, negotiated.version))
    const metadata = { resourceVersion: object.metadata.resourceVersion ?? '' }
    const options = this.#tableOptions()
    this.#headless = true
    return plainLine(
      event.type,
      JSON.stringify(limitResponse(table(target.resource, object, metadata, options), 'json')),
    )
  }

  #tableOptions() {
    const { negotiated, include, now } = this.#request
    return { version: negotiated.version, include, now: now(), headless: this.#headless }
  }

  #bookmark(resourceVersion: string, initialEventsEnd: boolean): Buffer {
    const { negotiated, target } = this.#request
    const { info } = target.resource
    const metadata = {
      resourceVersion,
      ...(initialEventsEnd ? { annotations: { 'k8s.io/initial-events-end': 'true' } } : {}),
    }
    const bare = { kind: info.kind, apiVersion: apiVersionOf(info), metadata }
    if (negotiated.as === undefined) return this.#encodeEvent('BOOKMARK', bare)
    const meta = { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${negotiated.version}`, metadata }
    if (negotiated.as !== 'Table') return this.#encodeEvent('BOOKMARK', meta)
    const one = table(target.resource, bare, { resourceVersion }, this.#tableOptions())
    this.#headless = true
    return plainLine('BOOKMARK', JSON.stringify(one))
  }

  #encodeEvent(type: string, object: object): Buffer {
    return this.#request.negotiated.encoding === 'protobuf'
      ? protobufFrame(type, object)
      : plainLine(type, JSON.stringify(object))
  }
}
