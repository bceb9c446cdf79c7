/** The syncer's access to the host: caches of the managed objects, and rate-limited writes with preconditions. */
import type { Clock } from '../../client/clock.ts'
import type { CachedState, Client, DeleteQuery, Informer, Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { isLegacyFormat } from '../translate/last-applied.ts'
import type { Descriptor, Tenant, LinkedService } from '../types.ts'
import { annotations, identityOf, labels, MANAGED_SELECTOR } from '../identity.ts'
import { endpointSlices } from '../resources/endpoint-slice.ts'
import { isIsolationPolicyName } from '../resources/network-policy.ts'
import { lacksRenamedLabels } from '../translate/metadata.ts'
import { listExtendedResources } from '../translate/node-resources.ts'
import type { ConcurrencyLimiter } from '../throttle/concurrency-limiter.ts'
import {
  descriptors,
  GATEWAY_KINDS,
  KINDS,
  kindsOf,
  isKindEnabled,
  SYNCED_ON_REFERENCE,
  type Kinds,
  type SyncedKind,
} from '../resources/registry.ts'
import { NodesOfPods } from './nodes-of-pods.ts'
import { EMPTY_INFORMER, OptionalInformer } from './optional-informer.ts'
import { statesOf } from './synced-revisions.ts'
import { getReferences } from '../resources/pod/references.ts'
import type { HostRules } from '../policy/host-rules.ts'
import { HostStorage, isStorageKind } from '../resources/storage/host-storage.ts'

const BY_CLUSTER = 'cluster'
/** Index of legacy pods by the objects that they refer to: `ConfigMap/namespace/name`. */
const BY_REFERENCE = 'reference'
/** Index of legacy pods that lack labels which selectors now use, by host namespace and by tenant. */
const UNLABELLED = 'unlabelled'
const BY_ADDRESS = 'address'

/** Index of the Services that are renamed on the host, by tenant and tenant namespace. */
const RENAMED = 'renamed'

/** Kinds that pods and claims refer to by name. */
const KINDS_WITH_SEALED_NAMES: ReadonlySet<SyncedKind> = new Set<SyncedKind>([
  ...SYNCED_ON_REFERENCE,
  'PersistentVolumeClaim',
  'VolumeSnapshot',
  'ResourceClaim',
])

export interface HostOptions {
  readonly client: Client
  readonly limiter: ConcurrencyLimiter
  readonly clock: Pick<Clock, 'now' | 'steady'>
  readonly rules: HostRules
  /** Restricts the caches to the virtual cluster with this state id. @default all clusters */
  readonly cluster?: string
}

export class Host {
  readonly client: Client
  readonly kinds: Kinds
  readonly informers: Readonly<Record<SyncedKind | 'Namespace' | 'ServiceAccount', Informer>>
  readonly nodes: Informer
  readonly storage: HostStorage
  readonly #limiter: ConcurrencyLimiter
  /** Clusters for which this process has created objects, until they are purged. */
  readonly #wrote = new Set<string>()
  /** Creations in flight, by cluster. */
  readonly #creating = new Map<string, Set<Promise<unknown>>>()
  /** Informers of the kinds that the host may not serve, or may forbid. */
  readonly #optional = new Map<SyncedKind, OptionalInformer>()
  /** Cached until a node changes. */
  #taints: readonly string[] | undefined
  /** Cached until a node's extended resources change. */
  #resources: ReadonlySet<string> | undefined

  constructor({ client, limiter, clock, rules, cluster }: HostOptions) {
    const kinds = kindsOf(rules)
    this.client = client
    this.kinds = kinds
    this.#limiter = limiter
    const scoped = (selector: string) => (cluster === undefined ? selector : `${selector},${labels.cluster}=${cluster}`)
    const managed = (resource: Resource, unmanaged = false) => {
      const informer = client.informer(resource, { labelSelector: scoped(MANAGED_SELECTOR), unmanaged })
      informer.addIndex(BY_CLUSTER, (object) => [object.metadata.labels?.[labels.cluster] ?? ''])
      return informer
    }
    const optional = (kind: SyncedKind): Informer => {
      if (!isKindEnabled(kind, rules)) return EMPTY_INFORMER
      const { resource, versions } = kinds.of(kind)
      const informer = new OptionalInformer(client, resource, scoped(selectorOf(resource)), versions)
      informer.addIndex(BY_CLUSTER, (object) => [object.metadata.labels?.[labels.cluster] ?? ''])
      this.#optional.set(kind, informer)
      return informer
    }
    this.informers = {
      Pod: managed(resources.pods, true),
      Service: managed(resources.services),
      ConfigMap: managed(resources.configmaps),
      Secret: managed(resources.secrets),
      PodDisruptionBudget: optional('PodDisruptionBudget'),
      PersistentVolumeClaim: optional('PersistentVolumeClaim'),
      EndpointSlice: optional('EndpointSlice'),
      NetworkPolicy: optional('NetworkPolicy'),
      Ingress: optional('Ingress'),
      VolumeSnapshot: optional('VolumeSnapshot'),
      ResourceClaim: optional('ResourceClaim'),
      ...(Object.fromEntries(GATEWAY_KINDS.map((kind) => [kind, optional(kind)])) as Record<(typeof GATEWAY_KINDS)[number], Informer>), // prettier-ignore
      ...Object.fromEntries(kinds.custom.map((kind) => [kind, optional(kind)])),
      Namespace: managed(resources.namespaces),
      ServiceAccount: managed(resources.serviceaccounts),
    }
    this.storage = new HostStorage(this.informers)
    this.informers.EndpointSlice.addIndex(BY_ADDRESS, (slice) => endpointSlices.addresses!(slice))
    this.informers.Service.addIndex(RENAMED, (service) => {
      const identity = identityOf(service)
      return identity === undefined || identity.name === service.metadata.name
        ? []
        : [`${identity.tenant}/${identity.namespace}`]
    })
    this.informers.Pod.addIndex(BY_REFERENCE, (pod) => (isLegacyFormat(pod) ? listLegacyReferences(pod) : []))
    this.informers.Pod.addIndex(UNLABELLED, (pod) => {
      const unwritten = isLegacyFormat(pod) && pod.metadata.annotations?.[annotations.parts] === undefined
      const identity = unwritten || lacksRenamedLabels(pod) ? identityOf(pod) : undefined
      return identity === undefined ? [] : [pod.metadata.namespace!, identity.tenant]
    })
    this.nodes =
      client.namespaces === undefined ? client.informer(resources.nodes) : new NodesOfPods(this.informers.Pod, clock)
    this.nodes.onEvent((event) => {
      this.#taints = undefined
      if (event.type !== 'update' || !equalJson(listExtendedResources(event.old), listExtendedResources(event.object)))
        this.#resources = undefined
    })
  }

  /** Names of the extended resources that nodes have. */
  resources(): ReadonlySet<string> {
    return (this.#resources ??= new Set(this.nodes.list().flatMap(listExtendedResources)))
  }

  /** Keys of the taints that nodes have. */
  taints(): readonly string[] {
    return (this.#taints ??= [
      ...new Set(
        this.nodes.list().flatMap((node) => (node['spec']?.taints ?? []).map((taint: { key: string }) => taint.key)),
      ),
    ])
  }

  async ready(): Promise<void> {
    await Promise.all([...Object.values(this.informers), this.nodes].map((i) => i.ready()))
  }

  /** Checks again which optional kinds the host serves and permits. */
  async refresh(): Promise<void> {
    for (const informer of this.#optional.values()) await informer.refresh()
  }

  /** Returns the resource of a kind, in the version that the host serves. */
  resource(kind: SyncedKind): Resource {
    return this.#optional.get(kind)?.resource ?? this.kinds.of(kind).resource
  }

  /** Returns why a kind is unavailable on the host, or undefined if it is available. */
  whyUnavailable(kind: SyncedKind): string | undefined {
    return this.#optional.get(kind)?.missing
  }

  /** Whether the cache of a kind is authoritative: an object that it lacks is not on the host. */
  isCacheAuthoritative(kind: SyncedKind): boolean {
    return this.whyUnavailable(kind) === undefined && this.informers[kind].synced
  }

  /** Returns the managed EndpointSlices that list an address. */
  endpointsAt(address: string): KubeObject[] {
    return this.informers.EndpointSlice.byIndex(BY_ADDRESS, address)
  }

  /** Finds the host object of a tenant object under either of its possible names, and checks its identity. */
  find(kind: SyncedKind, tenant: Tenant, namespace: string, name: string): KubeObject | undefined {
    if (isStorageKind(kind)) return this.storage.find(kind, tenant, namespace, name)
    for (const rank of [0, 1] as const) {
      const object = this.getByHostName(kind, tenant, namespace, name, hostName(kind, tenant, namespace, name, rank))
      if (object !== undefined) return object
    }
    return undefined
  }

  /** Returns the host object named `hostName` if it belongs to the tenant object. Copies under other names never match. */
  getByHostName(
    kind: SyncedKind,
    tenant: Tenant,
    namespace: string,
    name: string,
    hostName: string,
  ): KubeObject | undefined {
    const object = this.informers[kind].get(tenant.placement.namespace(namespace), hostName)
    const identity = object && identityOf(object)
    if (identity?.tenant !== tenant.uid || identity.namespace !== namespace || identity.name !== name) return undefined
    return object
  }

  /**
   * Returns the host names that a wanted tenant object must have. Legacy pods refer to the readable name of a
   * ConfigMap or Secret, so that copy is kept while they exist.
   */
  listHostNames(kind: SyncedKind, tenant: Tenant, namespace: string, name: string, uid = ''): readonly string[] {
    if (isStorageKind(kind)) return [this.storage.chooseName(kind, tenant, namespace, name, uid)]
    const first = hostName(kind, tenant, namespace, name, 0)
    const second = hostName(kind, tenant, namespace, name, 1)
    if (!SYNCED_ON_REFERENCE.has(kind))
      return [this.getByHostName(kind, tenant, namespace, name, second) === undefined ? first : second]
    return this.isReferred(kind, tenant.placement.namespace(namespace), second) ? [first, second] : [first]
  }

  /** Whether a legacy pod refers to a host object. */
  isReferred(kind: SyncedKind, namespace: string, name: string): boolean {
    return this.informers.Pod.byIndex(BY_REFERENCE, `${kind}/${namespace}/${name}`).length > 0
  }

  /** Returns the legacy pods that lack labels which selectors now use. @param scope a host namespace or a tenant's uid */
  listUnlabelledPods(scope: string): KubeObject[] {
    return this.informers.Pod.byIndex(UNLABELLED, scope)
  }

  /** Returns the Services of a tenant namespace that are renamed on the host. */
  renamedServices(tenant: string, namespace: string): LinkedService[] {
    return this.informers.Service.byIndex(RENAMED, `${tenant}/${namespace}`)
      .map((service) => ({ name: identityOf(service)!.name, spec: service['spec'] as KubeObject['spec'] }))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Returns a tenant's host objects of one kind. */
  listByTenant(kind: SyncedKind | 'Namespace' | 'ServiceAccount', tenant: string): KubeObject[] {
    return this.informers[kind].byIndex(BY_CLUSTER, tenant)
  }

  /** Returns the same objects as revisions, which are decoded only when read. */
  statesOfTenant(kind: SyncedKind, tenant: string): CachedState[] {
    return statesOf(this.informers[kind], BY_CLUSTER, tenant)
  }

  /** Whether a host namespace holds no synced object. */
  isNamespaceEmpty(namespace: string): boolean {
    return this.kinds.all.every((kind) => this.informers[kind].list(namespace).length === 0)
  }

  async create(resource: Resource, object: KubeObject): Promise<KubeObject> {
    const cluster = object.metadata.labels![labels.cluster]!
    this.#wrote.add(cluster)
    const creation = this.#limited(`create ${resource.resource}`, () =>
      this.client.create(resource, object, { ...namespaceQuery(object), unmanaged: resource === resources.pods }),
    )
    let all = this.#creating.get(cluster)
    if (all === undefined) this.#creating.set(cluster, (all = new Set()))
    all.add(creation)
    try {
      return await creation
    } finally {
      all.delete(creation)
      if (all.size === 0) this.#creating.delete(cluster)
    }
  }

  /** Whether this process has created an object for a cluster. */
  hasCreatedFor(cluster: string): boolean {
    return this.#wrote.has(cluster)
  }

  /** Drops the state of a purged cluster. */
  forget(cluster: string): void {
    this.#wrote.delete(cluster)
  }

  /** Resolves when no creation for a cluster is in flight. */
  async waitForCreations(cluster: string): Promise<void> {
    for (let all = this.#creating.get(cluster); all !== undefined; all = this.#creating.get(cluster))
      await Promise.allSettled(all)
  }

  patch(
    resource: Resource,
    object: KubeObject,
    type: 'merge' | 'strategic',
    body: object,
    subresource?: string,
  ): Promise<KubeObject> {
    const query = { ...namespaceQuery(object), ...(subresource !== undefined && { subresource }) }
    return this.#limited(`patch ${resource.resource}`, () =>
      this.client.patch(resource, object.metadata.name!, { type, body }, query),
    )
  }

  /** Lists a cluster's objects of one resource from the host's API server, bypassing the caches. */
  async listLive(resource: Resource, cluster: string): Promise<KubeObject[]> {
    const selector = `${selectorOf(resource)},${labels.cluster}=${cluster}`
    try {
      return (await this.client.list(resource, { labelSelector: selector })).items
    } catch (error) {
      // Core kinds are always available. An optional kind that is not served or is forbidden has nothing to wait for.
      if (resource.group !== '' && (isReason(error, 'NotFound') || isReason(error, 'Forbidden'))) return []
      throw error
    }
  }

  /**
   * Deletes the object with this uid, never a recreated one. Succeeds if the object is already gone.
   *
   * @param query with `unchanged`, the resourceVersion must match too, and a conflict is thrown
   */
  async delete(
    resource: Resource,
    object: KubeObject,
    { unchanged = false, ...query }: DeleteQuery & { unchanged?: boolean } = {},
  ): Promise<void> {
    const { uid, resourceVersion } = object.metadata as { uid: string; resourceVersion: string }
    try {
      await this.#limited(`delete ${resource.resource}`, () =>
        this.client.delete(resource, object.metadata.name!, {
          ...namespaceQuery(object),
          ...query,
          preconditions: { uid, ...(unchanged && { resourceVersion }) },
        }),
      )
    } catch (error) {
      if (!isReason(error, 'NotFound') && (unchanged || !isReason(error, 'Conflict'))) throw error
    }
  }

  /** @param kind a group of writes with similar latency */
  async #limited<T>(kind: string, call: () => Promise<T>): Promise<T> {
    await this.#limiter.acquire()
    const start = performance.now()
    let overloaded = false
    try {
      return await call()
    } catch (error) {
      overloaded = !(error instanceof StatusError) || error.code === 429 || error.code >= 500
      throw error
    } finally {
      this.#limiter.release(performance.now() - start, overloaded, kind)
    }
  }
}

