/** The metrics.k8s.io API of a virtual cluster: its own pods and nodes, with the host's measurements. */
import type { StringMap } from '../../machinery/object.ts'
import { errors } from '../../machinery/status.ts'
import type { ResourceInfo } from '../../machinery/types/table.ts'
import type { Range } from '../../store/contract.ts'
import { objectOf, type Catalog, type ServedResource } from '../contract.ts'
import type { Query } from '../http/query.ts'
import type { Reply } from '../http/reply.ts'
import type { RequestInfo } from '../http/request.ts'
import { compileSelection } from '../registry/read/select.ts'
import type { ObjectName, ResourceUsage, UsageSource } from './contract.ts'

const GROUP = 'metrics.k8s.io'
const VERSION = 'v1beta1'
/** Number of objects to scan before yielding to other requests. */
const BETWEEN = 64

function served(resource: string, singular: string, kind: string, namespaced: boolean): ServedResource {
  const info: ResourceInfo = {
    group: GROUP,
    version: VERSION,
    resource,
    singular,
    kind,
    listKind: `${kind}List`,
    namespaced,
    verbs: ['get', 'list'],
    shortNames: [],
    categories: [],
    subresources: [],
    groupPriority: 100,
    versionPriority: 100,
  }
  return { info, prefix: '', subresources: new Map() }
}

const RESOURCES = [served('nodes', 'node', 'NodeMetrics', false), served('pods', 'pod', 'PodMetrics', true)]

/** Clusters without custom resources share one list, and so their documents. */
const lists = new WeakMap<readonly ServedResource[], readonly ServedResource[]>()

/** The catalog as discovery shows it. */
export function withUsage(catalog: Catalog): Catalog {
  return {
    get generation() {
      return catalog.generation
    },
    find: (group, version, resource) => catalog.find(group, version, resource),
    hasGroupVersion: (group, version) => catalog.hasGroupVersion(group, version),
    all() {
      const all = catalog.all()
      // A CRD or APIService already defines it.
      if (catalog.hasGroupVersion(GROUP, VERSION)) return all
      let list = lists.get(all)
      if (list === undefined) lists.set(all, (list = [...all, ...RESOURCES]))
      return list
    },
  }
}

export class UsageApi {
  readonly #range: Range
  readonly #catalog: Catalog
  readonly #source: UsageSource

  constructor(range: Range, catalog: Catalog, source: UsageSource) {
    this.#range = range
    this.#catalog = catalog
    this.#source = source
  }

  has({ resource }: RequestInfo): boolean {
    return resource?.group === GROUP && resource.version === VERSION && !this.#catalog.hasGroupVersion(GROUP, VERSION)
  }

  /** @throws StatusError */
  async serve({ verb, resource: resourceRequest }: RequestInfo, query: Query, reply: Reply): Promise<void> {
    const { resource = '', namespace = '', name = '', named = false, subresource = '' } = resourceRequest ?? {}
    const found = RESOURCES.find(({ info }) => info.resource === resource)
    if (found === undefined || subresource !== '') return reply.noSuchPath()
    if (!found.info.verbs.includes(verb)) throw errors.methodNotAllowed({ group: GROUP, resource }, verb)
    const kind = found.info.kind
    const selection = compileSelection(found, {
      labelSelector: query.get('labelSelector') ?? '',
      fieldSelector: query.get('fieldSelector') ?? '',
    })
    const about: (ObjectName & { readonly labels?: StringMap | undefined })[] = []
    for (const [i, entry] of this.#range
      .list(`core/${resource}/${namespace === '' ? '' : `${namespace}/`}`)
      .entries.entries()) {
      const pause = i % BETWEEN === 0 ? reply.seat?.yieldIfDue() : undefined
      if (pause !== undefined) await pause
      const { metadata } = objectOf(entry)
      if (named ? metadata.name === name : selection.matches(entry))
        about.push({ namespace: metadata.namespace ?? '', name: metadata.name!, labels: metadata.labels })
    }
    const names = about.map((one) => ({ namespace: one.namespace, name: one.name }))
    const used = names.length === 0 ? [] : await this.#source.used(resource as 'pods' | 'nodes', names)
    if (used === undefined)
      reply.warn('the host cluster has no metrics API, so the resource usage of pods and nodes is unavailable')
    const measured = about.flatMap((one, i) => (used?.[i] ? [{ ...one, used: used[i] }] : []))
    const type = { kind: named ? kind : `${kind}List`, apiVersion: `${GROUP}/${VERSION}` }
    if (!named) return reply.pieces(200, pieces(type, measured.map(itemOf)))
    if (measured[0] === undefined) throw errors.notFound({ group: GROUP, resource }, name)
    return reply.bytes(200, Buffer.from(`${JSON.stringify({ ...type, ...itemOf(measured[0]) })}\n`))
  }
}

function itemOf({
  namespace,
  name,
  labels,
  used,
}: ObjectName & { readonly labels?: StringMap | undefined; readonly used: ResourceUsage }): object {
  const about = { name, ...(namespace !== '' && { namespace }), ...(labels !== undefined && { labels }) }
  return { metadata: { ...about, creationTimestamp: used.timestamp }, ...used }
}

function* pieces(type: object, items: readonly object[]): Generator<Buffer> {
  yield Buffer.from(`${JSON.stringify({ ...type, metadata: {} }).slice(0, -1)},"items":[`)
  for (const [i, item] of items.entries()) yield Buffer.from(`${i === 0 ? '' : ','}${JSON.stringify(item)}`)
  yield Buffer.from(']}\n')
}
