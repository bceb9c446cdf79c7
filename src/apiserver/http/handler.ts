/**
 * The HTTP handler of one cluster: parses a request, authenticates the caller, waits for a fair-share seat and
 * dispatches the request. Every failure becomes a Status; the handler never throws.
 */
import { parseActorHeaders } from '../../client/actors.ts'
import { goDuration } from '../../machinery/duration.ts'
import { StatusError, errors } from '../../machinery/status.ts'
import { StoreError } from '../../store/error.ts'
import { describeAttemptedMethods, triedBy } from '../audit/auditor.ts'
import { isUrgent } from '../flowcontrol/classifier.ts'
import { attributeCall, isEngine, PROCESS_USER, SYNCER_USER } from '../authn/engine.ts'
import { impersonate } from '../authn/impersonation.ts'
import type { Attributes, UserInfo } from '../contract.ts'
import type { Exchange, Handler } from '../exchange.ts'
import type { HeldSeat } from '../fairshare/fairshare.ts'
import type { ClusterMetrics } from '../metrics/cluster.ts'
import type { FlowSeries } from '../metrics/flow.ts'
import type { RouteMetrics } from '../metrics/requests.ts'
import { IDLE_PATH, isActivity, isClient, isIgnored, isProbe, WORK_PATH } from './activity.ts'
import { authorizeRequest } from './authorize.ts'
import type { HandlerOptions } from './contract.ts'
import { bodyVerb, plainRoute } from './metrics/counting.ts'
import { serveNonResource, noSuchPath } from './nonresource.ts'
import { Query } from './query.ts'
import { Reply } from './reply.ts'
import { decodePath, isClean, isLongRunning, parseRequest } from './request.ts'
import type { RequestInfo } from './request.ts'
import { after } from './timers.ts'
import { serveResource } from './verbs.ts'
import { estimateRequestBytes, hasLargeHead } from './request-memory.ts'

const TIMEOUT = 60_000

/** Creates the handler of one cluster. The handler keeps no per-request state and owns no timer. */
export function createHandler(options: HandlerOptions): Handler {
  return async (exchange) => {
    const reply = new Reply(exchange, options.compresses)
    const started = performance.now()
    let failure: unknown
    let info: RequestInfo = { path: exchange.path, verb: exchange.method.toLowerCase() }
    try {
      const query = new Query(exchange.query)
      const path = decodePath(exchange.path)
      if (isClean(path)) {
        info = parseRequest(exchange.method, path, query)
        await respondInTime(options, info, query, reply)
      } else {
        noSuchPath(path, reply)
      }
    } catch (error) {
      failure = error instanceof StoreError ? unwritten(error) : error
      await fail(options, info, reply, failure)
    }
    reply.activity?.end(reply.isActive)
    if (reply.audit !== undefined) endAudit(reply, failure)
    if (options.metrics !== undefined) countEnd(options.metrics, info, reply, performance.now() - started)
  }
}

/** Maps a store failure to a Status. The store logs the details for the administrator, and clients retry. */
export function unwritten({ code }: StoreError): StatusError {
  // Clients repeat any request that has a Retry-After, so a write that may have taken effect must not have one.
  if (code === 'unknown')
    return errors.timeout('Timeout: the database has not confirmed the write, which may still take effect')
  if (code === 'unavailable') return errors.serviceUnavailable('the database is unavailable; try again later', 1)
  // These last until an administrator acts, and with a Retry-After kubectl would hide them for ten seconds.
  if (code === 'full') return errors.serviceUnavailable('the store is full; the host administrator must free space')
  if (code === 'rejected')
    return errors.serviceUnavailable(
      "the database cannot be used; the host administrator finds the cause in the manager's log",
    )
  const why = code === 'failed' ? 'cannot write to its disk' : 'is not accepting writes'
  return errors.serviceUnavailable(`the store ${why}; try again later`, 1)
}

/** @param took milliseconds */
function countEnd(metrics: ClusterMetrics, { verb, resource }: RequestInfo, reply: Reply, took: number): void {
  const { route, code, received, flow, seats, waited } = reply
  flow?.end(seats, 'regular', (took - waited) / 1000)
  if (route === undefined) return
  // The client disconnected before a response was sent.
  if (code === 0) return metrics.requests.aborted(route)
  route.done(code, took / 1000, (reply.externalMs + waited) / 1000)
  if (route.reads && resource?.legacyWatch !== true) route.observeResponse(reply.sent)
  const body = received === undefined ? undefined : bodyVerb(verb)
  if (body !== undefined) route.received(body, received!)
}

