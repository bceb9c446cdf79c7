/** The lookups for one tenant, in its own caches and in the host's. */
import { findNewestDefault } from '../../apiserver/admission/defaults/class.ts'
import { mirrorsHostService } from '../../apiserver/registry/services/host-service.ts'
import type { Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { listKeys } from '../../controllers/affected.ts'
import type { Node } from '../../controllers/objects.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { labelSelectorOf, matchesLabels, type LabelSelectorObject } from '../../machinery/selector/labels.ts'
import type {
  GeneratedSecret,
  Tenant,
  TenantView,
  ClassKind,
  ReferenceSource,
  ReferenceTarget,
  ControlPlaneEndpoint,
  LabelledNodes,
  HostPriorityClass,
  HostRuntimeClass,
  HostServiceTraffic,
  LinkedService,
  TenantStorage,
} from '../types.ts'
import { TenantCaches } from './caches.ts'
import { classAnnotations } from '../from-host/classes.ts'
import { kindsOf, type Kinds, type ObjectOf, type SyncedKind } from '../resources/registry.ts'
import { annotations, COPIED_KEYS_ANNOTATION, isCopiedFromHost, SOURCE_VERSION_ANNOTATION } from '../identity.ts'
import { isMirroredTo } from '../from-host/objects.ts'
import { GATEWAY_API_GROUP } from '../resources/gateway/field-allowlist.ts'
import { isGranted } from '../resources/gateway/grants.ts'
import { SyncedRevisions } from '../host/synced-revisions.ts'
import { TenantNodes } from '../from-host/nodes/tenant-nodes.ts'
import type { HostRules } from '../policy/host-rules.ts'
import { getWatchedRules } from '../policy/withdrawn-rules.ts'
import { tokenKey, type TokenUse } from '../resources/projected/token-use.ts'
import { ReferenceCounter } from './reference-counter.ts'
import { defaultIsolation, getEffectiveRules, type IsolationPolicy, type Toleration } from '../policy/isolation.ts'
import { PendingPodLimit } from '../throttle/pending-pods.ts'
import { isMirrored } from '../resources/classes.ts'
import type { HostAddresses } from '../policy/network-isolation.ts'
import { toLinkedServices } from '../resources/service/traits.ts'
import { traitsOf } from '../resources/traits.ts'
import type { NetworkPolicy } from '../../machinery/types/generated/kinds.ts'
import { chargeWork, type Cost, runOutsideBudget } from '../../machinery/work-budget.ts'

const CLASSES_COST: Cost = {
  cause: 'looking up the default class for each claim',
  fix: 'set spec.storageClassName in the claims, or delete unused classes',
}

const KEYS_COST: Cost = {
  cause: 'reading the keys of the sources in envFrom',
  fix: 'use fewer sources, or sources with fewer keys',
}

const NAMESPACES_COST: Cost = {
  cause: 'matching each namespaceSelector against all namespaces',
  fix: 'use fewer or shorter selectors, or list the namespaces by name',
}

/** The host lookups that a session needs. */
export interface HostSide {
  readonly rules: HostRules
  readonly nodes: Informer
  /** Keys of the taints on host nodes. */
  taints(): readonly string[]
  /** Names of the extended resources on host nodes. */
  resources(): ReadonlySet<string>
  servers(): readonly ControlPlaneEndpoint[]
  storage(): TenantStorage
  /** Whether the tenant has objects of a kind on the host. */
  hasObjects(kind: SyncedKind): boolean
  hostAddresses(): HostAddresses
  /** See TenantView. */
  linkedServices(namespace: string): readonly LinkedService[]
  hostName(kind: 'Service' | 'Gateway', namespace: string, name: string): string | undefined
  /** The resourceVersion of a Secret that the syncer has labelled. */
  secretVersion(namespace: string, name: string): string | undefined
  checkAddress(address: string): string | undefined
  podOf(namespace: string, hostName: string): { readonly name: string; readonly uid: string } | undefined
  offered(kind: ClassKind, rules: HostRules): readonly string[]
  priorities(rules: HostRules): readonly HostPriorityClass[]
  runtimes(rules: HostRules): readonly HostRuntimeClass[]
  checkHostnames(ingress: KubeObject, host: KubeObject | undefined): string | undefined
  /** Whether the owner of one of these addresses must be resolved again. */
  isDue(addresses: readonly string[]): boolean
  /** See `Host.beginTurn`. */
  beginTurn?(): void
}

/** Limit on a tenant's new pods that wait for the host's scheduler at once. */
export const MAX_PENDING_PODS = 64

export class CachedTenantView implements TenantView {
  readonly tenant: Tenant
  readonly rules: HostRules
  readonly isolation: IsolationPolicy
  readonly kinds: Kinds
  readonly caches: TenantCaches
  readonly informers: TenantCaches['informers']
  readonly nodes: TenantNodes
  readonly namespaces: Informer
  readonly volumes: Informer
  readonly references = new ReferenceCounter()
  /** The objects that the last resync found in sync. */
  readonly syncedRevisions = new SyncedRevisions()
  /** The pods that the host's scheduler has not processed yet. */
  readonly pendingPods = new PendingPodLimit(MAX_PENDING_PODS)
  /** Empty until the cluster's DNS server has been started for the first pod. */
  nameServers: readonly string[] = []
  hostServices: readonly HostServiceTraffic[] = []
  readonly #host: HostSide

  constructor(tenant: Tenant, host: HostSide) {
    this.tenant = tenant
    this.isolation = tenant.isolation ?? defaultIsolation
    this.rules = getEffectiveRules(host.rules, this.isolation)
    this.kinds = kindsOf(host.rules)
    this.#host = host
    const { client } = tenant
    this.caches = new TenantCaches(
      tenant,
      getWatchedRules(host.rules, tenant.withdrawnRules),
      (kind) => this.offered(traitsOf(kind).classKind!).length > 0 || host.hasObjects(kind),
    )
    this.informers = this.caches.informers
    this.nodes = new TenantNodes(client, host.nodes, () => host.resources())
    this.namespaces = client.informer(resources.namespaces)
    this.volumes = client.informer(resources.persistentvolumes)
  }

  /** Starts the cluster's DNS server, and records its addresses. */
  async ensureDns(): Promise<void> {
    if (this.nameServers.length === 0) this.nameServers = (await this.tenant.startDns?.()) ?? []
  }

  get<Kind extends SyncedKind>(kind: Kind, namespace: string, name: string): ObjectOf<Kind> | undefined {
    const { generated } = traitsOf(kind)
    const object =
      generated?.has(name) === true ? generated.build(namespace, name, this) : this.informers[kind].get(namespace, name)
    return object as ObjectOf<Kind> | undefined
  }

  /** Whether an object belongs on the host. */
  shouldSync(kind: SyncedKind, object: KubeObject): boolean {
    const { namespace, name } = object.metadata
    const traits = traitsOf(kind)
    if (traits.isSyncedOnReference === true) return this.references.has(`${kind}/${namespace!}/${name!}`)
    return traits.shouldSync?.(object) !== false && this.kinds.of(kind).shouldSync?.(object) !== false
  }

  hasNamespace(name: string): boolean {
    // Either cache may report a new namespace first.
    return this.namespaces.get('', name) !== undefined || listKeys(this.informers.Pod, name).length > 0
  }

  isTokenUsed(use: TokenUse): boolean {
    return this.references.has(`Token/${use.namespace}/${tokenKey(use)}`)
  }

  hostName(kind: 'Service' | 'Gateway', namespace: string, name: string): string | undefined {
    return this.#host.hostName(kind, namespace, name)
  }

  linkedServices(namespace: string): readonly LinkedService[] {
    if (this.tenant.serviceCidr !== undefined) return toLinkedServices(this.informers.Service.list(namespace))
    const renamed = this.#host.linkedServices(namespace)
    if (this.hostServices.length === 0) return renamed
    return [...renamed, ...toLinkedServices(this.informers.Service.list(namespace).filter(mirrorsHostService))]
  }

  keysOf(kind: 'ConfigMap' | 'Secret', namespace: string, name: string): readonly string[] {
    const keys = Object.keys(this.get(kind, namespace, name)?.data ?? {})
    chargeWork(keys.length * 16, KEYS_COST)
    return keys
  }

  hasCopy(namespace: string, generated: GeneratedSecret, { metadata }: KubeObject): boolean {
    const recorded = this.get('Secret', namespace, generated.name)?.metadata.annotations
    if (recorded?.[annotations.revision] !== metadata.resourceVersion) return false
    // A copy in the legacy format has no labels.
    if (recorded?.[COPIED_KEYS_ANNOTATION] === undefined) return false
    const source = this.#host.secretVersion(metadata.namespace!, generated.host)
    return source === undefined || recorded?.[SOURCE_VERSION_ANNOTATION] === source
  }

  checkAddress(address: string): string | undefined {
    return this.#host.checkAddress(address)
  }

  isDue(addresses: readonly string[]): boolean {
    return this.#host.isDue(addresses)
  }

  selectsNamespace(selector: LabelSelectorObject, name: string): boolean {
    const namespace = this.namespaces.get('', name)
    return namespace !== undefined && matchesLabels(labelSelectorOf(selector), namespace.metadata.labels)
  }

  selectNamespaces(selector: LabelSelectorObject): readonly string[] {
    const parsed = labelSelectorOf(selector)
    // One charge for the whole match, so that the message names the field.
    const all = runOutsideBudget(() => this.namespaces.list())
    const steps = parsed.requirements.reduce((sum, { values }) => sum + 4 + values.length, 12)
    chargeWork(all.length * steps, NAMESPACES_COST)
    return runOutsideBudget(() => all.filter(({ metadata }) => matchesLabels(parsed, metadata.labels)))
      .map(({ metadata }) => metadata.name!)
      .sort()
  }

  classOf(kind: ClassKind, name: string): 'host' | 'own' | undefined {
    const existing = this.caches.classes[kind].get('', name)
    if (existing !== undefined && !isMirrored(existing)) return 'own'
    return this.offered(kind).includes(name) ? 'host' : undefined
  }

  offered(kind: ClassKind): readonly string[] {
    return this.#host.offered(kind, this.rules)
  }

  priorities(): readonly HostPriorityClass[] {
    return this.#host.priorities(this.rules)
  }

  runtimes(): readonly HostRuntimeClass[] {
    return this.#host.runtimes(this.rules)
  }

  class(kind: ClassKind, name: string): KubeObject | undefined {
    return this.caches.classes[kind].get('', name)
  }

  defaultClass(kind: ClassKind): string | undefined {
    const classes = this.caches.classes[kind].list()
    for (const { metadata } of classes) chargeWork(8 + 8 * Object.keys(metadata.annotations ?? {}).length, CLASSES_COST)
    return findNewestDefault(classes, classAnnotations(kind))
  }

  podOf(namespace: string, hostName: string): { readonly name: string; readonly uid: string } | undefined {
    return this.#host.podOf(namespace, hostName)
  }

  claim(namespace: string, name: string): KubeObject | undefined {
    return this.informers.PersistentVolumeClaim.get(namespace, name)
  }

  snapshot(namespace: string, name: string): KubeObject | undefined {
    return this.informers.VolumeSnapshot.get(namespace, name)
  }

  get storage(): TenantStorage {
    return this.#host.storage()
  }

  volume(name: string): KubeObject | undefined {
    return this.volumes.get('', name) ?? this.caches.contentsOf('VolumeSnapshot').get('', name)
  }

  checkHostnames(ingress: KubeObject, host: KubeObject | undefined): string | undefined {
    return this.#host.checkHostnames(ingress, host)
  }

  service(namespace: string, name: string): KubeObject | undefined {
    return this.informers.Service.get(namespace, name)
  }

  gateway(namespace: string, name: string): KubeObject | undefined {
    const gateway = this.informers.Gateway.get(namespace, name)
    return gateway === undefined || isCopiedFromHost(gateway) ? undefined : gateway
  }

  gatewaySources(namespace: string, name: string): readonly string[] | undefined {
    const gateway = this.informers.Gateway.get(namespace, name)
    if (gateway === undefined || !isCopiedFromHost(gateway)) return undefined
    return this.rules.fromHost
      .filter((rule) => rule.resource === `gateways.${GATEWAY_API_GROUP}` && isMirroredTo(rule, this.tenant))
      .flatMap(({ namespace: source, to = source }) => (source !== undefined && to === namespace ? [source] : []))
  }

  gateways(): readonly KubeObject[] {
    return this.informers.Gateway.list().filter((gateway) => !isCopiedFromHost(gateway))
  }

  isGranted(own: ReferenceSource, target: ReferenceTarget): boolean {
    return isGranted(this.informers.ReferenceGrant.list(target.namespace), own, target)
  }

  policies(namespace: string): readonly NetworkPolicy[] {
    return this.informers.NetworkPolicy.list(namespace)
  }

  get hostAddresses(): HostAddresses {
    return this.#host.hostAddresses()
  }

  get servers(): readonly ControlPlaneEndpoint[] {
    return this.#host.servers()
  }

  hostNode(name: string): Node | undefined {
    return this.#host.nodes.get('', name) as Node | undefined
  }

  hostTaints(): readonly string[] {
    return this.#host.taints()
  }

  closedNodes(tolerations: readonly Toleration[]): readonly string[] {
    return this.nodes.closed(tolerations)
  }

  get labelledNodes(): LabelledNodes {
    return this.nodes
  }

  get ownResources(): ReadonlySet<string> {
    return this.nodes.ownResources
  }

  /** Whether the tenant sees all nodes on which its pods can be. */
  get seesAllNodes(): boolean {
    return this.tenant.nodeView === 'all' || this.nodes.hasHostDaemonSet
  }
}
