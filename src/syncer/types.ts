/**
 * The syncer copies the objects that pods need from virtual clusters to the host cluster, and copies status back. One
 * syncer serves all virtual clusters of a manager.
 *
 * Invariants:
 *  1. The sync is level-triggered. A queue key is (tenant, kind, namespace, name), and a worker reads both sides from
 *     informers when it takes the key.
 *  2. A host object is identified by the tenant object's uid in its annotations. The uid is checked before every write
 *     and delete, and both carry preconditions.
 *  3. Spec (to the host) and status (to the tenant) have separate queues, so a failure of one never blocks the other.
 *     Both queues are fair between tenants.
 *  4. `Placement` generates host names. They are mapped back through annotations that only the syncer writes, and are
 *     never parsed.
 *  5. An object that a pod refers to has a host name that only the syncer generates, so a pod cannot read, replace or
 *     collide with a foreign object.
 *  6. Fields that the host sets are kept. Only fields that the tenant has changed are written again.
 */
import type { Client, Resource } from '../client/contract.ts'
import type { KubeObject, StringMap } from '../machinery/object.ts'
import type { LabelSelectorObject } from '../machinery/selector/labels.ts'
import type { StatusError } from '../machinery/status.ts'
import type { IsolationPolicy } from './policy/isolation.ts'
import type { Node, Toleration } from '../controllers/objects.ts'
import type { HostRules } from './policy/host-rules.ts'
import type { NetworkPolicy, ServicePort, ServiceSpec } from '../machinery/types/generated/kinds.ts'
import type { WithdrawnRules } from './policy/withdrawn-rules.ts'
import type { AllowedTraffic, HostAddresses } from './policy/network-isolation.ts'
import type { FieldTable } from './policy/fields.ts'
import type { KindExplanation } from './policy/kind-explanation.ts'

/** One virtual cluster, as the syncer knows it. */
export interface Tenant {
  /** The id of the cluster's stored state. It survives when the VirtualCluster is recreated. */
  readonly uid: string
  /** The VirtualCluster's namespace and name on the host. */
  readonly namespace: string
  readonly name: string
  readonly client: Client
  readonly placement: Placement
  /** Which host nodes the tenant sees: those that run its pods, or all. */
  readonly nodeView: 'needed' | 'all'
  /** Whether the cluster also has private nodes, whose pods are not synced to the host. @default false */
  readonly mixed?: boolean
  /** In a fork: the host snapshots that claims are provisioned from, by the uid of the claim. @default none */
  readonly claimSnapshots?: ReadonlyMap<string, string>
  /** The tenant's relative share of the syncer's queues. */
  readonly weight: number
  /** Where pods reach the tenant's API server. */
  readonly api: { readonly host: string; readonly port: number }
  /** The tenant's own range of cluster IPs, which the node agent routes. @default the host allocates cluster IPs */
  readonly serviceCidr?: string | undefined
  /** The isolation settings. @default the baseline Pod Security level, without network isolation */
  readonly isolation?: IsolationPolicy
  /** The tenant's host rules. Each replaces the syncer's rule of the same name. Translations read `TenantView.rules`. */
  readonly rules?: Partial<HostRules>
  /** @default host objects of kinds that the rules no longer enable are left alone */
  readonly withdrawnRules?: WithdrawnRules | undefined
  /**
   * Starts the cluster's DNS server and returns its addresses. Called before a pod is created on the host.
   * @default pods use the host's DNS
   */
  startDns?(): Promise<readonly string[]>
  /** The node's search domains, which pods get after those of the cluster. @default none */
  readonly searchDomains?: readonly string[]
  /** The cluster domain, followed by former ones. `cluster.local` is always valid too. @default only `cluster.local` */
  readonly clusterDomains?: readonly string[]
}

export type TenantName = Pick<Tenant, 'namespace' | 'name'>

