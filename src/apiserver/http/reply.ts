/** Writes responses: headers, compression, chunking of large bodies, and a Status for every failure. */
import { randomUUID } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { createGzip, gzip } from 'node:zlib'
import { promisify } from 'node:util'
import type { Attribution } from '../authn/engine.ts'
import type { Emptied } from '../../machinery/codec/normalize.ts'
import { writeYaml } from '../../machinery/codec/yaml/write.ts'
import { StatusError, errors, orderStatus } from '../../machinery/status.ts'
import type { Status } from '../../machinery/status.ts'
import { memoryPressure } from '../../store/pressure.ts'
import type { Seat } from '../contract.ts'
import type { AuditRecord } from '../audit/record.ts'
import type { FlowSeries } from '../metrics/flow.ts'
import type { RouteMetrics } from '../metrics/requests.ts'
import type { ResponseStream, Exchange } from '../exchange.ts'
import type { ActivityMeter } from './activity.ts'
import { PROTOBUF, acceptsGzip, negotiateError } from './negotiation.ts'
import type { Encoding } from './negotiation.ts'
import { CHUNK, Chunks, cut, type Chunk } from './chunks.ts'
import { largeBodies } from './large-bodies.ts'
import { renderedObject } from './large-objects.ts'
import { protobufOf } from './protobuf.ts'
import { slowClients } from './slow-clients.ts'
import { warningHeader } from './warnings.ts'
import { limitResponse, ResponseSizeError, MAX_RESPONSE_BYTES } from '../response-size.ts'
import { addWarning } from '../add-warning.ts'

const NEWLINE = Buffer.from('\n')
const gzipAsync = promisify(gzip)
const MEDIA: Readonly<Record<Encoding, string>> = {
  json: 'application/json',
  yaml: 'application/yaml',
  protobuf: PROTOBUF,
}

/** Size in bytes from which a response is sent in pieces and may be compressed. */
const LARGE = 128 * 1024
/** Number of pieces after which a response may yield to other tenants. */
const BETWEEN = 4
/** A compressed response pauses while more than this many bytes are buffered for the client. */
const AHEAD = CHUNK
/** Estimated memory of a list while it is sent: its current item and, for protobuf, its first items. */
const LIST_BYTES = 2 << 20

/** A response in flight, with the per-request state that auditing, metrics and fair sharing need. */
export class Reply {
  /** Set for the request of a client. */
  activity: ActivityMeter | undefined
  /** Whether the request counts as activity. */
  isActive = false
  readonly exchange: Exchange
  readonly headers: Record<string, string>
  readonly warnings: string[] = []
  /** Whether the request's body was large: see Call. */
  large = false
  /** Whether the request's object has many members: see Call. */
  many = false
  /** The fields that were empty in the request's body: see Call. */
  emptied: readonly Emptied[] | undefined
  /** The request's seat. Undefined without fair sharing. */
  seat: Seat | undefined
  /** The cluster that is charged for the memory of the request; absent if none is. */
  cluster: string | undefined
  #releaseBody: (() => void) | undefined
  /** Undefined unless the caller is the engine. */
  attribution: Attribution | undefined
  /** Undefined if the audit policy does not record the request. */
  audit: AuditRecord | undefined
  /** The metrics of the request's route. Set when the request is dispatched. */
  route: RouteMetrics | undefined
  /** The metrics of the flow that admitted the request. Set until the request ends. */
  flow: FlowSeries | undefined
  seats = 1
  /** Bytes of the request's body, when it was read. */
  received: number | undefined
  /** Bytes of the response body. */
  sent = 0
  /** Milliseconds that the request waited for a seat. */
  waited = 0
  /** Milliseconds that the request waited for webhooks. */
  externalMs = 0
  /** Whether to emit a ResponseStarted audit event, as long-running requests do. */
  announces = false
  readonly #compresses: boolean
  /** The response's status code, or 0 before the response starts. */
  code = 0

  constructor(exchange: Exchange, compresses = true) {
    this.exchange = exchange
    this.#compresses = compresses
    const requested = exchange.headers['audit-id']
    this.headers = {
      'audit-id': requested !== undefined && /^[\w.-]{1,64}$/.test(requested) ? requested : randomUUID(),
      'cache-control': 'no-cache, private',
    }
  }

  /** Audit annotations from authentication, buffered until the audit policy has been evaluated. */
  #noted: [key: string, value: string][] | undefined