/**
 * The metrics route of a request that has not been dispatched yet. Labels come from the catalog, never from the client.
 */
function roughRoute(
  { api, metrics }: HandlerOptions,
  { resource: requested, verb }: RequestInfo,
): RouteMetrics | undefined {
  if (metrics === undefined || requested === undefined) return undefined
  const found = api.catalog.find(requested.group, requested.version, requested.resource)
  return found === undefined ? undefined : plainRoute(metrics, found, requested, verb)
}

async function fail(options: HandlerOptions, info: RequestInfo, reply: Reply, error: unknown): Promise<void> {
  // A list that is already being sent can only be aborted, so its client does not learn the cause.
  if (reply.started && error instanceof StatusError && error.code === 413)
    options.log.warn('aborted a response', { path: reply.exchange.path, error: error.message })
  if (reply.exchange.signal.aborted) return
  if (!(error instanceof StatusError)) {
    const fields = { verb: info.verb, path: reply.exchange.path, audit: reply.headers['audit-id'] }
    options.log.error('request failed', { ...fields, error: error instanceof Error ? error.stack : String(error) })
  }
  try {
    await reply.failure(error)
  } catch (again) {
    options.log.warn('failed to send the response', { path: reply.exchange.path, error: String(again) })
  }
}

/** Returns the request's timeout in milliseconds. @throws StatusError 400 for a malformed `timeout=` */
function timeoutOf(options: HandlerOptions, query: Query): number {
  const limit = options.requestTimeout ?? TIMEOUT
  const requested = query.get('timeout')
  if (requested === undefined || requested === '') return limit
  const duration = goDuration(requested)
  if (duration === undefined || duration < 0)
    throw errors.badRequest(
      `invalid timeout specified in the request URL - time: invalid duration ${JSON.stringify(requested)}`,
    )
  return duration === 0 ? limit : Math.min(duration, limit)
}

async function respondInTime(options: HandlerOptions, info: RequestInfo, query: Query, reply: Reply): Promise<void> {
  if (isLongRunning(info)) return respond(options, info, query, reply, undefined)
  reply.exchange.holdListener?.()
  const milliseconds = timeoutOf(options, query)
  const { promise: inTime, resolve, reject } = Promise.withResolvers<boolean>()
  const cancel = after(milliseconds, () => resolve(false))
  const work = respond(options, info, query, reply, performance.now() + milliseconds)
  work.then(() => resolve(true), reject)
  try {
    if (await inTime) return
  } finally {
    cancel()
  }
  // The verb keeps running after the timeout. Its seat is released when it finishes, and its result is discarded.
  const { metrics } = options
  const late = (status: 'ok' | 'error'): void => {
    metrics?.requests.late('rest-handler', status)
    metrics?.requests.late('timeout-handler', 'ok')
  }
  work.then(
    () => late('ok'),
    (error: unknown) => {
      late('error')
      options.log.warn('request failed after its deadline', { path: info.path, error: String(error) })
    },
  )
  const route = reply.route ?? roughRoute(options, info)
  if (route !== undefined) metrics?.requests.terminated(route, 504)
  throw errors.timeout('Timeout: request did not complete within the allotted timeout')
}