/** Returns the label selector for the syncer's own objects of a resource. */
function selectorOf(resource: Resource): string {
  const own = KINDS.map((kind): Descriptor => descriptors[kind]).find(
    (one) => one.resource.resource === resource.resource && one.resource.group === resource.group,
  )?.selector
  return own === undefined ? MANAGED_SELECTOR : `${MANAGED_SELECTOR},${own}`
}

/** Returns an object's usual host name (rank 0) or its fallback name (rank 1). */
export function hostName(
  kind: SyncedKind,
  { placement }: Tenant,
  namespace: string,
  name: string,
  rank: 0 | 1,
): string {
  // Isolation policies have names that are invalid for tenant objects, and therefore on the host too.
  if (kind === 'NetworkPolicy' && isIsolationPolicyName(name))
    return placement.generatedName(namespace, `${name.replace(':', '-')}${rank === 0 ? '' : '-again'}`)
  const sealed = KINDS_WITH_SEALED_NAMES.has(kind) === (rank === 0)
  if (!sealed) return placement.name(namespace, name)
  return placement.sealedName(namespace, name, kind === 'Service' ? 63 : undefined)
}

/** Returns the ConfigMaps and Secrets that a legacy host pod refers to, as `Kind/namespace/name`. */
export function listLegacyReferences(pod: KubeObject): string[] {
  const { configMaps, secrets } = getReferences(pod)
  const namespace = pod.metadata.namespace!
  return [
    ...[...configMaps].map((name) => `ConfigMap/${namespace}/${name}`),
    ...[...secrets].map((name) => `Secret/${namespace}/${name}`),
  ]
}

function namespaceQuery(object: KubeObject): { namespace?: string } {
  return object.metadata.namespace === undefined ? {} : { namespace: object.metadata.namespace }
}
