/** Maps requests to the route labels of the request metrics, as upstream's handlers do. */
import type { ServedResource, Target } from '../../contract.ts'
import type { ClusterMetrics } from '../../metrics/cluster.ts'
import type { Route, RouteMetrics } from '../../metrics/requests.ts'
import type { Query } from '../query.ts'
import type { RequestInfo, ResourceRequest } from '../request.ts'

const VERBS: Readonly<Record<string, string>> = {
  get: 'GET',
  list: 'LIST',
  watch: 'WATCH',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETE',
}

/** The verbs that have a body, with their label in the body size metric. */
const BODIES: Readonly<Record<string, string>> = {
  create: 'create',
  update: 'update',
  patch: 'patch',
  delete: 'delete',
  deletecollection: 'delete_collection',
}

/** Prefixes of the non-resource paths that are counted. Upstream counts no others. */
const PATHS: ReadonlyMap<string, string> = new Map([
  ['/healthz', '/healthz'],
  ['/livez', '/livez'],
  ['/readyz', '/readyz'],
  ['/metrics', '/metrics'],
  ['/openapi/v3', 'openapi/v3'],
])

/** The request properties that determine its route. */
export interface Routed {
  readonly info: RequestInfo
  readonly resourceRequest: ResourceRequest
  readonly query: Query
  readonly contentType: string | undefined
  /** Whether the request is a connect request. */
  readonly connects: boolean
}

/** The route of a resource request. */
export function resourceRoute(metrics: ClusterMetrics, { resource }: Target, routed: Routed): RouteMetrics {
  const { query, resourceRequest: request } = routed
  const dryRun = query.has('dryRun') ? (query.all('dryRun').every((value) => value === 'All') ? 'All' : 'invalid') : ''
  return metrics.requests.route(resource, routeOf(resource, request, verbOf(routed), routed.info.verb), dryRun)
}

/** Returns the `verb` label. */
function verbOf({ info: { verb }, query, contentType, connects }: Routed): string {
  if (connects) return 'CONNECT'
  if (verb === 'patch' && contentType?.startsWith('application/apply-patch') === true) return 'APPLY'
  // Upstream labels this request WATCH, although a GET of one object never starts a watch.
  if (verb === 'get' && query.has('watch') && query.flag('watch') !== false) return 'WATCH'
  return VERBS[verb] ?? 'other'
}

function routeOf({ info }: ServedResource, request: ResourceRequest, verb: string, kind: string): Route {
  const { subresource } = request
  return { info, verb, subresource, scope: scopeOf(request, verb), endless: kind === 'watch' }
}

/** Returns the `scope` label: resource, namespace or cluster. */
function scopeOf({ named, namespace, resource }: ResourceRequest, verb: string): Route['scope'] {
  if (named || verb === 'POST' || verb === 'CONNECT') return 'resource'
  return namespace === '' || resource === 'namespaces' ? 'cluster' : 'namespace'
}

/** The route for a request to a known resource that ended before it was routed. */
export function plainRoute(
  metrics: ClusterMetrics,
  resource: ServedResource,
  request: ResourceRequest,
  verb: string,
): RouteMetrics {
  const { subresources } = resource
  const subresource = subresources.has(request.subresource) ? request.subresource : ''
  return metrics.requests.route(resource, routeOf(resource, { ...request, subresource }, VERBS[verb] ?? 'other', verb))
}

/** Returns undefined for a path that is not counted. */
export function pathRoute(metrics: ClusterMetrics, path: string): RouteMetrics | undefined {
  const subresource = PATHS.get(path) ?? (path.startsWith('/openapi/v3/') ? 'openapi/v3/' : undefined)
  if (subresource === undefined) return undefined
  return metrics.requests.route(PATHS, { info: undefined, verb: 'GET', subresource, scope: '', endless: false })
}

const VALIDATIONS: ReadonlySet<string> = new Set(['Ignore', 'Warn', 'Strict'])

/** Returns the label for the requested field validation. */
export function validationOf(query: Query): string {
  const request = query.all('fieldValidation')
  if (request.length !== 1) return 'invalid'
  return VALIDATIONS.has(request[0]!) ? request[0]! : 'invalid'
}

/** Returns the verb's label in the body size metric, or undefined for a verb without a body. */
export function bodyVerb(verb: string): string | undefined {
  return BODIES[verb]
}
