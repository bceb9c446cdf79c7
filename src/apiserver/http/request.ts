/**
 * Derives Kubernetes' RequestInfo from the method, path and query. Authorization, fair sharing and routing all use this
 * one result.
 */
import { NODE_TUNNELS_PATH } from '../../client/node-tunnel/protocol.ts'
import { parseFieldSelector } from '../../machinery/selector/fields.ts'
import { isPathSegmentName } from '../../machinery/names.ts'
import { errors } from '../../machinery/status.ts'
import type { Query } from './query.ts'

export interface RequestInfo {
  /** Decoded, as authorization of non-resource paths sees it. */
  readonly path: string
  /** The Kubernetes verb for resource requests, otherwise the lower-case method. */
  readonly verb: string
  /** Absent for non-resource requests. */
  readonly resource?: ResourceRequest
}

export interface ResourceRequest {
  readonly group: string
  readonly version: string
  readonly resource: string
  readonly subresource: string
  readonly namespace: string
  /** The name from the path or, for a list or watch, from `fieldSelector=metadata.name=X`. */
  readonly name: string
  /** Whether the name is part of the path. */
  readonly named: boolean
  /** The path segments after the subresource. Only proxy requests have any. */
  readonly rest: readonly string[]
  /** Whether the request uses the deprecated `/api/v1/watch/…` path. */
  readonly legacyWatch: boolean
}

const NAMESPACE_SUBRESOURCES = new Set(['status', 'finalize'])

const VERBS: Readonly<Record<string, string>> = {
  POST: 'create',
  GET: 'get',
  HEAD: 'get',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
}

/** Percent-decodes a path as a whole, so that no segment can hold a slash. @throws StatusError 400 */
export function decodePath(path: string): string {
  let decoded = path
  if (path.includes('%')) {
    try {
      decoded = decodeURIComponent(path)
    } catch {
      throw errors.badRequest(`invalid URL escape in path ${JSON.stringify(path.slice(0, 200))}`)
    }
  }
  if (decoded.includes('\0')) throw errors.badRequest('invalid control character in URL')
  return decoded
}

/** Whether a path is normalized: no empty, `.` or `..` segment inside. The part after `/proxy/` is not checked. */
export function isClean(path: string): boolean {
  const proxy = path.indexOf('/proxy/')
  const head = proxy === -1 ? path : path.slice(0, proxy)
  return head.startsWith('/') && !head.includes('//') && !/\/\.\.?(\/|$)/.test(head)
}

/** @throws StatusError 400 for `/api/v1/watch` without a resource */
export function parseRequest(method: string, path: string, query: Query): RequestInfo {
  const other: RequestInfo = { path, verb: method.toLowerCase() }
  let parts = path.split('/').slice(1)
  if (parts.at(-1) === '') parts.pop()
  let group = ''
  if (parts[0] === 'api') parts = parts.slice(1)
  else if (parts[0] === 'apis') {
    group = parts[1] ?? ''
    parts = parts.slice(2)
  } else return other
  const version = parts[0] ?? ''
  if (parts.length < 2) return other
  parts = parts.slice(1)

  let verb = VERBS[method] ?? ''
  const special = parts[0] === 'watch' || parts[0] === 'proxy' ? parts[0] : undefined
  if (special !== undefined) {
    if (parts.length < 2) throw errors.badRequest(`unable to determine kind and namespace from url, ${path}`)
    verb = special
    parts = parts.slice(1)
  }

  let namespace = ''
  if (parts[0] === 'namespaces' && parts.length > 1) {
    namespace = parts[1]!
    if (parts.length > 2 && !NAMESPACE_SUBRESOURCES.has(parts[2]!)) parts = parts.slice(2)
  }
  const resource = parts[0]!
  let name = parts[1] ?? ''
  const named = name !== ''
  const subresource = special === undefined ? (parts[2] ?? '') : ''
  const rest = special === undefined ? parts.slice(3) : parts.slice(2)

  if (!named && verb === 'get') {
    verb = query.flag('watch') === true ? 'watch' : 'list'
  }
  if (!named && verb === 'delete') verb = 'deletecollection'
  if (!named && (verb === 'list' || verb === 'watch')) {
    name = selectedName(query.get('fieldSelector')) ?? ''
  }
  return {
    path,
    verb,
    resource: { group, version, resource, subresource, namespace, name, named, rest, legacyWatch: special === 'watch' },
  }
}

function selectedName(fieldSelector: string | undefined): string | undefined {
  if (fieldSelector === undefined || !fieldSelector.includes('metadata.name')) return undefined
  try {
    const term = parseFieldSelector(fieldSelector).find((t) => t.field === 'metadata.name' && t.operator === '=')
    return term !== undefined && isPathSegmentName(term.value).length === 0 ? term.value : undefined
  } catch {
    return undefined
  }
}

const LONG_SUBRESOURCES = new Set(['exec', 'attach', 'portforward', 'proxy', 'log'])

/** Whether a request is exempt from the timeout and counts as long-running in fair sharing. */
export function isLongRunning(info: RequestInfo): boolean {
  if (info.resource === undefined) return info.path.startsWith(NODE_TUNNELS_PATH)
  return info.verb === 'watch' || info.verb === 'proxy' || LONG_SUBRESOURCES.has(info.resource.subresource)
}
