/** Keys of objects in a keyspace: `<group or core>/<resource>/<namespace or empty>/<name>`. */
import type { ServedResource, Target } from '../contract.ts'
import { errors } from '../../machinery/status.ts'
import { INTERNAL_GROUP } from '../../machinery/kinds/crd/reserved.ts'
import { isPathSegmentName } from '../../machinery/names.ts'

/** The prefix of a resource's keys. Events have one store under both of their groups. */
export function prefixOf(group: string, resource: string): string {
  if (resource === 'events' && group === 'events.k8s.io') return 'core/events/'
  return `${group === '' ? 'core' : group}/${resource}/`
}

/** Whether names from free text, such as a quota, stay clear of internal data and of the prefixes of the core group. */
export function isApiResourceName({ group, resource }: { readonly group: string; readonly resource: string }): boolean {
  return group !== 'core' && group !== INTERNAL_GROUP && !(group + resource).includes('/')
}

/**
 * The key of one object. A name cannot contain `/`, so it cannot escape its resource's prefix.
 * @throws StatusError 400 with upstream's message
 */
export function keyOf(served: ServedResource, namespace: string, name: string): string {
  if (served.info.namespaced) {
    if (namespace === '') throw errors.badRequest('Namespace parameter required.')
    if (namespace.includes('/')) throw errors.badRequest(`Namespace parameter invalid: ${JSON.stringify(namespace)}`)
  }
  if (name === '') throw errors.badRequest('Name parameter required.')
  const wrong = isPathSegmentName(name)
  if (wrong.length > 0) {
    throw errors.badRequest(`Name parameter invalid: ${JSON.stringify(name)}: ${wrong.join(';')}`)
  }
  return `${served.prefix}${served.info.namespaced ? namespace : ''}/${name}`
}

const RENAMED: Readonly<Record<string, string>> = {
  'core/endpoints/': 'services/endpoints',
  'core/nodes/': 'minions',
  'core/replicationcontrollers/': 'controllers',
  'core/services/': 'services/specs',
  'networking.k8s.io/ingresses/': 'ingress',
}
const GROUPED: ReadonlySet<string> = new Set(['apiextensions.k8s.io', 'apiregistration.k8s.io'])

/** The prefix of a resource's keys in upstream's etcd, below `--etcd-prefix`. */
export function upstreamPrefix({ info, custom, prefix }: ServedResource): string {
  const grouped = custom !== undefined || GROUPED.has(info.group)
  return `/${RENAMED[prefix] ?? (grouped ? `${info.group}/${info.resource}` : info.resource)}/`
}

/** The object's key in upstream's etcd, which some of upstream's errors include. */
export function upstreamKey({ resource, namespace, name }: Target): string {
  return upstreamPrefix(resource) + (resource.info.namespaced ? `${namespace}/${name}` : name)
}

/** The prefix of a list: one namespace, or everything. */
export function listPrefix(served: ServedResource, namespace: string): string {
  if (namespace === '' || !served.info.namespaced) return served.prefix
  if (namespace.includes('/')) throw errors.badRequest(`Namespace parameter invalid: ${JSON.stringify(namespace)}`)
  return `${served.prefix}${namespace}/`
}
