/** The lookups for one tenant, in its own caches and in the host's. */
import { isClusterDnsService } from '../../apiserver/registry/services/cluster-dns.ts'
import { newestDefault } from '../../apiserver/admission/defaults/class.ts'
import type { Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { Node } from '../../controllers/objects.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { labelSelectorOf, matchesLabels, type LabelSelectorObject } from '../../machinery/selector/labels.ts'
import type {
  Made,
  Tenant,
  TenantView,
  ClassKind,
  Own,
  Target,
  Server,
  LabelledNodes,
  Priority,
  Runtime,
  LinkedService,
  TenantStorage,
} from '../types.ts'
import { Caches } from './caches.ts'
import { classAnnotations } from '../from-host/classes.ts'
import { kindsOf, REFERRED, type Kinds, type SyncedKind } from '../resources/registry.ts'
import { annotations, COPIED_KEYS_ANNOTATION, SOURCE } from '../identity.ts'
import { isGranted } from '../resources/gateway/grants.ts'
import { isInForce } from '../resources/disruption-budget.ts'
import { isWallPolicy, wallPolicy } from '../resources/network-policy.ts'
import { wasOnHost } from '../resources/pod/binding.ts'
import { isBlanket } from '../resources/pod/tolerations.ts'
import { Pairs } from '../host/pairs.ts'
import { TenantNodes } from '../from-host/nodes/tenant-nodes.ts'
import type { HostRules } from '../policy/host-rules.ts'
import { tokenKey, type TokenUse } from '../resources/projected/token-use.ts'
import { Usage } from './reference-counter.ts'
import { defaultWalls, rulesWithin, type Walls, type Toleration } from '../policy/isolation.ts'
import { Window } from '../throttle/pending-pods.ts'
import { isView } from '../resources/classes.ts'
import type { HostAddresses } from '../policy/network-isolation.ts'

/** The host lookups that a session needs. */
export interface HostSide {
  readonly rules: HostRules
  readonly nodes: Informer
  /** Keys of the taints on host nodes. */
  taints(): readonly string[]
  /** Names of the extended resources on host nodes. */
  resources(): ReadonlySet<string>
  servers(): readonly Server[]
  storage(): TenantStorage
  hostAddresses(): HostAddresses
  /** See TenantView. */
  linkedServices(namespace: string): readonly LinkedService[]
  hostName(kind: 'Service' | 'Gateway', namespace: string, name: string): string | undefined
  /** The resourceVersion of a Secret that the syncer has labelled. */
  secretVersion(namespace: string, name: string): string | undefined
  addressRefusal(address: string): string | undefined
  podOf(namespace: string, hostName: string): { readonly name: string; readonly uid: string } | undefined
  offered(kind: ClassKind, rules: HostRules): readonly string[]
  priorities(rules: HostRules): readonly Priority[]
  runtimes(rules: HostRules): readonly Runtime[]
  hostnameRefusal(ingress: KubeObject, host: KubeObject | undefined): string | undefined
  /** Whether the owner of one of these addresses must be resolved again. */
  isDue(addresses: readonly string[]): boolean
}

/** Index of pods that tolerate all taints. */
export const TOLERANT = 'tolerant'

/** Index of pods that name a runtime class and have not been on the host. */
export const CLASSED = 'classed'

/** Limit on a tenant's new pods that wait for the host's scheduler at once. */
export const WINDOW = 64

/** The key of unscheduled pods in the index by node. */
export const NOWHERE = ''

export class View implements TenantView {
  readonly tenant: Tenant
  readonly rules: HostRules
  readonly walls: Walls
  readonly kinds: Kinds
  readonly caches: Caches
  readonly informers: Caches['informers']
  readonly nodes: TenantNodes
  readonly namespaces: Informer
  readonly volumes: Informer
  readonly usage = new Usage()
  /** The objects that the last resync found in sync. */
  readonly pairs = new Pairs()
  /** The pods that the host's scheduler has not processed yet. */
  readonly window = new Window(WINDOW)
  /** Empty until the cluster's DNS server has been started for the first pod. */
  nameServers: readonly string[] = []
  readonly #host: HostSide

  constructor(tenant: Tenant, host: HostSide) {
    this.tenant = tenant
    this.walls = tenant.walls ?? defaultWalls
    this.rules = rulesWithin(host.rules, this.walls)
    this.kinds = kindsOf(host.rules)
    this.#host = host
    const { client } = tenant
    this.caches = new Caches(client, host.rules, (kind) => this.offered(kind).length > 0, tenant.mixed)
    this.informers = this.caches.informers
    this.nodes = new TenantNodes(client, host.nodes, () => host.resources())
    this.namespaces = client.informer(resources.namespaces)
    this.volumes = client.informer(resources.persistentvolumes)
    this.informers.Pod.addIndex('node', (pod) => [pod['spec'].nodeName ?? NOWHERE])
    this.informers.Pod.addIndex(CLASSED, (pod) =>
      pod['spec'].runtimeClassName !== undefined && !wasOnHost(pod) ? ['yes'] : [],
    )
    this.informers.Pod.addIndex(TOLERANT, (pod) =>
      (pod['spec'].tolerations ?? []).some((t: Toleration) => isBlanket(t)) ? ['yes'] : [],
    )
  }

  /** Starts the cluster's DNS server, and records its addresses. */
  async nameIt(): Promise<void> {
    if (this.nameServers.length === 0) this.nameServers = (await this.tenant.names?.()) ?? []
  }

  get(kind: SyncedKind, namespace: string, name: string): KubeObject | undefined {
    if (kind === 'NetworkPolicy' && isWallPolicy(name)) {
      // Either cache may report a new namespace first.
      const exists = this.namespaces.get('', namespace) !== undefined || this.informers.Pod.list(namespace).length > 0
      return exists && this.walls.networkPolicy !== undefined ? wallPolicy(namespace, name, this.tenant.uid) : undefined
    }
    return this.informers[kind].get(namespace, name)
  }

  /** Whether an object belongs on the host. */
  wanted(kind: SyncedKind, object: KubeObject): boolean {
    const { namespace, name } = object.metadata
    if (kind === 'Pod') return true
    if (kind === 'Service') return !(namespace === 'default' && name === 'kubernetes') && !isClusterDnsService(object)
    if (kind === 'PodDisruptionBudget') return isInForce(object)
    if (!REFERRED.has(kind)) return this.kinds.of(kind).wanted?.(object) ?? true
    return this.usage.has(`${kind}/${namespace!}/${name!}`)
  }

  tokenWanted(use: TokenUse): boolean {
    return this.usage.has(`Token/${use.namespace}/${tokenKey(use)}`)
  }

  hostName(kind: 'Service' | 'Gateway', namespace: string, name: string): string | undefined {
    return this.#host.hostName(kind, namespace, name)
  }

  linkedServices(namespace: string): readonly LinkedService[] {
    return this.#host.linkedServices(namespace)
  }

  keysOf(kind: 'ConfigMap' | 'Secret', namespace: string, name: string): readonly string[] {
    return Object.keys(this.get(kind, namespace, name)?.['data'] ?? {})
  }

  hasCopy(namespace: string, made: Made, { metadata }: KubeObject): boolean {
    const recorded = this.get('Secret', namespace, made.name)?.metadata.annotations
    if (recorded?.[annotations.revision] !== metadata.resourceVersion) return false
    // A copy in the legacy format has no labels.
    if (recorded?.[COPIED_KEYS_ANNOTATION] === undefined) return false
    const source = this.#host.secretVersion(metadata.namespace!, made.host)
    return source === undefined || recorded?.[SOURCE] === source
  }

  addressRefusal(address: string): string | undefined {
    return this.#host.addressRefusal(address)
  }

  isDue(addresses: readonly string[]): boolean {
    return this.#host.isDue(addresses)
  }

  namespacesWith(selector: LabelSelectorObject): readonly string[] {
    const parsed = labelSelectorOf(selector)
    return this.namespaces
      .list()
      .filter(({ metadata }) => matchesLabels(parsed, metadata.labels))
      .map(({ metadata }) => metadata.name!)
      .sort()
  }

  classOf(kind: ClassKind, name: string): 'host' | 'own' | undefined {
    const existing = this.caches.classes[kind].get('', name)
    if (existing !== undefined && !isView(existing)) return 'own'
    return this.offered(kind).includes(name) ? 'host' : undefined
  }

  offered(kind: ClassKind): readonly string[] {
    return this.#host.offered(kind, this.rules)
  }

  priorities(): readonly Priority[] {
    return this.#host.priorities(this.rules)
  }

  runtimes(): readonly Runtime[] {
    return this.#host.runtimes(this.rules)
  }

  class(kind: ClassKind, name: string): KubeObject | undefined {
    return this.caches.classes[kind].get('', name)
  }

  defaultClass(kind: ClassKind): string | undefined {
    return newestDefault(this.caches.classes[kind].list(), classAnnotations(kind))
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
    return this.volumes.get('', name) ?? this.caches.contents.get('', name)
  }

  hostnameRefusal(ingress: KubeObject, host: KubeObject | undefined): string | undefined {
    return this.#host.hostnameRefusal(ingress, host)
  }

  service(namespace: string, name: string): KubeObject | undefined {
    return this.informers.Service.get(namespace, name)
  }

  gateway(namespace: string, name: string): KubeObject | undefined {
    return this.informers.Gateway.get(namespace, name)
  }

  granted(own: Own, target: Target): boolean {
    return isGranted(this.informers.ReferenceGrant.list(target.namespace), own, target)
  }

  policies(namespace: string): readonly KubeObject[] {
    return this.informers.NetworkPolicy.list(namespace)
  }

  get hostAddresses(): HostAddresses {
    return this.#host.hostAddresses()
  }

  get servers(): readonly Server[] {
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
  get seesAll(): boolean {
    return this.tenant.nodeView === 'all' || this.nodes.isEverywhere
  }
}