/** The read-only lookups that are available to a translation. All of them are answered from caches. */
export interface TenantView {
  readonly tenant: Tenant
  readonly rules: HostRules
  readonly isolation: IsolationPolicy
  /** Addresses of the cluster's DNS server. If empty, pods use the host's DNS. */
  readonly nameServers: readonly string[]
  /** Names of tenant nodes that take no new pods (cordoned, or tainted NoSchedule) for a pod with these tolerations. */
  closedNodes(tolerations: readonly Toleration[]): readonly string[]
  /** The host's nodes with the labels that the tenant has given them. */
  readonly labelledNodes: LabelledNodes
  /** Returns a host node, untranslated. */
  hostNode(name: string): Node | undefined
  /** Names of the resources that the tenant has declared on nodes, and the host does not have. */
  readonly ownResources: ReadonlySet<string>
  hasNamespace(name: string): boolean
  /** Whether a selector selects one namespace of the tenant. */
  selectsNamespace(selector: LabelSelectorObject, name: string): boolean
  /** The tenant's namespaces that a selector selects. */
  selectNamespaces(selector: LabelSelectorObject): readonly string[]
  /** The address ranges of the host's pods, nodes and Services. */
  readonly hostAddresses: HostAddresses
  /** The tenant's NetworkPolicies in one of its namespaces. */
  policies(namespace: string): readonly NetworkPolicy[]
  /** The host endpoints of the tenant's API server and DNS server. */
  readonly servers: readonly ControlPlaneEndpoint[]
  /** The host Services that the rule `hostServices` gives to the tenant. */
  readonly hostServices: readonly HostServiceTraffic[]
  /** Returns who serves a class: the host, if it offers the class, or a controller of the tenant. */
  classOf(kind: ClassKind, name: string): 'host' | 'own' | undefined
  /** Names of the classes that the host administrator offers. */
  offered(kind: ClassKind): readonly string[]
  /** The PriorityClasses that the host administrator offers. */
  priorities(): readonly HostPriorityClass[]
  /** The RuntimeClasses that the host administrator offers, sorted by name. */
  runtimes(): readonly HostRuntimeClass[]
  /** A class as the tenant sees it. */
  class(kind: ClassKind, name: string): KubeObject | undefined
  /** Returns the name of the default class. */
  defaultClass(kind: ClassKind): string | undefined
  /** Maps the name of a host pod back to the tenant's pod. `namespace` is the tenant's. */
  podOf(namespace: string, hostName: string): { readonly name: string; readonly uid: string } | undefined
  /** Returns a PersistentVolumeClaim of the tenant. */
  claim(namespace: string, name: string): KubeObject | undefined
  /** Returns a PersistentVolume or VolumeSnapshotContent of the tenant. */
  volume(name: string): KubeObject | undefined
  service(namespace: string, name: string): KubeObject | undefined
  snapshot(namespace: string, name: string): KubeObject | undefined
  /** The host objects that store the data of the tenant's claims and snapshots. */
  readonly storage: TenantStorage
  /** A Gateway of the tenant, which a mirror of a host Gateway is not. */
  gateway(namespace: string, name: string): KubeObject | undefined
  /** If the Gateway is such a mirror, the host namespaces that `fromHost` mirrors into its namespace. */
  gatewaySources(namespace: string, name: string): readonly string[] | undefined
  /** All Gateways of the tenant. */
  gateways(): readonly KubeObject[]
  /** Whether a ReferenceGrant of the tenant allows a reference across namespaces. */
  isGranted(own: ReferenceSource, target: ReferenceTarget): boolean
  /** Returns why an Ingress or route may not use its hostnames, or undefined if it may. */
  checkHostnames(object: KubeObject, host: KubeObject | undefined): string | undefined
  /** Keys of the taints on host nodes. */
  hostTaints(): readonly string[]
  /** Returns the host name of a tenant object, or undefined while it is not on the host. */
  hostName(kind: 'Service' | 'Gateway', namespace: string, name: string): string | undefined
  /** Returns the Services of a tenant namespace that are renamed on the host, with their host specs. */
  linkedServices(namespace: string): readonly LinkedService[]
  /** Returns the current data keys of a ConfigMap or Secret of the tenant. */
  keysOf(kind: 'ConfigMap' | 'Secret', namespace: string, name: string): readonly string[]
  /** Whether the tenant has an up-to-date copy of a Secret that was generated for a host object. */
  hasCopy(namespace: string, generated: GeneratedSecret, host: KubeObject): boolean
  /** Returns why an endpoint may not use an address, or undefined if it may. The address must be resolved first. */
  checkAddress(address: string): string | undefined
}

