/**
 * Serves the endpoint of a sleeping cluster, with only its keys. A user's request wakes the cluster, waits, and is relayed to
 * the API server. Everything else is answered here, so that probes and clients that only watch leave the cluster asleep.
 */
import type { IssuerDocuments } from '../../apiserver/authn/public-issuer.ts'
import type { Exchange } from '../../apiserver/exchange.ts'
import type { FairShare } from '../../apiserver/fairshare/fairshare.ts'
import { isProbe } from '../../apiserver/http/activity.ts'
import { estimateRequestBytes } from '../../apiserver/http/handler.ts'
import { Query } from '../../apiserver/http/query.ts'
import { decodePath, parseRequest } from '../../apiserver/http/request.ts'
import { createUnboundListener, type Listener } from '../../apiserver/transport/listen.ts'
import { pause, type Clock } from '../../client/clock.ts'
import { getTlsCredentials } from '../../cluster/listener.ts'
import { ProxiedListener, rejectMoved } from '../../cluster/proxied.ts'
import { errors, StatusError } from '../../machinery/status.ts'
import type { RouteTarget } from './router.ts'
import { classifyCaller, type Trust } from './callers.ts'
import { relay } from './relay.ts'

export interface StandbyOptions {
  /** The cluster's key in `fairShare`. */
  readonly id: string
  readonly fairShare: Pick<FairShare, 'admitConnection' | 'admitLongRunning'>
  readonly clock: Clock
  onWake(): void
  onError(error: unknown): void
}

/** The time limit of a request in the API server. */
const WAKE_TIMEOUT_MS = 60_000
const MAX_WATCH_MS = 30 * 60_000
const JSON_TYPE = { 'content-type': 'application/json' }
const PROTOBUF_TYPE = 'application/vnd.kubernetes.protobuf'

export class Standby {
  readonly connections: ProxiedListener
  /** Tokens stay valid during a sleep, so outside verifiers still need the keys. */
  documents: IssuerDocuments | undefined
  readonly #options: StandbyOptions
  readonly #listener: Listener
  /** Aborted when the cluster is awake, or is no longer served here. */
  readonly #ended = new AbortController()
  #trust: Trust
  #endpoint: RouteTarget['endpoint'] | undefined

  constructor(options: StandbyOptions, trust: Trust) {
    this.#options = options
    this.#trust = trust
    this.#listener = createUnboundListener({
      credentials: getTlsCredentials(trust.identity, {}),
      handler: (exchange) => this.#handle(exchange),
      admit: () => options.fairShare.admitConnection(options.id),
      onError: (error) => options.onError(error),
    })
    this.connections = new ProxiedListener(this.#listener, () => undefined)
  }

  get trust(): Trust {
    return this.#trust
  }

  set trust(trust: Trust) {
    if (trust.identity !== this.#trust.identity) this.#listener.setCredentials(getTlsCredentials(trust.identity, {}))
    this.#trust = trust
  }

  /** Relays the waiting requests, moves the clients to new connections, and closes. */
  async handOver(endpoint: RouteTarget['endpoint']): Promise<void> {
    this.#endpoint = endpoint
    this.#ended.abort()
    await this.#listener.drain(WAKE_TIMEOUT_MS)
    await this.#listener.close()
  }

  close(): Promise<void> {
    this.#ended.abort()
    return this.#listener.close()
  }

  async #handle(exchange: Exchange): Promise<void> {
    const { id, fairShare } = this.#options
    let release: (() => void) | undefined
    try {
      if (this.#endpoint === undefined) {
        if (this.documents?.serve(exchange) === true) return
        const query = new Query(exchange.query)
        const info = parseRequest(exchange.method, decodePath(exchange.path), query)
        if (isProbe(info)) return exchange.respond(200, { 'content-type': 'text/plain; charset=utf-8' }, 'ok')
        const caller = classifyCaller(exchange, this.#trust, this.#options.clock.now())
        if (caller === 'unknown') throw errors.unauthorized()
        if (caller === 'pod')
          throw errors.serviceUnavailable('the virtual cluster is asleep, and its own pods do not wake it')
        release = fairShare.admitLongRunning(id, estimateRequestBytes(exchange))
        // A watch with initial events is how client-go lists.
        if (info.verb === 'watch' && query.get('sendInitialEvents') !== 'true')
          return await this.#watch(exchange, query)
        if (!this.#ended.signal.aborted) this.#options.onWake()
        await this.#waitForEnd(exchange, WAKE_TIMEOUT_MS)
      }
      await this.#relay(exchange)
    } catch (error) {
      if (!(error instanceof StatusError)) throw error
      const seconds = error.status.details?.retryAfterSeconds
      const headers = { ...JSON_TYPE, ...(seconds !== undefined && { 'retry-after': String(seconds) }) }
      exchange.respond(error.code, headers, JSON.stringify(error.status))
    } finally {
      release?.()
    }
  }

  /** Nothing changes in a sleeping cluster, so the watch has no events. It ends with the wake, and the client resumes it. */
  async #watch(exchange: Exchange, query: Query): Promise<void> {
    if (!(Number(query.get('resourceVersion')) > 0))
      throw errors.serviceUnavailable(
        'the virtual cluster is asleep, and a watch does not wake it; list the objects first, which does',
      )
    const isProtobuf = exchange.headers['accept']?.startsWith(PROTOBUF_TYPE) === true
    const stream = exchange.stream(200, isProtobuf ? { 'content-type': `${PROTOBUF_TYPE};stream=watch` } : JSON_TYPE)
    const timeoutMs = Number(query.get('timeoutSeconds')) * 1000
    await this.#waitForEnd(exchange, timeoutMs > 0 ? Math.min(timeoutMs, MAX_WATCH_MS) : MAX_WATCH_MS)
    stream.end()
  }

  async #waitForEnd({ signal }: Exchange, timeoutMs: number): Promise<void> {
    await pause(this.#options.clock, timeoutMs, AbortSignal.any([signal, this.#ended.signal])).catch(() => undefined)
  }

  async #relay(exchange: Exchange): Promise<void> {
    if (exchange.signal.aborted) return
    if (this.#endpoint === undefined) {
      if (this.#ended.signal.aborted) return rejectMoved(exchange)
      throw errors.serviceUnavailable('the virtual cluster is still waking up; see the status of its VirtualCluster', 1)
    }
    // The pods have yet to start, so there is nothing to connect to.
    if (exchange.headers['upgrade'] !== undefined)
      throw errors.serviceUnavailable('the virtual cluster has just woken up; try again', 1)
    await relay(exchange, this.#endpoint, this.#trust.identity, this.#options.clock.now())
  }
}