async function respond(
  options: HandlerOptions,
  info: RequestInfo,
  query: Query,
  reply: Reply,
  /** Undefined for long-running requests. */
  deadline: number | undefined,
): Promise<void> {
  const long = deadline === undefined
  const { exchange } = reply
  const user = await authenticateRequest(options, info, reply, long)
  if (user === SYNCER_USER && info.path === IDLE_PATH)
    return exchange.respond(200, { 'content-type': 'application/json' }, String(options.activity?.idleMs ?? 0))
  if (user === SYNCER_USER && info.path === WORK_PATH && options.activity !== undefined)
    return exchange.respond(200, { 'content-type': 'application/json' }, JSON.stringify(options.activity.reportWork()))
  const open =
    long || hasLargeHead(exchange)
      ? options.fairShare?.shares.admitLongRunning(options.fairShare.cluster, estimateRequestBytes(exchange))
      : undefined
  const counted = count(options, info, long)
  try {
    const flow = options.flows?.classify(attributesOf(info, user))
    if (flow !== undefined) {
      reply.headers['x-kubernetes-pf-flowschema-uid'] = flow.schemaUid
      reply.headers['x-kubernetes-pf-prioritylevel-uid'] = flow.levelUid
    }
    const seats = many(info) ? LIST_COST : 1
    const flowing = flow === undefined ? undefined : options.metrics?.flow.flow(flow.schema, flow.level)
    const requested = seat(options, info, exchange, seats, flow !== undefined && isUrgent(flow))
    const held =
      requested instanceof Promise ? await waitForSeat(options, info, reply, requested, seats, flowing) : requested
    reply.seat = held
    // The syncer has its own limits, and would only relist if its watch were aborted.
    if (user !== SYNCER_USER) reply.cluster = options.fairShare?.cluster
    flowing?.start(seats, reply.waited === 0 ? undefined : reply.waited / 1000)
    // A long-running request holds its seat only during setup, which takes one event-loop tick.
    if (long) {
      const from = performance.now()
      setImmediate(() => {
        held?.release()
        flowing?.end(seats, 'watch', (performance.now() - from) / 1000)
      })
    } else {
      reply.flow = flowing
      reply.seats = seats
    }
    try {
      const remote = options.aggregation?.find(info.path)
      if (options.upstream?.has(info, user) === true) {
        await options.upstream.serve(info, attributesOf(info, user), reply)
      } else if (remote !== undefined) {
        authorizeRequest(options, attributesOf(info, user), reply)
        // An aggregated server runs its own admission, which must see the user of a controller too.
        const actor = user === PROCESS_USER ? reply.attribution?.actor : undefined
        await options.aggregation!.proxy(remote, actor ?? user, reply)
      } else if (options.tunnels?.has(info.path) === true) {
        authorizeRequest(options, attributesOf(info, user), reply)
        await options.tunnels.serve(info.path, user, reply)
      } else if (options.usage?.has(info) === true) {
        authorizeRequest(options, attributesOf(info, user), reply)
        await options.usage.serve(info, query, reply)
      } else if (info.resource === undefined) await serveNonResource(options, info, query, user, reply)
      else await serveResource({ options, info, resourceRequest: info.resource, query, user, reply, deadline })
    } finally {
      reply.releaseBody()
      if (!long) held?.release()
    }
  } finally {
    counted?.()
    open?.()
  }
}

const READS: ReadonlySet<string> = new Set(['get', 'list', 'watch', 'head', 'options'])

/** Counts a request while it is in flight. */
function count(options: HandlerOptions, info: RequestInfo, long: boolean): (() => void) | undefined {
  const { metrics } = options
  if (metrics === undefined) return undefined
  if (!long) {
    const mutating = !READS.has(info.verb)
    metrics.requests.inFlight(mutating, 1)
    return () => metrics.requests.inFlight(mutating, -1)
  }
  const route = roughRoute(options, info)
  if (route === undefined) return undefined
  metrics.requests.longRunning(route, 1)
  return () => metrics.requests.longRunning(route, -1)
}

/** Waits for a seat and records the wait in the metrics. */
async function waitForSeat(
  options: HandlerOptions,
  info: RequestInfo,
  reply: Reply,
  requested: Promise<HeldSeat>,
  seats: number,
  flowing: FlowSeries | undefined,
): Promise<HeldSeat> {
  const requests = options.metrics?.requests
  const mutating = !READS.has(info.verb)
  const since = performance.now()
  flowing?.queued(seats)
  requests?.inQueue(mutating, 1)
  try {
    const held = await requested
    reply.waited = performance.now() - since
    return held
  } catch (error) {
    const waited = performance.now() - since
    const late = waited > 1000
    flowing?.reject(reply.exchange.signal.aborted ? 'cancelled' : late ? 'time-out' : 'queue-full', waited / 1000)
    const route = roughRoute(options, info)
    if (route !== undefined && error instanceof StatusError) {
      requests?.terminated(route, 429)
      requests?.dropped(route)
    }
    throw error
  } finally {
    flowing?.unqueued(seats)
    requests?.inQueue(mutating, -1)
  }
}

/** Seats taken by a request that touches many objects. Other requests take one. */
const LIST_COST = 4

function seat(
  { fairShare }: HandlerOptions,
  info: RequestInfo,
  exchange: Exchange,
  seats: number,
  urgent: boolean,
): HeldSeat | Promise<HeldSeat> | undefined {
  // Health probes must get a response even under load.
  if (fairShare === undefined || isProbe(info)) return undefined
  return fairShare.shares.admit(fairShare.cluster, new Cost(seats, urgent && seats === 1, exchange))
}