/** The result of translating a tenant object. Reasons and warnings become event messages. */
export type Translation =
  | {
      readonly object: KubeObject
      /** Annotations that the syncer itself needs on the host object. */
      readonly annotations?: StringMap
      /** Warnings about the parts that reach the host differently from how the tenant wrote them. */
      readonly warnings?: readonly string[]
    }
  /** The object is rejected. An existing host object stays unchanged. */
  | { readonly rejected: string }
  /** An existing host object is deleted. The reason is undefined if the object only waits for a dependency. */
  | { readonly absent: string | undefined }

/** A Secret that a host controller generates for a synced object. */
export interface GeneratedSecret {
  readonly name: string
  /** Its name on the host. */
  readonly host: string
}

/** The changes to apply in the virtual cluster. All parts are optional and independent. */
export interface TenantUpdate {
  /** Bind the tenant pod to this node first. */
  readonly bind?: string
  /** The new status, when it differs. */
  readonly status?: object
  /** The new status as a strategic merge patch, for kinds whose status the tenant partly owns. */
  readonly statusPatch?: object
  /** A merge patch of the main object, when fields that the host decides differ. */
  readonly patch?: object
  /** Annotations that the tenant object gets. */
  readonly annotations?: StringMap
  /** Why a part of the host object is not copied. It becomes an event. */
  readonly warning?: string
  /** Why nothing is copied, if the translation has exceeded its budget. It becomes an event. */
  readonly overBudget?: string
  /** Generated Secrets to copy to the tenant, if they exist. */
  readonly generatedSecrets?: readonly GeneratedSecret[]
  /** A mirrored PersistentVolume or VolumeSnapshotContent that must exist before the other changes. */
  readonly volume?: KubeObject
}

/** Whether the tenant has changed a part since it was last written. Undefined if the host object does not record it. */
export type IsPartChanged = (part: string) => boolean | undefined

export interface SubresourceChange {
  readonly name: string
  readonly body: Record<string, unknown>
}

/**
 * The translation of a synced kind, as pure functions. Each kind has one in resources/. Steps that need state or I/O
 * are lifecycle hooks: see lifecycle/hooks.ts.
 *
 * @template T the generated type of the kind
 */
