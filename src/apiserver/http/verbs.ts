/** Resource requests: routes a path to a verb of the Api and turns the result into a response. */
import type { KubeObject } from '../../machinery/object.ts'
import { errors, success } from '../../machinery/status.ts'
import { UnreadablePatch } from '../contract.ts'
import type {
  Attributes,
  Call,
  Listed,
  PatchType,
  ServedResource,
  StoredObject,
  Target,
  UserInfo,
  WriteResult,
} from '../contract.ts'
import { objectBody, optionsBody, patchBody, patchType } from './body.ts'
import { listPieces, objectBytes } from './bytes.ts'
import { authorizeRequest } from './authorize.ts'
import { connectOptions } from './connect-options.ts'
import type { HandlerOptions } from './contract.ts'
import { resourceRoute, validationOf } from './metrics/counting.ts'
import { entryHasManyMembers, loadLarge } from '../large/offload.ts'
import { renderStored } from './large-objects.ts'
import { jsonPieces, listForm, prettyPieces, yamlPieces } from './list-formats.ts'
import { negotiate, negotiateWatch } from './negotiation.ts'
import type { Negotiated } from './negotiation.ts'
import { isBuiltinGroup, methodNotAllowed } from './nonresource.ts'
import { encodeStored, encodeStoredList, protobufPieces } from './protobuf.ts'
import { deleteOptions, listOptions, managerOf, watchOptions, writeOptions } from './parameters.ts'
import type { WriteOptions } from './parameters.ts'
import type { Query } from './query.ts'
import type { Reply } from './reply.ts'
import type { RequestInfo, ResourceRequest } from './request.ts'
import { hasTable, includeObject, transformObject, transformedForm } from './transform.ts'
import type { TableOptions } from './transform.ts'
import { serveWatch } from './watch.ts'

/** A resource request in flight. */
export interface Request {
  readonly options: HandlerOptions
  readonly info: RequestInfo
  readonly resourceRequest: ResourceRequest
  readonly query: Query
  readonly user: UserInfo
  readonly reply: Reply
  /** The deadline in milliseconds on the `performance.now` clock. @default never */
  readonly deadline: number | undefined
}

export const MAX_BODY_BYTES = 3 * 1024 * 1024
const WATCH_BUFFER_BYTES = 8 * 1024 * 1024

/** Serves a resource request. @throws StatusError */
export async function serveResource(request: Request): Promise<void> {
  const { resourceRequest, options } = request
  const resource = options.api.catalog.find(resourceRequest.group, resourceRequest.version, resourceRequest.resource)
  const known =
    resource !== undefined && (resourceRequest.subresource === '' || served(resource, resourceRequest.subresource))
  if (!known || wrongScope(resource, resourceRequest)) return unknown(request)
  const target: Target = {
    resource,
    namespace: resource.info.namespaced ? resourceRequest.namespace : '',
    name: resourceRequest.name,
    ...(resourceRequest.subresource === '' ? {} : { subresource: resourceRequest.subresource }),
  }
  if (resourceRequest.rest.length > 0 && !resourceRequest.legacyWatch && resourceRequest.subresource !== 'proxy')
    return unknown(request)
  const connector = options.connectors?.[`${resourceRequest.resource}/${resourceRequest.subresource}`]
  if (connector !== undefined && resourceRequest.group === '') return connect(request, target, connector)
  // HEAD has no route of its own upstream.
  if (!allows(target, resourceRequest, request.info.verb) || request.reply.exchange.method === 'HEAD') {
    authorize(request)
    throw methodNotAllowed()
  }
  return verb(request, target)
}

function served(resource: ServedResource, subresource: string): boolean {
  return resource.subresources.has(subresource)
}

/** Whether the request names a namespaced object without a namespace, or a cluster-scoped resource with one. */
function wrongScope(resource: ServedResource, resourceRequest: ResourceRequest): boolean {
  if (resource.info.namespaced) return resourceRequest.namespace === '' && resourceRequest.named
  return resourceRequest.namespace !== '' && resourceRequest.resource !== 'namespaces'
}

/** Responds 404, but only to authorized callers: with a Status for built-in groups, otherwise with plain text. */
function unknown(request: Request): void {
  authorize(request)
  if (isBuiltinGroup(request.resourceRequest.group)) throw errors.notFoundPath()
  request.reply.noSuchPath()
}

