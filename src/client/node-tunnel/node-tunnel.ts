/**
 * The node's end of its tunnel. It keeps a connection to the API server, and forwards its streams to the kubelet and to
 * pods.
 */
import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import { connect, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { computeBackoffMs } from '../../machinery/backoff.ts'
import { isGlobalUnicast } from '../../machinery/ip.ts'
import { every, pause, type Clock } from '../clock.ts'
import { type Streams, readTextUpTo } from '../streams/streams.ts'
import {
  KUBELET_AUTHORITY,
  flushBeforeHttp2,
  NODE_TUNNELS_PATH,
  TUNNEL_PROTOCOL,
  REASON_HEADER,
  WINDOW_BYTES,
} from './protocol.ts'

interface HostPort {
  readonly host: string
  readonly port: number
}

export interface NodeTunnelOptions {
  readonly server: Pick<Streams, 'open'>
  /** Name of the node. */
  readonly node: string
  /** The address of the node's kubelet. */
  readonly kubelet: HostPort
  readonly clock: Clock
  /** Returns a number in [0, 1). */
  random(): number
  readonly log: { info(text: string, fields?: object): void; warn(text: string, fields?: object): void }
}

/** The interval between pings. One unanswered ping closes the tunnel. */
const PING_INTERVAL_MS = 15_000
/** The timeout for connecting to the API server, the kubelet or a pod. */
const CONNECT_TIMEOUT_MS = 10_000
/** The maximum number of concurrent connections through one tunnel. */
const MAX_STREAMS = 256
const INITIAL_BACKOFF_MS = 500
const MAX_BACKOFF_MS = 30_000
/** The maximum size of an error response that is reported. */
const MAX_ERROR_BYTES = 2000

/** Returns the milliseconds until the next attempt. `failures` is at least 1. */
export function computeBackoff(failures: number, random: number): number {
  return computeBackoffMs(failures - 1, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS) * (0.5 + random / 2)
}

/**
 * Resolves the target of a connection. Of the services that listen only on the node itself, only the kubelet is
 * reachable.
 */
export function resolveTarget(authority = '', kubelet: HostPort): HostPort | undefined {
  if (authority === KUBELET_AUTHORITY) return kubelet
  const [, bracketed, plain, port] = /^(?:\[([\da-f:.]+)\]|([\d.]+)):(\d{1,5})$/i.exec(authority) ?? []
  const host = bracketed ?? plain ?? ''
  return isGlobalUnicast(host) ? { host, port: Number(port) } : undefined
}

/** Keeps a tunnel open, and reconnects when it breaks, until the signal is aborted. */
export async function runNodeTunnel(options: NodeTunnelOptions, signal: AbortSignal): Promise<void> {
  const { node, clock, log, random } = options
  let failures = 0
  while (!signal.aborted) {
    try {
      const socket = await openTunnel(options, signal)
      log.info('opened the tunnel to the API server', { node })
      const since = clock.steady()
      await serve(socket, options, signal)
      // A short-lived tunnel keeps its back-off, so that two agents with one node name do not displace each other in a
      // loop.
      if (clock.steady() - since > MAX_BACKOFF_MS) failures = 0
      if (!signal.aborted) log.warn('the tunnel to the API server closed; reconnecting', { node })
    } catch (error) {
      if (!signal.aborted)
        log.warn('failed to open the tunnel to the API server', { node, error: (error as Error).message })
    }
    // Jitter matters here: all nodes lose their tunnels together when the API server restarts.
    await pause(clock, computeBackoff(++failures, random()), signal).catch(() => undefined)
  }
}

/** @throws Error if the API server is unreachable or rejects the tunnel */
async function openTunnel({ server, node, clock }: NodeTunnelOptions, signal: AbortSignal): Promise<Duplex> {
  const timeout = new AbortController()
  const cancel = clock.after(CONNECT_TIMEOUT_MS, () => timeout.abort(new Error('the API server did not respond')))
  try {
    const result = await server.open({
      method: 'GET',
      path: NODE_TUNNELS_PATH + encodeURIComponent(node),
      headers: { connection: 'Upgrade', upgrade: TUNNEL_PROTOCOL },
      signal: AbortSignal.any([signal, timeout.signal]),
    })
    const { response, socket } = result
    if (socket === undefined)
      throw new Error(
        `the API server responded with ${response.statusCode}: ${await readTextUpTo(response, MAX_ERROR_BYTES)}`,
      )
    if (result.head.length > 0) socket.unshift(result.head)
    if (!(await flushBeforeHttp2(socket, ''))) throw new Error('the API server closed the connection')
    return socket
  } finally {
    cancel()
  }
}

/** Resolves when the tunnel has closed. */
function serve(socket: Duplex, options: NodeTunnelOptions, signal: AbortSignal): Promise<void> {
  const { performServerHandshake } = process.getBuiltinModule('node:http2')
  const settings = { maxConcurrentStreams: MAX_STREAMS, initialWindowSize: WINDOW_BYTES.connection }
  const session = performServerHandshake(socket, { settings })
  session.setLocalWindowSize(WINDOW_BYTES.tunnel)
  return new Promise((resolve) => {
    const end = (): void => session.destroy()
    const stop = startPings(session, options.clock)
    signal.addEventListener('abort', end, { once: true })
    session.on('error', () => undefined)
    session.on('stream', (stream, headers) => void forwardStream(stream, headers[':authority'], options))
    session.once('close', () => {
      stop()
      signal.removeEventListener('abort', end)
      socket.destroy()
      resolve()
    })
  })
}

function startPings(session: ServerHttp2Session, clock: Clock): () => void {
  let responded = true
  return every(clock, PING_INTERVAL_MS, () => {
    if (!responded) return session.destroy(new Error('the API server did not reply to a ping'))
    responded = false
    session.ping((error) => void (responded = error === null))
  })
}

async function forwardStream(
  stream: ServerHttp2Stream,
  to: string | undefined,
  { kubelet }: NodeTunnelOptions,
): Promise<void> {
  stream.on('error', () => undefined)
  const rejectStream = (reason: string): void => {
    if (!stream.destroyed) stream.respond({ ':status': 502, [REASON_HEADER]: reason }, { endStream: true })
  }
  const target = resolveTarget(to, kubelet)
  if (target === undefined) return rejectStream('a node tunnel can reach only the kubelet and pod addresses')
  try {
    const socket = await connectTo(target)
    if (stream.destroyed) return void socket.destroy()
    stream.respond({ ':status': 200 })
    join(stream, socket)
  } catch (error) {
    rejectStream((error as Error).message)
  }
}

function connectTo({ host, port }: HostPort): Promise<Socket> {
  const socket = connect({ host, port, noDelay: true, allowHalfOpen: true, timeout: CONNECT_TIMEOUT_MS })
  return new Promise((resolve, reject) => {
    socket.once('error', reject)
    socket.once('timeout', () => socket.destroy(new Error(`${host}:${port} did not respond`)))
    socket.once('connect', () => resolve(socket.setTimeout(0)))
  })
}

/** Pipes both directions with backpressure, and closes each side with the other. */
function join(stream: ServerHttp2Stream, socket: Socket): void {
  socket.on('error', () => undefined)
  stream.pipe(socket).pipe(stream)
  stream.once('close', () => socket.destroy())
  socket.once('close', () => {
    if (!stream.writableEnded) stream.close(process.getBuiltinModule('node:http2').constants.NGHTTP2_CONNECT_ERROR)
  })
}