/** Whether a request touches many objects. */
const many = ({ resource, verb }: RequestInfo): boolean =>
  resource !== undefined && !resource.named && verb !== 'create'

/** Reads the abort signal lazily: the exchange creates it on first use, and only a queued request needs it. */
class Cost {
  readonly cost: number
  readonly urgent: boolean
  readonly #exchange: Exchange

  constructor(cost: number, urgent: boolean, exchange: Exchange) {
    this.cost = cost
    this.urgent = urgent
    this.#exchange = exchange
  }

  get bodyBytes(): number {
    return Number(this.#exchange.headers['content-length'] ?? 0)
  }

  get signal(): AbortSignal {
    return this.#exchange.signal
  }
}

/** The request as authorization sees it. */
function attributesOf(info: RequestInfo, user: UserInfo): Attributes {
  const { verb, path, resource: requested } = info
  if (requested === undefined) return { user, verb, path }
  const { group, version, resource, subresource, namespace, name } = requested
  return { user, verb, group, version, resource, subresource, namespace, name }
}

/** Returns the user that the request acts as. Starts the audit record once the caller is known. */
async function authenticateRequest(
  options: HandlerOptions,
  info: RequestInfo,
  reply: Reply,
  long: boolean,
): Promise<UserInfo> {
  const { exchange } = reply
  const requester = await authenticated(options, reply)
  const attributes = attributesOf(info, requester ?? unknownUser)
  if (requester !== undefined && isEngine(requester))
    reply.attribution = attributeCall(requester, parseActorHeaders(exchange.headers))
  if (options.audit !== undefined) {
    const audited = { ...attributes, user: reply.attribution?.actor ?? attributes.user }
    reply.audited(options.audit.start(exchange, reply.headers['audit-id']!, audited, requester !== undefined))
    if (requester === undefined) reply.audit?.status({ message: describeAttemptedMethods(exchange) })
    else reply.audit?.stage('RequestReceived')
    reply.announces = long || requester === undefined
  }
  if (requester === undefined) throw errors.unauthorized()
  reply.isActive =
    isActivity(info, requester) &&
    !isIgnored(options.activity?.ignoredClients, requester.name, exchange.headers['user-agent'])
  if (isClient(requester)) (reply.activity = options.activity)?.begin(reply.isActive)
  const as = impersonate(exchange.headers, attributes, options.api.authorizer, options.metrics?.access)
  if (as === undefined) return requester
  reply.attribution = undefined
  reply.audit?.impersonated(as.user, as.constraint)
  return as.user
}

/** Authenticates the caller and records the attempt in the metrics. */
async function authenticated({ authenticate, metrics }: HandlerOptions, reply: Reply): Promise<UserInfo | undefined> {
  const { exchange } = reply
  if (metrics === undefined) return authenticate(exchange, reply)
  const { access } = metrics
  const since = access.sampler.isDue() ? performance.now() : undefined
  const requested = authenticate(exchange, reply)
  const waits = requested instanceof Promise
  const from = since ?? (waits ? performance.now() : undefined)
  const requester = waits ? await requested : requested
  const took = from === undefined ? undefined : performance.now() - from
  if (requester !== undefined) access.authenticated('success', requester.name, took)
  else access.authenticated(triedBy(exchange).length > 0 ? 'error' : 'failure', '', took)
  return requester
}

const unknownUser: UserInfo = { name: '', groups: [] }

/** Emits the final audit event of a request. */
function endAudit(reply: Reply, failure: unknown): void {
  const { audit } = reply
  if (audit === undefined) return
  if (failure !== undefined && !(failure instanceof StatusError)) {
    audit.status({
      status: 'Failure',
      message: `APIServer panic'd: ${failure instanceof Error ? failure.message : 'unknown'}`,
      reason: 'InternalError',
      code: 500,
    })
    return audit.stage('Panic')
  }
  if (!audit.hasStatus) {
    if (reply.code === 0) audit.status({ status: 'Success', message: 'Connection closed early', code: 200 })
    else audit.code(reply.code)
    if (reply.announces) audit.stage('ResponseStarted')
  }
  // An unauthenticated request gets a single event, emitted when the response starts.
  if (!audit.isRejection) audit.stage('ResponseComplete')
}