  annotate(key: string, value: string): void {
    ;(this.#noted ??= []).push([key, value])
  }

  warn(text: string): void {
    addWarning(this.warnings, text)
  }

  /** Attaches the request's audit record, if the policy selected one. */
  audited(record: AuditRecord | undefined): void {
    this.audit = record
    for (const [key, value] of this.#noted ?? []) record?.annotate(key, value)
  }

  /** Waits until a large body may be worked on: see large-bodies.ts. @throws StatusError 429 */
  async holdBody(bytes: number): Promise<void> {
    if (this.cluster !== undefined) this.#releaseBody = await largeBodies.admit(this.cluster, bytes)
  }

  /** The body is no longer needed. Calling this again does nothing. */
  releaseBody(): void {
    this.#releaseBody?.()
    this.#releaseBody = undefined
  }

  get started(): boolean {
    return this.code !== 0
  }

  #head(code: number, type: string, extra?: Record<string, string>): Record<string, string> {
    this.code = code
    this.releaseBody()
    this.#recordStart(code)
    const warning = warningHeader(this.warnings)
    return {
      ...this.headers,
      // A client's cache puts the headers of a 304 over those it keeps: it must not lose the document's type.
      ...(code !== 304 && { 'content-type': type }),
      ...(warning === undefined ? {} : { warning }),
      ...extra,
    }
  }

  /** Records the start of the response in the audit log. */
  #recordStart(code: number): void {
    if (this.audit === undefined) return
    this.audit.code(code)
    if (this.announces) this.audit.stage('ResponseStarted')
  }

  /** Sends a whole body as it is. HEAD gets none. */
  raw(code: number, type: string, body: Buffer | string, extra?: Record<string, string>): void {
    if (this.started) return
    const head = this.#head(code, type, extra)
    this.sent += body.length
    this.exchange.respond(code, head, this.exchange.method === 'HEAD' ? '' : body)
  }

  /** Plain text with the headers of Go's `http.Error`. */
  text(code: number, body: string): void {
    this.raw(code, 'text/plain; charset=utf-8', body, { 'x-content-type-options': 'nosniff' })
  }

  /** Sends a response without a body. */
  bare(code: number, extra: Record<string, string> = {}): void {
    if (this.started) return
    this.code = code
    this.#recordStart(code)
    this.exchange.respond(code, { ...this.headers, ...extra }, '')
  }

  /** `404 page not found`: no such path. */
  noSuchPath(): void {
    this.text(404, '404 page not found\n')
  }