/** @throws StatusError 403 */
function authorize({ options, info, resourceRequest, user, reply, query }: Request, as = info.verb): void {
  const { group, version, resource, subresource, namespace, name } = resourceRequest
  const attributes: Attributes = {
    user,
    verb: as,
    group,
    version,
    resource,
    subresource,
    namespace,
    name,
    ...(query.has('fieldSelector') && { fieldSelector: query.get('fieldSelector')! }),
  }
  authorizeRequest(options, attributes, reply)
}

/** Attributes the request to its route in the metrics. */
function count({ options, info, resourceRequest, query, reply }: Request, target: Target, connects = false): void {
  const { metrics } = options
  const deprecated = deprecationOf(target.resource) !== undefined
  if (deprecated) reply.audit?.annotate('k8s.io/deprecated', 'true')
  if (metrics === undefined) return
  const contentType = reply.exchange.headers['content-type']
  reply.route = resourceRoute(metrics, target, { info, resourceRequest, query, contentType, connects })
  if (deprecated) metrics.requests.deprecated(reply.route)
  if (query.has('fieldValidation')) metrics.requests.validated(validationOf(query))
}

/** Whether the resource supports the verb, and the request has a name exactly if the verb needs one. */
function allows({ resource, ...target }: Target, resourceRequest: ResourceRequest, verb: string): boolean {
  const named = verb === 'get' || verb === 'update' || verb === 'patch' || verb === 'delete'
  const either = verb === 'watch'
  const nested = target.subresource !== undefined
  // Only list and watch work across all namespaces.
  const write = verb === 'create' || verb === 'deletecollection'
  if (write && resource.info.namespaced && resourceRequest.namespace === '') return false
  if (!either && resourceRequest.named !== (named || nested)) return false
  const subresource = target.subresource === undefined ? undefined : resource.subresources.get(target.subresource)
  const verbs = subresource === undefined ? resource.info.verbs : subresource.verbs
  return verbs.includes(verb)
}

async function connect(request: Request, target: Target, connector: NonNullable<HandlerOptions['connectors']>[string]) {
  const { reply, query, resourceRequest, info, options } = request
  const { subresource = '' } = target
  const kind = target.resource.subresources.get(subresource)
  // Connections are opened by GET or POST; a proxy takes every method.
  const taken = subresource === 'proxy' || (kind?.verbs ?? []).includes(info.verb)
  if (!taken || (subresource === 'log' && reply.exchange.method !== 'GET')) throw methodNotAllowed()
  authorize(request)
  count(request, target, true)
  // Reading a log is a get, not a connect request.
  const read = subresource === 'log' || kind === undefined
  if (!read && query.has('dryRun')) throw errors.badRequest('dryRun is not supported')
  const subpath = subresource === 'proxy' ? subpathOf(resourceRequest.rest, info.path) : undefined
  const object = read ? { metadata: {} } : connectOptions(kind, query, subpath)
  if (!read) await options.api.admitConnection(call(request), target, object as KubeObject)
  if (!read && subresource !== 'proxy') mayCreate(request)
  await connector({ reply, target, query, options: object as KubeObject, path: info.path })
}

/** Returns the path after `proxy`, including a trailing slash. */
function subpathOf(rest: readonly string[], path: string): string {
  const joined = rest.join('/')
  const rooted = joined === '' || joined.startsWith('/') ? joined : `/${joined}`
  return path.endsWith('/') && !rooted.endsWith('/') ? `${rooted}/` : rooted
}

/**
 * Requires the `create` verb, because a connection opened by GET (WebSocket) also runs commands.
 * @throws StatusError 403
 */
function mayCreate({ options, info, resourceRequest, user }: Request): void {
  if (info.verb === 'create') return
  const { group, version, resource, subresource, namespace, name } = resourceRequest
  const attributes = { user, verb: 'create', group, version, resource, subresource, namespace, name }
  const { allowed, reason } = options.api.authorizer.authorize(attributes)
  if (!allowed) throw errors.forbidden({ group, resource }, name, reason)
}

