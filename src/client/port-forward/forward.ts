/**
 * Forwards one TCP connection to a pod's port through the API server. It uses WebSocket, which proxies support, or
 * SPDY, which older servers need. Each forwarded connection has its own connection to the server, so that it cannot
 * delay or break another.
 */
import { randomBytes } from 'node:crypto'
import { addAbortSignal, type Duplex } from 'node:stream'
import { errors, isReason, StatusError } from '../../machinery/status.ts'
import { toStatusError, parseRetryAfter } from '../errors.ts'
import { resourcePath } from '../path.ts'
import { resources } from '../resources.ts'
import { type Streams, readTextUpTo, type Streamed } from '../streams/streams.ts'
import { computeAcceptKey } from '../streams/websocket-frames.ts'
import { ForwardedStream } from './stream.ts'
import { Tunnel } from './tunnel.ts'

export interface ForwardTarget {
  readonly namespace: string
  readonly pod: string
  readonly port: number
}

export interface ForwardOptions {
  /** Closes the connection, or aborts the attempt to open it. */
  readonly signal?: AbortSignal
  /** The interval between pings in milliseconds. @default 10000 */
  readonly ping?: number
}

const PROTOCOL = 'portforward.k8s.io'
const TUNNELLED = `SPDY/3.1+${PROTOCOL}`
/** The maximum size of an error response that is read. */
const MAX_ERROR_BYTES = 64 * 1024

type UpgradeProtocol = 'websocket' | 'spdy'
type Upgraded = Extract<Streamed, { readonly socket: Duplex }>

/** Opens port-forward streams to one cluster, and remembers which protocol works. */
export class Forwarder {
  readonly #streams: Pick<Streams, 'open'>
  #protocols: readonly [UpgradeProtocol, UpgradeProtocol] = ['websocket', 'spdy']

  constructor(streams: Pick<Streams, 'open'>) {
    this.#streams = streams
  }

  /**
   * Resolves when the stream is established. If nothing listens on the port, the stream then fails with a ForwardError.
   *
   * @throws StatusError if the request is rejected, Error if the cluster is unreachable
   */
  async open(
    { namespace, pod, port }: ForwardTarget,
    { signal = NEVER, ping }: ForwardOptions = {},
  ): Promise<ForwardedStream> {
    const path = resourcePath(resources.pods, namespace, pod, 'portforward')
    const { socket, head } = await this.#connect(path, signal)
    return addAbortSignal(signal, new ForwardedStream(socket, head, port, ping))
  }

  async #connect(path: string, signal: AbortSignal): Promise<{ readonly socket: Duplex; readonly head: Buffer }> {
    const [first, second] = this.#protocols
    const opened = await this.#upgrade(first, path, signal)
    if (!(opened instanceof StatusError)) return opened
    // A proxy may have rejected the protocol, so the other one is tried, unless the pod does not exist.
    if (isReason(opened, 'NotFound')) throw opened
    const other = await this.#upgrade(second, path, signal)
    // Every API server supports SPDY, so its error for SPDY is the relevant one.
    if (other instanceof StatusError) throw second === 'spdy' ? other : opened
    this.#protocols = [second, first]
    return other
  }

  #upgrade(
    protocolName: UpgradeProtocol,
    path: string,
    signal: AbortSignal,
  ): Promise<Pick<Upgraded, 'socket' | 'head'> | StatusError> {
    return protocolName === 'spdy' ? this.#spdy(path, signal) : this.#webSocket(path, signal)
  }

  async #spdy(path: string, signal: AbortSignal): Promise<Upgraded | StatusError> {
    const headers = { connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': PROTOCOL }
    const streamed = await this.#streams.open({ method: 'POST', path, headers, signal })
    const isSpdy = streamed.response.headers.upgrade?.toLowerCase() === 'spdy/3.1'
    return streamed.socket !== undefined && isSpdy ? streamed : readUpgradeError(streamed)
  }

  async #webSocket(path: string, signal: AbortSignal): Promise<Pick<Upgraded, 'socket' | 'head'> | StatusError> {
    const key = randomBytes(16).toString('base64')
    const headers = {
      connection: 'Upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': key,
      'sec-websocket-protocol': TUNNELLED,
    }
    const streamed = await this.#streams.open({ method: 'GET', path, headers, signal })
    const { response, socket } = streamed
    const { 'sec-websocket-accept': accept, 'sec-websocket-protocol': protocol } = response.headers
    if (socket === undefined || accept !== computeAcceptKey(key) || protocol !== TUNNELLED)
      return readUpgradeError(streamed)
    return { socket: new Tunnel(socket, streamed.head), head: Buffer.alloc(0) }
  }
}

const NEVER = new AbortController().signal

async function readUpgradeError({ response, socket }: Streamed): Promise<StatusError> {
  const { statusCode = 502, headers } = response
  if (socket !== undefined) {
    socket.destroy()
    return errors.badRequest('the server upgraded the connection to a protocol that was not requested')
  }
  const text = await readTextUpTo(response, MAX_ERROR_BYTES)
  response.destroy()
  return toStatusError(statusCode, text, parseRetryAfter(headers['retry-after'], Date.now()))
}