  /** Sends bytes, compressed if worthwhile. A large body is sent in pieces and yields to other tenants in between. */
  async bytes(code: number, body: Buffer, extra?: Record<string, string>, encoding: Encoding = 'json'): Promise<void> {
    if (this.started) return
    if (encoding === 'json') this.audit?.responseBytes(body)
    if (body.length < LARGE || !this.#packs()) return this.#send(code, body, extra, encoding)
    const pack = (): Promise<Buffer> => gzipAsync(body, { level: 1 })
    const packed = await (this.seat === undefined ? pack() : this.seat.pack(pack))
    return this.#send(code, packed, { ...extra, 'content-encoding': 'gzip', vary: varied(extra) }, encoding)
  }

  #send(
    code: number,
    body: Buffer,
    extra: Record<string, string> | undefined,
    encoding: Encoding,
  ): Promise<void> | void {
    memoryPressure.allocated(body.length)
    if (this.started) return
    if (body.length < LARGE || this.exchange.method === 'HEAD') return this.raw(code, MEDIA[encoding], body, extra)
    const stream = this.stream(code, MEDIA[encoding], { ...extra, 'content-length': String(body.length) })
    const sink = plainSink(stream, this.seat)
    return this.#sendAll(stream, body.length, async () => {
      for (const chunk of cut(body)) {
        const pause = this.seat?.yieldIfDue()
        if (pause !== undefined) await pause
        if (this.exchange.signal.aborted) return stream.abort()
        await this.#write(sink, chunk)
      }
      await sink.end()
    })
  }

  /** Sends an object in the negotiated encoding. */
  async object(
    code: number,
    object: object,
    encoding: Encoding = 'json',
    extra?: Record<string, string>,
  ): Promise<void> {
    if (this.started) return
    limitResponse(object, encoding === 'json' && this.pretty ? 'pretty' : encoding)
    this.audit?.responseObject(object)
    if (encoding === 'yaml') await this.#send(code, Buffer.from(writeYaml(object)), extra, 'yaml')
    else if (encoding === 'protobuf') await this.bytes(code, protobufOf(object), extra, 'protobuf')
    else
      await this.bytes(
        code,
        Buffer.from(this.#pretty() ? JSON.stringify(object, null, 2) : `${JSON.stringify(object)}\n`),
        extra,
      )
  }

  /** As upstream, browsers and curl get indented JSON unless `pretty` disables it. */
  #pretty(): boolean {
    const requested = /(?:^|&)pretty(?:=([^&]*))?(?:&|$)/.exec(this.exchange.query)
    if (requested !== null) return !['', '0', 'false'].includes((requested[1] ?? '').toLowerCase())
    return /^(curl|Wget|Mozilla)/.test(this.exchange.headers['user-agent'] ?? '')
  }

  get pretty(): boolean {
    return this.#pretty()
  }

  /**
   * Sends a body that is generated in pieces. A small body is sent whole. A large body yields to other tenants between
   * pieces and releases its seat while the client is slow.
   */
  async pieces(
    code: number,
    pieces: Iterable<Buffer | Promise<Buffer>>,
    encoding: Encoding = 'json',
    headers: Record<string, string> = {},
  ): Promise<void> {
    if (this.started) return
    const { seat } = this
    const iterator = pieces[Symbol.iterator]()
    let gathered: Buffer[] = []
    let size = 0
    let next = iterator.next()
    let count = 0
    while (next.done !== true && size < LARGE) {
      const piece = next.value instanceof Promise ? await next.value : next.value
      gathered.push(piece)
      size += piece.length
      // Small pieces can be expensive too: each table row requires decoding an object.
      const pause = ++count % BETWEEN === 0 ? seat?.yieldIfDue() : undefined
      if (pause !== undefined) await pause
      next = iterator.next()
    }
    if (next.done === true) return this.bytes(code, Buffer.concat(gathered, size), headers, encoding)

    this.audit?.tooLarge()
    const compress = this.#packs()
    const extra: Record<string, string> = compress
      ? { ...headers, 'content-encoding': 'gzip', vary: varied(headers) }
      : headers
    const stream = this.stream(code, MEDIA[encoding], extra)
    const sink = compress ? gzipSink(stream, seat) : plainSink(stream, seat)
    const chunks = new Chunks()
    await this.#sendAll(stream, LIST_BYTES, async () => {
      for (const piece of gathered) for (const chunk of chunks.add(piece)) await this.#write(sink, chunk)
      gathered = []
      for (; next.done !== true; next = iterator.next()) {
        const full = chunks.add(next.value instanceof Promise ? await next.value : next.value)
        for (const chunk of full) {
          await this.#write(sink, chunk)
          const pause = seat?.yieldIfDue()
          if (pause !== undefined) await pause
        }
        const yielded = full.length === 0 && ++count % BETWEEN === 0 ? seat?.yieldIfDue() : undefined
        if (yielded !== undefined) await yielded
        if (full.length > 0 && this.exchange.signal.aborted) return stream.abort()
      }
      for (const chunk of chunks.rest()) await this.#write(sink, chunk)
      await sink.end()
    })
  }

  /** Runs `send` to completion, and aborts the response if it fails. `heldBytes`: see slow-clients.ts. */
  async #sendAll(stream: ResponseStream, heldBytes: number, send: () => Promise<void>): Promise<void> {
    const caughtUp = this.trackBacklog(
      stream,
      () => heldBytes,
      () => stream.abort(),
    )
    try {
      await send()
    } catch (error) {
      stream.abort()
      throw error
    } finally {
      caughtUp?.()
    }
  }

  /** Lets the response be aborted when memory is short, until the returned function is called: see slow-clients.ts. */
  trackBacklog(stream: ResponseStream, countBytes: () => number, abort: () => void): (() => void) | undefined {
    const { cluster } = this
    return cluster === undefined
      ? undefined
      : slowClients.add({ cluster, countBytes, isBlocked: () => stream.buffered > 0, abort })
  }

  #packs(): boolean {
    return this.#compresses && acceptsGzip(this.exchange.headers['accept-encoding'])
  }

  async #write(sink: Sink, { bytes, done }: Chunk): Promise<void> {
    this.sent += bytes.length
    memoryPressure.allocated(bytes.length)
    await sink.write(bytes, done)
  }

  /** Sends the headers immediately and returns the stream for the body. */
  stream(code: number, type: string, extra?: Record<string, string>): ResponseStream {
    return this.exchange.stream(code, this.#head(code, type, extra))
  }

  /** Sends a backend's headers unchanged and returns the stream for the body. */
  forward(code: number, headers: Record<string, string>): ResponseStream {
    this.code = code
    this.#recordStart(code)
    return this.exchange.stream(code, { ...this.headers, ...headers })
  }

  /** Hijacks the connection of an upgrade request. The caller writes the status line with `code` itself. */
  takeOver(code: number): Duplex {
    this.code = code
    this.#recordStart(code)
    return this.exchange.upgrade!()
  }

  /** Sends an object that is too large to encode in one step, using several steps or the helper thread. */
  async long(code: number, object: object, encoding: Encoding, extra?: Record<string, string>): Promise<void> {
    if (this.started) return
    if (encoding !== 'json') this.audit?.tooLarge()
    const form = encoding === 'json' && this.pretty ? 'pretty' : encoding
    const bytes = await renderedObject(object, form, this.seat)
    const body = form === 'json' ? Buffer.concat([bytes, NEWLINE]) : bytes
    await this.bytes(code, body, extra, encoding)
  }

  /** Any failure as a Status. Unknown errors become 500 without their stack; the caller logs them. */
  async failure(error: unknown): Promise<void> {
    if (this.started) return
    const status = statusOf(error)
    const extra: Record<string, string> = {}
    const retry = status.details?.retryAfterSeconds
    if (retry !== undefined && retry > 0) extra['retry-after'] = String(retry)
    if (status.code === 403 || status.code === 401) extra['x-content-type-options'] = 'nosniff'
    const { encoding } = negotiateError(this.exchange.headers['accept'])
    try {
      if (!isLong(status)) return await this.object(status.code, status, encoding, extra)
      // A validation error quotes the rejected value twice, and the value can be megabytes long.
      this.audit?.longStatus(status)
      await this.long(status.code, status, encoding, extra)
    } catch (tooLarge) {
      if (!(tooLarge instanceof ResponseSizeError)) throw tooLarge
      await this.object(status.code, shortenStatus(status), encoding, extra)
    }
  }
}