async function verb(request: Request, target: Target): Promise<void> {
  authorize(request)
  count(request, target)
  // An unsupported patch type is rejected at routing.
  if (request.info.verb === 'patch') patchType(request.reply.exchange.headers['content-type'], target)
  deprecation(request, target)
  switch (request.info.verb) {
    case 'get':
      return get(request, target)
    case 'list':
      return list(request, target)
    case 'watch':
      return watch(request, target)
    case 'create':
      return create(request, target)
    case 'update':
      return update(request, target)
    case 'patch':
      return patch(request, target)
    case 'delete':
      return remove(request, target)
    case 'deletecollection':
      return removeAll(request, target)
    default:
      throw methodNotAllowed()
  }
}

type Writable<T> = { -readonly [K in keyof T]: T[K] }

/**
 * The signal is created on first use, and most verbs never use it. All calls share this getter, because V8 turns an
 * object with a getter of its own into a hash table.
 */
const LAZY_SIGNAL: PropertyDescriptor = {
  enumerable: true,
  get(this: { readonly latency: Reply }): AbortSignal {
    return this.latency.exchange.signal
  },
}

function call(request: Request, write?: WriteOptions): Call {
  const { user, reply } = request
  const call: Writable<Call> = { user, warnings: reply.warnings, latency: reply, authorized: true }
  Object.defineProperty(call, 'signal', LAZY_SIGNAL)
  if (reply.attribution !== undefined) Object.assign(call, reply.attribution)
  if (reply.audit !== undefined) call.audit = reply.audit
  if (reply.seat !== undefined) call.seat = reply.seat
  if (reply.large) call.large = true
  if (reply.many) call.many = true
  if (reply.emptied !== undefined) call.emptied = reply.emptied
  if (request.deadline !== undefined) call.deadline = request.deadline
  if (write !== undefined) {
    if (write.fieldManager !== undefined) call.fieldManager = write.fieldManager
    call.dryRun = write.dryRun
    call.fieldValidation = write.fieldValidation
    call.options = write.given
  }
  return call
}

function accepted(request: Request, target: Target): Negotiated {
  const { accept } = request.reply.exchange.headers
  if (accept === undefined || accept === 'application/json') return negotiate(accept)
  const { verb } = request.info
  const list = verb === 'list' || verb === 'deletecollection'
  const custom = target.resource.custom !== undefined
  return negotiate(accept, {
    table: hasTable(target.resource, target.subresource ?? ''),
    metadata: true,
    kind: { name: goType(target.resource, list), list },
    custom,
    // The audit log records the response as JSON, so an audited response is not encoded as protobuf.
    messages: verb !== 'get' && !custom && request.reply.audit?.wantsResponse !== true,
  })
}

/** Returns the Go type name that upstream's messages use, such as `*core.ConfigMap`. */
function goType({ info, custom }: ServedResource, list: boolean): string {
  if (custom !== undefined) return list ? '*unstructured.UnstructuredList' : '*unstructured.Unstructured'
  return `*${info.group === '' ? 'core' : info.group.split('.', 1)[0]}.${list ? info.listKind : info.kind}`
}

function deprecation(request: Request, target: Target): void {
  const text = deprecationOf(target.resource)
  if (text === undefined) return
  // A request without an acceptable media type is rejected at routing, before the warning is added.
  if (request.info.verb !== 'watch') accepted(request, target)
  request.reply.warnings.push(text)
}

/** Returns the warning for clients of a deprecated resource. */
function deprecationOf({ info, custom }: ServedResource): string | undefined {
  if (custom?.deprecationWarning !== undefined) return custom.deprecationWarning
  if (info.group !== '' || (info.resource !== 'endpoints' && info.resource !== 'componentstatuses')) return undefined
  const instead = info.resource === 'endpoints' ? '; use discovery.k8s.io/v1 EndpointSlice' : ''
  const since = info.resource === 'endpoints' ? 'v1.33+' : 'v1.19+'
  return `v1 ${info.kind} is deprecated in ${since}${instead}`
}

