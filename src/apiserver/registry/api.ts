/** The verbs of one cluster over its keyspace: authorization, then admission, then the registry. */
import { randomUUID } from 'node:crypto'
import type { Api, Authorizer, Call, Target } from '../contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { firstAddress } from '../../machinery/ip.ts'
import { errors } from '../../machinery/status.ts'
import type { ResourceInfo } from '../../machinery/types/table.ts'
import { typeTable } from '../../machinery/types/index.ts'
import type { Range } from '../../store/contract.ts'
import { createChain } from '../admission/chain.ts'
import type { AdmissionPlugin, ClusterState } from '../admission/contract.ts'
import { defaultPlugins } from '../admission/plugins.ts'
import { ClusterMetrics } from '../metrics/cluster.ts'
import { bindPod } from '../subresources/binding.ts'
import type { TokenIssuer } from '../subresources/finder.ts'
import { createFinder } from '../subresources/finder.ts'
import { authorize, requireVerb } from './authorize.ts'
import type { BookmarkTicker } from './read/bookmarks.ts'
import { processBookmarks } from './read/bookmarks.ts'
import type { LiveCatalog } from './catalog.ts'
import { createCatalog } from './catalog.ts'
import { stateOf } from './cluster-state.ts'
import { admitConnection } from './connection.ts'
import type { Core } from './core.ts'
import { EventExpiry } from './delete/event-expiry.ts'
import { createObject, prepareReview } from './write/create.ts'
import { deleteObjects } from './delete/collection.ts'
import { deleteObject } from './delete/delete.ts'
import { getObject } from './read/get.ts'
import type { PortPool, ServiceIps } from './services/ip-pool.ts'
import { ipPool, portPool } from './services/ip-pool.ts'
import { parseResourceVersion } from './read/list-options.ts'
import { listObjects } from './read/list.ts'
import { patchObject } from './patch/patch.ts'
import { createServiceAllocator } from './services/allocator.ts'
import type { ServiceHost } from './services/host.ts'
import { hostedServices } from './services/host.ts'
import { createOwnRangeAllocator } from './services/own-range.ts'
import { StoreLimiter, type StoreLimits } from './store-limit.ts'
import { buildUnstoredResult } from './stored.ts'
import type { Created } from './subresource.ts'
import { updateObject } from './write/update.ts'
import { watchObjects } from './read/watch.ts'

/** Evaluates a review (TokenReview, SubjectAccessReview …) and returns the request with its status. */
export type Reviewer = (call: Call, review: KubeObject, namespace: string) => Promise<KubeObject> | KubeObject

export interface ApiOptions {
  readonly range: Range
  readonly authorizer: Authorizer
  /** Built-in resources. @default all of the type table */
  readonly resources?: readonly ResourceInfo[]
  /** @default upstream's chain without escalation check: see `defaultPlugins` */
  readonly plugins?: readonly AdmissionPlugin[]
  /** By `group/resource`: `authorization.k8s.io/subjectaccessreviews`. A resource without a reviewer returns 404. */
  readonly reviewers?: ReadonlyMap<string, Reviewer>
  /** @default none: serviceaccounts/token returns 404 */
  readonly issueToken?: TokenIssuer
  /** IPv4 range of the cluster IPs. @default '10.96.0.0/16' */
  readonly serviceCidr?: string
  /** Another source of cluster IPs than the range, such as the host's. @default a pool over `serviceCidr` */
  readonly serviceIps?: ServiceIps
  /** @default 30000–32767 */
  readonly nodePorts?: PortPool
  /** Allocates the addresses and ports of Services instead of the local ranges. @default none */
  readonly serviceHost?: ServiceHost
  /** With `serviceHost`: cluster IPs come from `serviceCidr`, and only ports from the host. @default false */
  readonly ownsServiceCidr?: boolean
  /** @default the cluster may store any amount */
  readonly storeLimits?: StoreLimits
  /** @default the process's */
  readonly bookmarks?: BookmarkTicker
  /** Milliseconds since the epoch. @default the system's clock */
  readonly now?: () => number
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number
  /** @default a private instance that is not exposed */
  readonly metrics?: ClusterMetrics
  /** @default crypto.randomUUID */
  readonly uuid?: () => string
}

/** The API of a cluster whose catalog can change. */
export interface Registry extends Api {
  readonly catalog: LiveCatalog
  readonly range: Range
  readonly events: EventExpiry
  /** With `limiter`, for writes that reach the keyspace without these verbs. */
  readonly state: ClusterState
  readonly limiter: Core['limiter']
  /** Ends all watches, so that their clients can resume from the current revision on a server without history. */
  finishWatches(): void
}