/** A Status counts as long from this many characters or causes. */
const LONG_MESSAGE = 65_536
const MANY_CAUSES = 1000

function isLong({ message = '', details }: Status): boolean {
  return message.length > LONG_MESSAGE || (details?.causes?.length ?? 0) > MANY_CAUSES
}

/** An error past the bound on responses keeps its code and the start of its message. */
function shortenStatus({ details: _details, message = '', ...status }: Status): Status {
  const note = `the rest exceeds the limit of ${MAX_RESPONSE_BYTES >> 20} MiB for a computed response`
  return { ...status, message: `${message.slice(0, LONG_MESSAGE)}... (${note})` }
}

/** Returns the Vary header of a compressed response. */
function varied(extra: Record<string, string> | undefined): string {
  const vary = extra?.['vary']
  if (vary?.includes('Accept-Encoding') === true) return vary
  return vary === undefined ? 'Accept-Encoding' : `${vary}, Accept-Encoding`
}

/** The wire Status of an error. */
export function statusOf(error: unknown): Status {
  return orderStatus((error instanceof StatusError ? error : errors.internal('unexpected failure, see the log')).status)
}

interface Sink {
  /** @param done called when the piece's memory may be used again */
  write(piece: Buffer, done?: () => void): Promise<void>
  end(): Promise<void>
}

function plainSink(stream: ResponseStream, seat: Seat | undefined): Sink {
  return {
    async write(piece, done) {
      stream.write(piece, done)
      // Data queued behind a pending write would be encrypted later, outside the tenant's time slice.
      if (seat === undefined) await stream.drained()
      else await seat.without(() => stream.drained())
    },
    async end() {
      stream.end()
    },
  }
}

function gzipSink(stream: ResponseStream, seat: Seat | undefined): Sink {
  const packer = createGzip({ level: 1 })
  // The packer is never paused: its write would keep a helper thread from all tenants until this client reads.
  packer.on('data', (piece: Buffer) => stream.write(piece))
  const pack = (piece: Buffer): Promise<void> =>
    new Promise((resolve, reject) => {
      packer.write(piece, (error) => (error === null || error === undefined ? resolve() : reject(error)))
    })
  return {
    async write(piece, done) {
      if (seat === undefined) await pack(piece)
      else await seat.pack(() => pack(piece))
      done?.()
      // A slow client costs memory only.
      if (stream.buffered > AHEAD) await (seat?.without(() => stream.drained()) ?? stream.drained())
    },
    end() {
      return new Promise((resolve, reject) => {
        packer.once('error', reject)
        packer.once('end', () => {
          stream.end()
          resolve()
        })
        packer.end()
      })
    },
  }
}