async function respond(
  request: Request,
  target: Target,
  as: Negotiated,
  code: number,
  stored: StoredObject | WriteResult | { object: KubeObject },
) {
  const { reply, query, options } = request
  // One commit may have written many large objects, whose responses must not all be sent in the same tick.
  const pause = reply.large ? reply.seat?.yieldIfDue() : undefined
  if (pause !== undefined) await pause
  const entry =
    'entry' in stored && stored.entry !== undefined && entryHasManyMembers(stored.entry) ? stored.entry : undefined
  if (entry !== undefined && as.as !== undefined) await loadLarge(entry, reply.seat)
  // A Status is never transformed.
  if (as.as !== undefined && !isStatus(stored.object)) {
    const tableOptions = { version: as.version, include: includeObject(query), now: options.now() }
    const result = transformObject(target.resource, stored.object, as, tableOptions)
    return entry === undefined ? reply.object(code, result, as.encoding) : reply.long(code, result, as.encoding)
  }
  if (entry !== undefined && (as.encoding !== 'json' || reply.pretty)) {
    reply.audit?.responseBytes(entry.bytes)
    const bytes = await renderStored(entry, as.encoding === 'json' ? 'pretty' : as.encoding, reply.seat)
    return reply.bytes(code, bytes, undefined, as.encoding)
  }
  if (!('entry' in stored) || stored.entry === undefined) return reply.object(code, stored.object, as.encoding)
  if (as.encoding === 'protobuf') {
    reply.audit?.responseObject(stored.object)
    return reply.bytes(code, encodeStored(stored.entry, stored.object), undefined, 'protobuf')
  }
  if (as.encoding !== 'json' || reply.pretty) return reply.object(code, stored.object, as.encoding)
  return reply.bytes(code, objectBytes(stored.entry))
}

const isStatus = ({ kind, apiVersion }: KubeObject): boolean => kind === 'Status' && apiVersion === 'v1'

async function get(request: Request, target: Target): Promise<void> {
  const as = accepted(request, target)
  const at = request.query.get('resourceVersion')
  await respond(request, target, as, 200, await request.options.api.get(call(request), target, at))
}

async function list(request: Request, target: Target): Promise<void> {
  const { options, query } = request
  const as = accepted(request, target)
  const parameters = listOptions(query)
  const include = as.as === 'Table' ? includeObject(query) : 'Metadata'
  const listed = await options.api.list(call(request), target, parameters)
  await respondWithList(request, target, as, listed, { version: as.version, include, now: options.now() })
}

/** Whole objects in compact JSON and in protobuf are spliced from kept bytes. Other formats are rendered item by item. */
async function respondWithList(
  request: Request,
  target: Target,
  as: Negotiated,
  listed: Listed,
  tableOptions: TableOptions,
) {
  const { reply } = request
  if (as.as === undefined && as.encoding === 'json' && !reply.pretty)
    return reply.pieces(200, listPieces(target.resource, listed))
  if (as.as === undefined && as.encoding === 'protobuf')
    return reply.pieces(200, encodeStoredList(target.resource, listed, reply.seat), 'protobuf')
  const form =
    as.as === undefined
      ? listForm(target.resource, listed, reply.seat)
      : transformedForm(target.resource, listed, as, tableOptions, reply.seat)
  if (as.encoding === 'yaml') return reply.pieces(200, yamlPieces(form), 'yaml')
  if (as.encoding === 'protobuf') return reply.pieces(200, protobufPieces(form), 'protobuf')
  return reply.pieces(200, reply.pretty ? prettyPieces(form) : jsonPieces(form))
}

async function watch(request: Request, target: Target): Promise<void> {
  const { options, query, reply, resourceRequest } = request
  const negotiated = negotiateWatch(reply.exchange.headers['accept'], {
    table: hasTable(target.resource, ''),
    metadata: target.resource.info.verbs.includes('get'),
    custom: target.resource.custom !== undefined,
  })
  const parameters = watchOptions(query)
  // `/watch/…/pods/x` and GET of one object with watch=true watch that object.
  const single = resourceRequest.named ? `metadata.name=${resourceRequest.name}` : undefined
  const selector = [parameters.fieldSelector, single].filter((s) => s !== undefined).join(',')
  await serveWatch(
    {
      api: options.api,
      call: call(request),
      target,
      options: selector === '' ? parameters : { ...parameters, fieldSelector: selector },
      negotiated,
      include: negotiated.as === 'Table' ? includeObject(query) : 'Metadata',
      limit: options.watchBuffer ?? WATCH_BUFFER_BYTES,
      seat: reply.seat,
      ...(options.metrics !== undefined && {
        count: options.metrics.watches.of(target.resource.info, reply.route!.where[3]!),
      }),
      now: options.now,
      random: options.random,
    },
    reply,
  )
}