export function createApi(options: ApiOptions): Registry {
  const { range, authorizer, now = Date.now, random = Math.random, metrics = new ClusterMetrics() } = options
  const catalog = createCatalog(options.resources ?? typeTable.resources)
  const { serviceCidr = '10.96.0.0/16', serviceHost } = options
  const makePools = () => ({
    ips: options.serviceIps ?? ipPool(serviceCidr, random),
    ports: options.nodePorts ?? portPool(30_000, 32_767, random),
  })
  const services =
    serviceHost === undefined
      ? createServiceAllocator(range, makePools)
      : options.ownsServiceCidr === true
        ? createOwnRangeAllocator(
            createServiceAllocator(range, makePools, false),
            serviceHost,
            firstAddress(serviceCidr),
          )
        : hostedServices(serviceHost, firstAddress(serviceCidr))
  const core: Core = {
    range,
    catalog,
    authorizer,
    admission: createChain(options.plugins ?? defaultPlugins({}), metrics),
    metrics,
    services,
    bookmarks: options.bookmarks ?? processBookmarks,
    watches: new Set(),
    now,
    random,
    events: new EventExpiry(range, now),
    ...(options.storeLimits !== undefined && { limiter: new StoreLimiter(range, options.storeLimits) }),
    uuid: options.uuid ?? randomUUID,
  }
  const find = createFinder(options.issueToken)
  /** Checks that the verb is served and that the user is authorized. */
  const enter = (call: Call, verb: string, target: Target, name = target.name, fieldSelector = ''): void => {
    requireVerb(target.resource, verb, target.subresource)
    if (call.authorized !== true) authorize(authorizer, call, verb, target, name, fieldSelector)
  }

  return {
    catalog,
    authorizer,
    range,
    events: core.events,
    get state() {
      return stateOf(core)
    },
    limiter: core.limiter,
    finishWatches: () => Array.from(core.watches).forEach((finish) => finish()),
    async get(call, target, at) {
      enter(call, 'get', target)
      // Upstream reads Events from its store and everything else from a cache, which has its own error messages.
      const events = target.resource.prefix === 'core/events/'
      const requested = parseResourceVersion(at, events ? undefined : errors.unknown)
      if (requested !== undefined && requested > range.revision)
        throw errors.tooLargeResourceVersion(requested, range.revision, events ? undefined : 1)
      const part = find(target)
      const got = getObject(core, call, target)
      const found = got instanceof Promise ? await got : got
      if (part?.view === undefined) return found
      const { key, revision, created } = found.entry
      return buildUnstoredResult(part.view(found.object, target), key, revision, created)
    },
    async list(call, target, query) {
      enter(call, 'list', target, nameIn(query.fieldSelector), query.fieldSelector)
      return listObjects(core, call, target, query)
    },
    watch(call, target, query, listener, onEnd) {
      enter(call, 'watch', target, nameIn(query.fieldSelector), query.fieldSelector)
      return watchObjects(core, target, query, listener, onEnd)
    },
    async create(call, target, object) {
      enter(call, 'create', target, (target.subresource ?? '') === '' ? '' : target.name)
      object.metadata ??= {}
      const part = find(target)
      if (part !== undefined) {
        if (part.create === undefined) throw errors.notFoundPath()
        return part.create(core, call, target, object)
      }
      return createVirtual(core, options.reviewers, call, target, object) ?? createObject(core, call, target, object)
    },
    async update(call, target, object) {
      enter(call, 'update', target)
      return updateObject(core, call, target, object, find(target))
    },
    async patch(call, target, type, body, force) {
      enter(call, 'patch', target)
      return patchObject(core, call, target, type, body, find(target), force)
    },
    async delete(call, target, deletion) {
      enter(call, 'delete', target)
      return deleteObject(core, call, target, deletion)
    },
    admitConnection: (call, target, requested) => admitConnection(core, call, target, requested),
    async deleteCollection(call, target, deletion, query) {
      enter(call, 'deletecollection', target)
      return deleteObjects(core, call, target, deletion, query)
    },
  }
}

/** `metadata.name=x` names the object of a list or watch, so that rules with resourceNames can allow it. */
function nameIn(fieldSelector: string | undefined): string {
  const match = fieldSelector === undefined ? null : /(?:^|,)metadata\.name==?([^,=]*)(?:,|$)/.exec(fieldSelector)
  return match?.[1] ?? ''
}

/** Resources that are commands: reviews and bindings. Undefined for those that are stored. */
function createVirtual(
  core: Core,
  reviewers: ReadonlyMap<string, Reviewer> | undefined,
  call: Call,
  target: Target,
  object: KubeObject,
): Promise<Created> | undefined {
  const { info } = target.resource
  if (info.verbs.includes('get') || info.verbs.includes('list')) return undefined
  if (info.group === '' && info.resource === 'bindings') {
    const pods = core.catalog.find('', 'v1', 'pods')!
    return bindPod(
      core,
      call,
      { resource: pods, namespace: target.namespace, name: object.metadata.name ?? '' },
      object,
      target,
    )
  }
  const review = reviewers?.get(`${info.group}/${info.resource}`)
  if (review === undefined) throw errors.notFoundPath()
  return prepareReview(core, call, target, object)
    .then(() => review(call, object, target.namespace))
    .then((result) => ({ object: result, created: true }))
}
