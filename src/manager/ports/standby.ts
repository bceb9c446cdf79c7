/**
 * Serves the endpoint of a sleeping cluster, with only its keys. A user's request wakes the cluster, waits, and is relayed to
 * the API server. Everything else is answered here, so that probes and clients that only watch leave the cluster asleep.
 */
import { IssuerDocuments } from '../../apiserver/authn/public-issuer.ts'
import type { Exchange } from '../../apiserver/exchange.ts'
import type { FairShare } from '../../apiserver/fairshare/fairshare.ts'
import { isIgnored, isProbe, type IgnoredClients } from '../../apiserver/http/activity.ts'
import { estimateRequestBytes } from '../../apiserver/http/request-memory.ts'
import { Query } from '../../apiserver/http/query.ts'
import { decodePath, parseRequest } from '../../apiserver/http/request.ts'
import { createUnboundListener, type Listener } from '../../apiserver/transport/listen.ts'
import { pause, type Clock } from '../../client/clock.ts'
import { getTlsCredentials } from '../../cluster/listener.ts'
import { ProxiedListener, rejectMoved } from '../../cluster/proxied.ts'
import { errors, StatusError } from '../../machinery/status.ts'
import type { RouteTarget } from './router.ts'
import { classifyCaller, describeRequest, type Trust } from './callers.ts'
import { relay } from './relay.ts'
import { loadIssuerKey } from '../../cluster/pki/identity.ts'
import { formatAdminKubeconfig } from '../../cluster/pki/kubeconfig.ts'

export interface StandbyOptions {
  /** The cluster's key in `fairShare`. */
  readonly id: string
  readonly fairShare: Pick<FairShare, 'admitConnection' | 'admitLongRunning'>
  readonly clock: Clock
  /** @param cause completes the sentence of the event */
  onWake(cause: string): void
  onError(error: unknown): void
}

export interface StandbySettings extends Trust {
  readonly name: string
  readonly endpoint: RouteTarget['endpoint']
  /** The URL of the cluster's own token issuer. */
  readonly serviceAccountIssuer: string | undefined
  readonly ignoredClients: IgnoredClients | undefined
}

/** The time limit of a request in the API server. */
const WAKE_TIMEOUT_MS = 60_000
/** How long requests get the cause of a failed wake, instead of requesting another start. */
const FAILURE_TTL_MS = 5000
const MAX_WATCH_MS = 30 * 60_000
const IGNORED_MESSAGE =
  'the virtual cluster is asleep, and this client does not wake it because of spec.sleep.ignoreClients; run "tenantry resume NAME" to wake it'
const JSON_TYPE = { 'content-type': 'application/json' }
const PROTOBUF_TYPE = 'application/vnd.kubernetes.protobuf'

export class Standby {
  readonly connections: ProxiedListener
  /** Tokens stay valid during a sleep, so outside verifiers still need the keys. */
  #documents: IssuerDocuments | undefined
  readonly #options: StandbyOptions
  readonly #listener: Listener
  /** Aborted when the cluster is awake, or is no longer served here. */
  readonly #ended = new AbortController()
  /** Aborted, and replaced, when a wake has failed. */
  #attempt = new AbortController()
  #failure: { readonly cause: string; readonly at: number } | undefined
  #settings: StandbySettings
  #closeCause: string | undefined
  #endpoint: RouteTarget['endpoint'] | undefined

