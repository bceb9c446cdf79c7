/** The own API server's connections to kube-apiserver. New connections wait while kube-apiserver starts. */
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import { identityHeaders } from '../../apiserver/aggregation/backend.ts'
import { PROCESS_USER } from '../../apiserver/authn/engine.ts'
import {
  DialedAgent,
  openStreamed,
  type StreamedRequest,
  type StreamedResponse,
} from '../../apiserver/dial/streamed.ts'
import { undici } from '../../client/undici.ts'
import { LOOPBACK } from './flags.ts'
import type { LocalKeys } from './folder.ts'
import { sendShort, type BackendResponse, type ShortRequest } from './short-request.ts'

/** kube-apiserver has not received the request. */
export class NotReadyError extends Error {}

const POLL_INTERVAL_MS = 100
const PROBE_TIMEOUT_MS = 5000
/** The longest wait of a request for a restart. */
const RESTART_WAIT_MS = 30_000
/** Shorter than kube-apiserver's 90 seconds, so that it never closes a connection that is about to be used. */
const IDLE_TIMEOUT_MS = 60_000
/** Further short requests queue. kube-apiserver runs at most 600 at once. */
const MAX_SHORT_CONNECTIONS = 600

export class Backend {
  /** Changes when kube-apiserver is restarted. */
  port = 0
  /** Why the last readiness probe has failed. */
  problem = 'it has not started'
  #context: SecureContext | undefined
  #isReady = false
  #polling: Promise<void> | undefined
  readonly #closed = new AbortController()
  readonly #probes = new DialedAgent(() => this.#connect(), { keepAlive: true, timeout: IDLE_TIMEOUT_MS })
  readonly #long = new DialedAgent(() => this.#connectWhenReady())
  readonly #uploads = new DialedAgent(() => this.#connectWhenReady(), {
    keepAlive: true,
    timeout: IDLE_TIMEOUT_MS,
    maxSockets: MAX_SHORT_CONNECTIONS,
  })
  /** With `https:`, undici would reconnect for each new Host header. kube-apiserver has its own timeouts. */
  readonly #short = new (undici().Pool)(`http://${LOOPBACK}`, {
    connect: (_, done) =>
      void this.#connectWhenReady().then(
        (socket) => done(null, socket),
        (error: Error) => done(error, null),
      ),
    connections: MAX_SHORT_CONNECTIONS,
    keepAliveTimeout: IDLE_TIMEOUT_MS,
    headersTimeout: 0,
    bodyTimeout: 0,
  })

  get isReady(): boolean {
    return this.#isReady
  }

  setKeys({ ca, frontProxy }: LocalKeys): void {
    this.#context = createSecureContext({ ca: ca.certificate, cert: frontProxy.certificate, key: frontProxy.key })
  }

  /** @throws NotReadyError, or another Error if the connection ends before the response starts */
  open(request: StreamedRequest, isLongRunning: boolean): Promise<StreamedResponse> {
    return openStreamed(isLongRunning ? this.#long : this.#uploads, request)
  }

  /** @throws as `open` */
  send(request: ShortRequest): Promise<BackendResponse> {
    return sendShort(this.#short, request)
  }

  /** Returns a document, whether or not kube-apiserver is ready. @throws Error with the body of another status than 200 */
  async read(path: string): Promise<string> {
    const headers = { host: LOOPBACK, ...identityHeaders(PROCESS_USER) }
    const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS)
    const { response } = await openStreamed(this.#probes, { method: 'GET', path, headers, signal })
    const body = await text(response)
    if (response.statusCode !== 200) throw new Error(body.match(/^\[-\].*/gm)?.join(', ') ?? body)
    return body
  }

  /** A starting kube-apiserver would deny requests whose RBAC objects it has not read yet. */
  markStarting(): void {
    this.#isReady = false
  }

  /** Resolves when kube-apiserver is ready or this object is closed. */
  async waitUntilReady(): Promise<void> {
    if (!this.#isReady) await (this.#polling ??= this.#poll().finally(() => (this.#polling = undefined)))
  }

  close(): void {
    this.#closed.abort()
    for (const agent of [this.#probes, this.#long, this.#uploads]) agent.destroy()
    void this.#short.destroy()
  }

  async #poll(): Promise<void> {
    while (!this.#closed.signal.aborted) {
      try {
        if (this.#context !== undefined && this.port !== 0) {
          await this.read('/readyz')
          this.#isReady = true
          return
        }
      } catch (error) {
        this.problem = (error as Error).message
      }
      await delay(POLL_INTERVAL_MS)
    }
  }

  async #connectWhenReady(): Promise<TLSSocket> {
    if (!this.#isReady) await Promise.race([this.waitUntilReady(), delay(RESTART_WAIT_MS, undefined, { ref: false })])
    if (!this.#isReady || this.#closed.signal.aborted) throw new NotReadyError()
    try {
      return await this.#connect()
    } catch (cause) {
      this.markStarting()
      throw new NotReadyError(undefined, { cause })
    }
  }

  async #connect(): Promise<TLSSocket> {
    const socket = connect({ host: LOOPBACK, port: this.port, secureContext: this.#context! }).setNoDelay(true)
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(RESTART_WAIT_MS) })
      return socket
    } catch (error) {
      socket.destroy()
      throw error
    }
  }
}