const bodyLimit = (request: Request): number => request.options.maxBody ?? MAX_BODY_BYTES

async function create(request: Request, target: Target): Promise<void> {
  const { query, reply, options } = request
  const as = accepted(request, target)
  const write = writeOptions(query, 'CreateOptions', reply.exchange.headers['user-agent'])
  const object = await objectBody(request.reply, target, write, bodyLimit(request), options.now())
  reply.audit?.requestObject(object)
  const written = await options.api.create(call(request, write), target, object)
  await respond(request, target, as, written.created ? 201 : 200, written)
}

async function update(request: Request, target: Target): Promise<void> {
  const { query, reply, options } = request
  const as = accepted(request, target)
  const write = writeOptions(query, 'UpdateOptions', reply.exchange.headers['user-agent'])
  const object = await objectBody(request.reply, target, write, bodyLimit(request), options.now())
  reply.audit?.requestObject(object)
  const written = await options.api.update(call(request, write), target, object)
  await respond(request, target, as, written.created ? 201 : 200, written)
}

async function patch(request: Request, target: Target): Promise<void> {
  const { query, reply, options } = request
  const as = accepted(request, target)
  const type: PatchType = patchType(reply.exchange.headers['content-type'], target)
  const write = writeOptions(query, 'PatchOptions', reply.exchange.headers['user-agent'], type === 'apply')
  const body = await patchBody(reply, type, write, bodyLimit(request))
  if (!(body instanceof UnreadablePatch)) reply.audit?.requestPatch(body)
  const written = await options.api.patch(call(request, write), target, type, body, write.force)
  await respond(request, target, as, written.created ? 201 : 200, written)
}

async function deletionBody({ reply, options }: Request): Promise<Record<string, unknown> | undefined> {
  const body = await optionsBody(reply, options.api.catalog, options.maxBody ?? MAX_BODY_BYTES)
  if (body !== undefined && reply.audit !== undefined) {
    const { metadata: _metadata, ...rest } = body
    reply.audit.requestObject({ ...rest, kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/__internal' })
  }
  return body
}

async function remove(request: Request, target: Target): Promise<void> {
  const { query, reply, options } = request
  const as = accepted(request, target)
  const resourceRequest = deleteOptions(query, await deletionBody(request))
  const { dryRun, orphanDependents, ...rest } = resourceRequest
  const result = await options.api.delete(Object.assign(deleting(request), { dryRun }), target, rest)
  if (result.pending !== undefined)
    return respond(request, target, as, orphanDependents === false ? 202 : 200, result.pending)
  if (result.deleted?.last !== undefined) return respond(request, target, as, 200, result.deleted.last)
  const { group, resource } = target.resource.info
  const details = { name: result.deleted?.name ?? target.name, ...(group === '' ? {} : { group }), kind: resource }
  const uid = result.deleted?.uid
  await reply.object(200, success(uid === undefined ? details : { ...details, uid }), as.encoding)
}

function deleting(request: Request): Call {
  const manager = managerOf(request.reply.exchange.headers['user-agent'])
  return manager === undefined ? call(request) : Object.assign(call(request), { fieldManager: manager })
}

async function removeAll(request: Request, target: Target): Promise<void> {
  const { query, options } = request
  const as = accepted(request, target)
  const parameters = listOptions(query)
  const resourceRequest = deleteOptions(query, await deletionBody(request))
  const { dryRun, orphanDependents: _orphan, ...rest } = resourceRequest
  const entries = await options.api.deleteCollection(
    Object.assign(deleting(request), { dryRun }),
    target,
    rest,
    parameters,
  )
  const last = entries.reduce((newest, entry) => Math.max(newest, entry.revision), 0)
  const listed = { entries, resourceVersion: last === 0 ? '' : String(last) }
  const tableOptions = { version: as.version, include: includeObject(query), now: options.now() }
  await respondWithList(request, target, as, listed, tableOptions)
}