  constructor(options: StandbyOptions, settings: StandbySettings) {
    this.#options = options
    this.#settings = settings
    this.#listener = createUnboundListener({
      credentials: getTlsCredentials(settings.identity, {}),
      handler: (exchange) => this.#handle(exchange),
      admit: () => options.fairShare.admitConnection(options.id),
      onError: (error) => options.onError(error),
    })
    this.connections = new ProxiedListener(this.#listener, () => undefined)
    this.configure(settings)
  }

  get identity(): Trust['identity'] {
    return this.#settings.identity
  }

  get endpoint(): RouteTarget['endpoint'] {
    return this.#settings.endpoint
  }

  get kubeconfig(): string {
    const {
      name,
      identity,
      endpoint: { host, port },
    } = this.#settings
    const server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`
    return formatAdminKubeconfig({ name, server, ca: identity.ca.certificate, ...identity.admin })
  }

  configure(settings: StandbySettings): void {
    const { identity, serviceAccountIssuer: url } = settings
    if (identity !== this.identity) this.#listener.setCredentials(getTlsCredentials(identity, {}))
    this.#settings = settings
    this.#documents =
      url && identity.issuerKey ? new IssuerDocuments({ url, key: loadIssuerKey(identity.issuerKey) }) : undefined
  }

  /** Relays the waiting requests, moves the clients to new connections, and closes. */
  async handOver(endpoint: RouteTarget['endpoint']): Promise<void> {
    this.#endpoint = endpoint
    this.#ended.abort()
    await this.#listener.drain(WAKE_TIMEOUT_MS)
    await this.#listener.close()
  }

  /** Rejects the requests that wait for the wake, and keeps serving. */
  fail(cause: string): void {
    this.#failure = { cause, at: this.#options.clock.steady() }
    this.#attempt.abort()
    this.#attempt = new AbortController()
  }

  /** @param cause the error for the waiting requests. @default they are told to try again */
  async close(cause?: string): Promise<void> {
    this.#closeCause = cause
    this.#ended.abort()
    await this.connections.drain()
    await this.#listener.close()
  }

  async #handle(exchange: Exchange): Promise<void> {
    const { id, fairShare } = this.#options
    let release: (() => void) | undefined
    try {
      const query = new Query(exchange.query)
      const info = parseRequest(exchange.method, decodePath(exchange.path), query)
      // A watch with initial events is how client-go lists.
      const isWatch = info.verb === 'watch' && query.get('sendInitialEvents') !== 'true'
      if (!isWatch) exchange.holdListener?.()
      if (this.#endpoint === undefined) {
        if (this.#documents?.serve(exchange) === true) return
        if (isProbe(info)) return exchange.respond(200, { 'content-type': 'text/plain; charset=utf-8' }, 'ok')
        const caller = classifyCaller(exchange, this.#settings, this.#options.clock.now())
        if (caller === 'unknown') throw errors.unauthorized()
        if (caller === 'pod')
          throw errors.serviceUnavailable('the virtual cluster is asleep, and its own pods do not wake it')
        release = fairShare.admitLongRunning(id, estimateRequestBytes(exchange))
        if (isWatch && Number(query.get('resourceVersion')) > 0) return await this.#watch(exchange, query)
        const userAgent = exchange.headers['user-agent']
        // With Retry-After, client-go would repeat the request ten times before it reports the cause.
        if (isIgnored(this.#settings.ignoredClients, caller.name, userAgent))
          throw errors.serviceUnavailable(IGNORED_MESSAGE)
        if (isWatch)
          throw errors.serviceUnavailable(
            'the virtual cluster is asleep, and a watch does not wake it; list the objects first, which does',
          )
        await this.#wake(exchange, describeRequest(caller, userAgent))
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

  /** @throws StatusError if the wake fails, or has just failed */
  async #wake(exchange: Exchange, cause: string): Promise<void> {
    const { signal } = this.#attempt
    const isRecent = this.#failure !== undefined && this.#options.clock.steady() - this.#failure.at < FAILURE_TTL_MS
    if (!isRecent && !this.#ended.signal.aborted) {
      this.#options.onWake(cause)
      await this.#waitForEnd(exchange, WAKE_TIMEOUT_MS, signal)
    }
    if ((isRecent || signal.aborted) && !this.#ended.signal.aborted)
      throw errors.serviceUnavailable(this.#failure!.cause)
  }

  /** Nothing changes in a sleeping cluster, so the watch has no events. It ends with the wake, and the client resumes it. */
  async #watch(exchange: Exchange, query: Query): Promise<void> {
    const isProtobuf = exchange.headers['accept']?.startsWith(PROTOBUF_TYPE) === true
    const stream = exchange.stream(200, isProtobuf ? { 'content-type': `${PROTOBUF_TYPE};stream=watch` } : JSON_TYPE)
    const timeoutMs = Number(query.get('timeoutSeconds')) * 1000
    await this.#waitForEnd(exchange, timeoutMs > 0 ? Math.min(timeoutMs, MAX_WATCH_MS) : MAX_WATCH_MS)
    stream.end()
  }

  async #waitForEnd({ signal }: Exchange, timeoutMs: number, ...more: AbortSignal[]): Promise<void> {
    await pause(this.#options.clock, timeoutMs, AbortSignal.any([signal, this.#ended.signal, ...more])).catch(
      () => undefined,
    )
  }

  async #relay(exchange: Exchange): Promise<void> {
    if (exchange.signal.aborted) return
    if (this.#endpoint === undefined) {
      if (this.#closeCause !== undefined) throw errors.serviceUnavailable(this.#closeCause)
      if (this.#ended.signal.aborted) return rejectMoved(exchange)
      throw errors.serviceUnavailable('the virtual cluster is still waking up; see the status of its VirtualCluster', 1)
    }
    // The pods have yet to start, so there is nothing to connect to.
    if (exchange.headers['upgrade'] !== undefined)
      throw errors.serviceUnavailable('the virtual cluster has just woken up; try again', 1)
    await relay(exchange, this.#endpoint, this.#settings.identity, this.#options.clock.now())
  }
}