export interface Descriptor<T extends KubeObject = KubeObject> {
  readonly kind: string
  readonly resource: Resource
  /** API versions in which a cluster may serve the kind, the preferred one first. @default the resource's version */
  readonly versions?: readonly string[]
  /** Label selector that excludes objects to which host controllers copy the syncer's labels. @default none */
  readonly selector?: string
  /**
   * Which of the tenant's labels the host object gets. `grouping`: only those that describe an application. `original`: the
   * translated ones, and those that an existing host object has under their original keys. @default the translated ones
   */
  readonly hostLabels?: 'grouping' | 'original'
  /** Whether a deletion on the host deletes the tenant object too. By default the host object is created again. */
  readonly followsHostDeletion?: boolean
  /** How each field is synced. The Gateway API kinds have allowlists instead, and custom resources are copied whole. */
  readonly fieldTable?: FieldTable
  readonly explanation?: KindExplanation
  /** `translated`: the host object gets only the annotations that `toHost` returns. @default also those of the rule `annotations` */
  readonly hostAnnotations?: 'translated'
  /** Whether an object is synced to the host. @default all objects are */
  shouldSync?(object: T): boolean
  /**
   * Set if the tenant and host objects alone decide whether they are in sync: `shouldSync` and `toTenant` read
   * nothing else, and there are no `addresses`. A resync skips such a pair until one of the two changes.
   */
  readonly paired?: true
  /** Objects whose host names the translation needs, as `Service/namespace/name`. */
  references?(object: T): readonly string[]
  /** ConfigMaps and Secrets that must be synced for the object, as `Secret/namespace/name`. */
  uses?(object: T, view: TenantView): readonly string[]
  /** IP addresses to which the object routes traffic. */
  addresses?(object: T): readonly string[]
  /**
   * Returns the desired host object. The engine adds annotations, the syncer's metadata, and all labels except those
   * that host controllers read.
   *
   * @param host the current host object, if there is one
   */
  toHost(object: T, view: TenantView, host?: T): Translation
  /** Checks `isolation.limits`. Admission has not seen the result of a patch, and may have had other limits. */
  checkAdmission?(object: T, view: TenantView): string | undefined
  /** For a new host object: returns `object` with the defaults that admission would give the tenant's `source` today. */
  addDefaults?(object: T, source: T, view: TenantView): T
  /**
   * Splits the mutable body into named parts, whose hashes show what the tenant has changed. By default the whole body
   * is one part. A change by others is reverted once, unless `buildPatch` omits parts that the tenant has not touched.
   */
  parts?(desired: T, object: T): Readonly<Record<string, unknown>>
  /** Returns the changed fields as a patch of the host object, or undefined if there are none. Excludes metadata. */
  buildPatch(
    desired: T,
    host: T,
    touched?: IsPartChanged,
  ): { readonly type: 'merge' | 'strategic'; readonly body: Record<string, unknown> } | undefined
  /** Returns the merge patch that makes an outdated host object allow no traffic, or undefined if it allows none. */
  buildClosingPatch?(host: T): Record<string, unknown> | undefined
  /** Whether the host object must be recreated to reach the desired state, and that is still harmless. */
  needsRecreate?(desired: T, host: T, touched: IsPartChanged): boolean
  /** Changes that the host accepts only through subresources, as strategic merge patches. */
  subresources?(desired: T, host: T, touched: IsPartChanged): readonly SubresourceChange[]
  /**
   * Reduces an object or patch that the host has rejected. Returns the rest and messages for the omitted parts, or
   * undefined if nothing can be omitted.
   */
  omitRejected?(
    body: Record<string, unknown>,
    rejection: StatusError,
  ): { readonly body: Record<string, unknown>; readonly left: readonly string[] } | undefined
  /** Returns the tenant-owned part of the status, as a strategic merge patch of the host's status. */
  buildStatusPatch?(object: T, host: T): Record<string, unknown> | undefined
  /**
   * Returns the status of an object whose host object is gone for good. Undefined if the host object can be recreated,
   * or the status already reports the loss.
   */
  buildLostStatus?(object: T, view: TenantView): object | undefined
  /** Returns the changes that the tenant object takes over from the host object. */
  toTenant?(object: T, host: T, view: TenantView): TenantUpdate
}

export type ClassKind =
  | 'IngressClass'
  | 'StorageClass'
  | 'VolumeAttributesClass'
  | 'VolumeSnapshotClass'
  | 'DeviceClass'
  | 'RuntimeClass'
  | 'PriorityClass'
  | 'GatewayClass'

/** The source of a cross-namespace reference. */
export interface ReferenceSource {
  /** @default the Gateway API group */
  readonly group?: string
  readonly kind: string
  readonly namespace: string
}

export interface ReferenceTarget {
  /** @default '' */
  readonly group?: string
  readonly kind: string
  readonly namespace: string
  readonly name: string
}

