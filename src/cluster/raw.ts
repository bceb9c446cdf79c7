/**
 * Sends requests to a cluster's HTTP handler without a socket. In-process clients use this for discovery and aggregated
 * APIs.
 */
import { Readable } from 'node:stream'
import { ACTOR_HEADER } from '../client/actors.ts'
import type { UserInfo } from '../apiserver/contract.ts'
import type { ResponseStream, Exchange, Handler } from '../apiserver/exchange.ts'
import type { RawHandler } from '../apiserver/inprocess/client.ts'
import type { Call, Wire } from '../client/transport.ts'
import { StatusError, type Status } from '../machinery/status.ts'
import { parseJson } from '../machinery/codec/json.ts'

/** The user of each in-process request. */
export type Identities = WeakMap<Exchange, UserInfo>

/** Receives a response as the handler produces it. */
interface Sink {
  head(status: number): void
  piece(piece: Buffer): void
  /** @param whole whether the response is complete */
  end(whole: boolean): void
}

function dispatch(
  handler: Handler,
  identities: Identities,
  user: UserInfo,
  call: Call,
  sink: Sink,
  stream: Pick<ResponseStream, 'drained'> & { readonly buffered: () => number },
): void {
  const { method, path, body, accept = 'application/json', contentType = 'application/json', signal } = call
  const mark = path.indexOf('?')
  const bytes = body === undefined ? undefined : Buffer.from(body)
  const headers: Record<string, string> = { accept }
  if (bytes !== undefined) Object.assign(headers, { 'content-type': contentType, 'content-length': `${bytes.length}` })
  if (call.actor?.user !== undefined) headers[ACTOR_HEADER] = call.actor.user
  const exchange: Exchange = {
    method,
    path: mark < 0 ? path : path.slice(0, mark),
    query: mark < 0 ? '' : path.slice(mark + 1),
    headers,
    clientCertificate: undefined,
    remoteAddress: '127.0.0.1',
    signal: signal ?? NEVER,
    body: () => Promise.resolve(bytes ?? Buffer.alloc(0)),
    incoming: () => (bytes === undefined ? undefined : Readable.from([bytes])),
    respond(status, _headers, content) {
      sink.head(status)
      sink.piece(Buffer.from(content))
      sink.end(true)
    },
    stream(status): ResponseStream {
      sink.head(status)
      return {
        write: (piece) => sink.piece(Buffer.from(piece)),
        get buffered() {
          return stream.buffered()
        },
        drained: () => stream.drained(),
        end: () => sink.end(true),
        abort: () => sink.end(false),
      }
    },
  }
  identities.set(exchange, user)
  void handler(exchange).then(() => sink.end(true))
}

const UNBOUNDED = { buffered: () => 0, drained: () => Promise.resolve() }

/** Returns the whole response body as a string. */
async function readResponse(
  handler: Handler,
  identities: Identities,
  user: UserInfo,
  call: Call,
  maxBytes = Infinity,
): Promise<string> {
  const pieces: Buffer[] = []
  let status = 0
  let broken = false
  let left = maxBytes
  const tooLarge = new AbortController()
  await new Promise<void>((resolve) => {
    const sink: Sink = {
      head: (code) => (status = code),
      piece(piece) {
        left -= piece.length
        if (left >= 0) pieces.push(piece)
        else if (!tooLarge.signal.aborted) {
          tooLarge.abort()
          resolve()
        }
      },
      end(whole) {
        broken ||= !whole
        resolve()
      },
    }
    const signal = maxBytes === Infinity ? call.signal : combineSignals(call.signal, tooLarge.signal)
    dispatch(handler, identities, user, { ...call, signal }, sink, UNBOUNDED)
  })
  call.signal?.throwIfAborted()
  if (left < 0) throw new StatusError(asStatus(`the response is larger than ${maxBytes} bytes`, 500))
  const text = Buffer.concat(pieces).toString('utf8')
  if (broken || status === 0) throw new StatusError(asStatus('the response was cut off', 500))
  if (status < 400) return text
  throw new StatusError(asStatus(text, status))
}

export function createRawHandler(handler: () => Handler, identities: Identities): RawHandler {
  return (user, method, path, body, signal) =>
    readResponse(handler(), identities, user, { method, path, signal, ...(body !== undefined && { body }) })
}

const combineSignals = (one: AbortSignal | undefined, other: AbortSignal): AbortSignal =>
  one === undefined ? other : AbortSignal.any([one, other])

/** The number of unread bytes of a stream at which the handler is paused. */
const STREAM_BUFFER_BYTES = 1024 * 1024
/** Any tenant can register an aggregated server, so its responses, streams and list pages are limited. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024
const MAX_STREAM_BYTES = 16 * 1024 * 1024
const MAX_LIST_PAGES = 4
const MAX_TRACKED_LISTS = 1000

/**
 * Returns a transport that reaches aggregated servers through the handler, and limits the memory that they can consume.
 */
export function createHandlerWire(handler: () => Handler, identities: Identities, user: UserInfo): Wire {
  // The number of consecutive list pages per path.
  const pages = new Map<string, number>()
  const page = ({ method, path }: Call): void => {
    if (method !== 'GET') return
    const [resource = '', query = ''] = path.split('?', 2)
    const number = query.includes('continue=') ? (pages.get(resource) ?? 0) + 1 : 0
    if (number >= MAX_LIST_PAGES) throw new StatusError(asStatus(`the list has more than ${MAX_LIST_PAGES} pages`, 500))
    if (pages.size > MAX_TRACKED_LISTS) pages.clear()
    if (number === 0) pages.delete(resource)
    else pages.set(resource, number)
  }
  return {
    server: 'this process',
    async call(call) {
      page(call)
      call.guard?.()
      return readResponse(handler(), identities, user, call, MAX_RESPONSE_BYTES)
    },
    open: (call) =>
      new Promise((resolve, reject) => {
        const stream = new Readable({ read: () => undefined, highWaterMark: STREAM_BUFFER_BYTES })
        const gone = new AbortController()
        stream.on('close', () => gone.abort())
        let status = 0
        let left = MAX_STREAM_BYTES
        const failure: Buffer[] = []
        const sink: Sink = {
          head(code) {
            status = code
            if (code === 200) resolve(stream)
          },
          piece(piece) {
            left -= piece.length
            if (left < 0)
              stream.destroy(new StatusError(asStatus(`the stream is larger than ${MAX_STREAM_BYTES} bytes`, 500)))
            else if (status === 200) stream.push(piece)
            else failure.push(piece)
          },
          end(whole) {
            if (status !== 200)
              reject(new StatusError(asStatus(Buffer.concat(failure).toString('utf8'), status || 500)))
            else if (whole) stream.push(null)
            else stream.destroy(new StatusError(asStatus('the response was cut off', 500)))
          },
        }
        const signal = combineSignals(call.signal, gone.signal)
        const flow = {
          buffered: () => stream.readableLength,
          drained: () => new Promise<void>((done) => void setTimeout(done, 20).unref()),
        }
        dispatch(handler(), identities, user, { ...call, signal }, sink, flow)
      }),
    close: () => Promise.resolve(),
  }
}

const NEVER = new AbortController().signal

function asStatus(text: string, code: number): Status {
  try {
    return parseJson(text) as Status
  } catch {
    return {
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      message: text.trim(),
      reason: code === 404 ? 'NotFound' : code === 503 ? 'ServiceUnavailable' : 'Unknown',
      code,
    }
  }
}
