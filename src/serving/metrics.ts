/**
 * Serves Prometheus metrics. The loopback listener needs no authentication. In an installation, tenant pods can reach
 * the other port, so it uses TLS and requires either the configured token or one that may get /metrics on the host.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { pipeline } from 'node:stream/promises'
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import type { Client, Resource } from '../client/contract.ts'
import { createCa, issueCertificate } from '../machinery/pki/certificate.ts'
import { isReason } from '../machinery/status.ts'
import { CliError } from '../operations/errors.ts'
import type { Clock } from '../client/clock.ts'

const PATH = '/metrics'
const HEADERS = { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }
const SLICE_MS = 5
/** How long the result of a token review is cached. */
const REVIEW_TTL_MS = 60_000
/** Limits on cached tokens and on concurrent reviews, which bound the cost of requests with guessed tokens. */
const MAX_CACHED_TOKENS = 64
const MAX_CONCURRENT_REVIEWS = 4
const MAX_CONNECTIONS = 32

const TOKEN_REVIEWS: Resource = {
  group: 'authentication.k8s.io',
  version: 'v1',
  resource: 'tokenreviews',
  kind: 'TokenReview',
  namespaced: false,
}
const ACCESS_REVIEWS: Resource = {
  group: 'authorization.k8s.io',
  version: 'v1',
  resource: 'subjectaccessreviews',
  kind: 'SubjectAccessReview',
  namespaced: false,
}

/** Returns the pieces of a scrape. */
type Render = () => Iterable<string> | Promise<Iterable<string>>

/** Authorizes a request. Returns undefined to allow it, else the status code and body of the response. */
type Guard = (token: string) => Promise<readonly [code: number, text: string] | undefined>

export async function serveLocalMetrics(port: number, render: Render): Promise<Server> {
  return listen(createServer(createHandler(render)), port, '127.0.0.1')
}

export interface GuardedOptions {
  readonly port: number
  readonly host: Client
  /** The only bearer token that is accepted. @default the host reviews each token */
  readonly token?: string
  readonly clock: Pick<Clock, 'now' | 'steady'>
  readonly render: Render
}

export async function serveGuardedMetrics({ port, host, token, clock, render }: GuardedOptions): Promise<Server> {
  const ca = createCa({ commonName: 'tenantry-metrics-ca', now: clock.now() })
  const { certificate: cert, key } = issueCertificate(ca, {
    commonName: 'tenantry-metrics',
    usage: 'server',
    now: clock.now(),
  })
  const guard = token === undefined ? createReviewGuard(host, clock) : createTokenGuard(token)
  const server = createTlsServer({ cert, key }, createHandler(render, guard))
  server.maxConnections = MAX_CONNECTIONS
  server.headersTimeout = 5000
  server.requestTimeout = 5000
  return listen(server, port, '::')
}

async function listen(server: Server, port: number, address: string): Promise<Server> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(new CliError(`cannot serve metrics on port ${port}: ${error.message}`)))
    server.listen(port, address, resolve)
  })
  // The listener must not keep the process alive after the manager has stopped.
  return server.unref()
}

function createHandler(render: Render, guard?: Guard): RequestListener {
  return (request, response) => {
    const end = (code: number, text: string): void => {
      response.writeHead(code, HEADERS).end(text)
    }
    if (request.method !== 'GET' || request.url !== PATH) return end(404, `metrics are at ${PATH}\n`)
    const [, token = ''] = /^Bearer (\S+)$/i.exec(request.headers.authorization ?? '') ?? []
    Promise.resolve(guard?.(token)).then(
      async (rejection) => {
        if (rejection !== undefined) return end(rejection[0], `${rejection[1]}\n`)
        const pieces = await render()
        // A failure closes the connection, so the scraper notices it.
        await pipeline(joinInSlices(pieces), response.writeHead(200, HEADERS)).catch(() => undefined)
      },
      () => end(503, 'the host cluster could not review the token'),
    )
  }
}

/** Each virtual cluster has several series, so a scrape takes many event-loop ticks. */
export async function* joinInSlices(pieces: Iterable<string>): AsyncGenerator<string> {
  let [chunk, endsAt] = ['', performance.now() + SLICE_MS]
  for (const piece of pieces) {
    chunk += piece
    if (performance.now() < endsAt) continue
    yield chunk
    await yieldToOthers()
    ;[chunk, endsAt] = ['', performance.now() + SLICE_MS]
  }
  yield chunk
}

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()

function createTokenGuard(token: string): Guard {
  const wanted = digest(token)
  return async (presented) => (timingSafeEqual(digest(presented), wanted) ? undefined : [401, 'invalid bearer token'])
}

/** Allows the users who may get /metrics on the host's API server. */
function createReviewGuard(host: Client, clock: Pick<Clock, 'steady'>): Guard {
  const decisions = new Map<string, { readonly until: number; readonly decision: ReturnType<Guard> }>()
  let inFlight = 0
  return async (token) => {
    if (token === '') return [401, 'a bearer token of the host cluster is required']
    const id = digest(token).toString('base64')
    const before = decisions.get(id)
    if (before !== undefined && before.until > clock.steady()) return before.decision
    if (inFlight >= MAX_CONCURRENT_REVIEWS) return [429, 'too many token reviews in progress']
    inFlight++
    const decision = review(host, token).finally(() => inFlight--)
    decisions.delete(id)
    for (const oldest of decisions.keys()) if (decisions.size >= MAX_CACHED_TOKENS) decisions.delete(oldest)
    decisions.set(id, { until: clock.steady() + REVIEW_TTL_MS, decision })
    decision.catch(() => decisions.delete(id))
    return decision
  }
}

interface User {
  readonly username: string
  readonly uid?: string
  readonly groups?: readonly string[]
  readonly extra?: object
}

async function review(host: Client, token: string): ReturnType<Guard> {
  try {
    const { status } = await host.create(TOKEN_REVIEWS, { metadata: {}, spec: { token } })
    const { authenticated, user } = status as { readonly authenticated?: boolean; readonly user: User }
    if (authenticated !== true) return [401, 'the host cluster rejected the token']
    const { username, ...rest } = user
    const spec = { user: username, ...rest, nonResourceAttributes: { path: PATH, verb: 'get' } }
    const access = await host.create(ACCESS_REVIEWS, { metadata: {}, spec })
    if (access['status'].allowed === true) return undefined
    return [403, `${username} may not get the nonResourceURL ${PATH} in the host cluster`]
  } catch (error) {
    if (!isReason(error, 'Forbidden')) throw error
    return [
      503,
      'the manager has no permission to review tokens on the host cluster; configure a token with metrics.tokenSecret',
    ]
  }
}