/** The traffic that reaches a host Service. */
export interface HostServiceTraffic {
  /** The namespace in which the tenant sees the Service. */
  readonly namespace: string
  readonly traffic: readonly AllowedTraffic[]
}

/** One port of an API server or DNS server. */
export interface ControlPlaneEndpoint {
  readonly role: 'api' | 'dns'
  readonly protocol: 'TCP' | 'UDP'
  readonly portName: string
  /** The addresses that tenant pods connect to. */
  readonly clusterIPs: readonly string[]
  /** The endpoint addresses behind the cluster IPs. */
  readonly addresses: readonly string[]
  /** Whether these are addresses of the installation's pods, which other pods may get later. @default false */
  readonly arePods?: boolean
  readonly port: number
}

/** Maps the namespaces and names of one tenant to those on the host: see translate/placement.ts. */
export interface Placement {
  readonly mode: 'namespaces' | 'single'
  /** The host namespace for objects of this tenant namespace. */
  namespace(tenantNamespace: string): string
  /**
   * Returns the readable host name of a namespaced object: at most 63 characters in `single`, and a DNS-1123 label if
   * `name` is one. A foreign object may have this name, so it is never used for an object that a pod refers to. A
   * cluster-scoped object gets a sealed name.
   */
  name(tenantNamespace: string, name: string): string
  /**
   * Returns a host name with a hash suffix that only the syncer generates.
   *
   * @param max the maximum length; 253 by default
   */
  sealedName(tenantNamespace: string, name: string, max?: number): string
  /** Returns the host name of an object that a host controller generates and that the tenant sees as `name`. */
  generatedName(tenantNamespace: string, name: string): string
  /** Returns the tenant's name for a sealed or generated host name, if that name belongs to this namespace. */
  unsealName(tenantNamespace: string, hostName: string): string | undefined
  /** The ServiceAccount of the tenant's pods in each host namespace. It has no permissions and adds nothing to pods. */
  readonly account: string
  /** Labels that the mode adds to namespaced host objects. */
  labels(tenantNamespace: string): StringMap
}

export interface LabelledNodes {
  /** Keys of the labels that the tenant added to nodes. */
  readonly keys: ReadonlySet<string>
  /** The host's nodes, with the tenant's labels merged in. */
  nodes(): readonly Node[]
}

/** A host priority class that the host administrator allows. */
export interface HostPriorityClass {
  readonly name: string
  readonly value: number
  /** Whether its pods preempt pods of lower priority. */
  readonly preempts: boolean
}

/** A host runtime class that the host administrator allows. */
export interface HostRuntimeClass {
  readonly name: string
  readonly handler: string
}

/** A Service for which the host's kubelet would inject no variables, or wrong ones. */
export interface LinkedService {
  readonly name: string
  readonly spec: Omit<ServiceSpec, 'ports'> & { readonly ports?: readonly Omit<ServicePort, 'targetPort'>[] }
}

export type StorageKind = 'PersistentVolumeClaim' | 'VolumeSnapshot'

/** Lookups of the host objects that store one tenant's data. */
export interface TenantStorage {
  /**
   * The host name by which a pod, claim or snapshot refers to a claim or snapshot. Returns undefined while the usual name
   * belongs to other data and the object has no host object of its own.
   *
   * @param uid of the tenant's object, if the object exists
   */
  resolveName(kind: StorageKind, namespace: string, name: string, uid: string | undefined): string | undefined
  /** Whether a claim or snapshot of this name has a host object. */
  has(kind: StorageKind, namespace: string, name: string): boolean
  /** The host objects that name a claim or snapshot. There are two if an administrator has put an earlier one back. */
  listByOwner(kind: StorageKind, namespace: string, name: string): readonly KubeObject[]
  /** The host objects of a volume or content. There are two while a volume moves between namespaces. */
  listByVolume(kind: StorageKind, volumeName: string): readonly KubeObject[]
  listRetained(kind: StorageKind): readonly KubeObject[]
}
