/**
 * The syncer: carries what pods need from virtual clusters to the host cluster, and
 * brings status back. One syncer serves all virtual clusters of a manager.
 *
 * Invariants:
 *  1. Level-triggered: a queue key is (tenant, kind, namespace, name); both sides are read
 *     at work time from informers.
 *  2. The identity of a host object is the tenant object's uid in its annotations; it is
 *     checked before every write and delete, which carry preconditions.
 *  3. Spec (down) and status (up) travel through queues of their own: trouble with one
 *     never blocks the other. Both are fair between tenants.
 *  4. Names on the host are made by `Placement` and read back by look-up in annotations that
 *     only this syncer writes; a host name is never taken apart.
 *  5. What a pod refers to has a name on the host that only the syncer makes: objects of others are
 *     neither read nor replaced nor in the way.
 *  6. What the host decides about an object stays: only what the tenant changed is written again.
 */
import type { Client, Resource } from '../client/contract.ts'
import type { KubeObject, StringMap } from '../machinery/object.ts'
import type { LabelSelectorObject } from '../machinery/selector/labels.ts'
import type { StatusError } from '../machinery/status.ts'
import type { ClassKind } from './from-host/classes.ts'
import type { Own, Target } from './resources/gateway/shape.ts'
import type { HostAddresses } from './host/addresses.ts'
import type { Server } from './host/control-plane-services.ts'
import type { Placement } from './translate/placement.ts'
import type { Walls } from './policy/isolation.ts'
import type { Node, Toleration } from '../controllers/objects.ts'
import type { LabelledNodes } from './from-host/nodes/choice.ts'
import type { Priority } from './resources/pod/priority.ts'
import type { Runtime } from './resources/pod/runtime.ts'
import type { LinkedService } from './resources/pod/variables.ts'
import type { HostRules } from './policy/host-rules.ts'
import type { TenantStorage } from './resources/storage/host-storage.ts'

/** One virtual cluster, as the syncer knows it. */
export interface Tenant {
  /** The id of its state, which stays when the VirtualCluster is made again. */
  readonly uid: string
  /** The VirtualCluster's namespace and name on the host. */
  readonly namespace: string
  readonly name: string
  readonly client: Client
  readonly placement: Placement
  /** Which host nodes the tenant sees: those that run its pods, or all. */
  readonly nodeView: 'needed' | 'all'
  /** Whether it has nodes of its own, too, whose pods are no matter of the host: see apiserver/home.ts. @default false */
  readonly mixed?: boolean
  /** Share of the syncer's work. */
  readonly weight: number
  /** Where pods reach the tenant's API server. */
  readonly api: { readonly host: string; readonly port: number }
  /** @default defaultWalls */
  readonly walls?: Walls
  /**
   * Makes its names known to pods, and answers where they ask for them; called before a pod goes to the host.
   * @default pods ask the host
   */
  names?(): Promise<readonly string[]>
  /** The node's search domains, which pods get after those of the cluster. @default none */
  readonly searchDomains?: readonly string[]
}

/** What a translation may look up in the tenant's caches. Never the host's. */
export interface TenantView {
  readonly tenant: Tenant
  readonly rules: HostRules
  readonly walls: Walls
  /** Where its pods ask for names; none: the host is asked. */
  readonly nameServers: readonly string[]
  /** Names of tenant nodes that take no new pods (cordoned, or tainted NoSchedule) for a pod with these tolerations. */
  closedNodes(tolerations: readonly Toleration[]): readonly string[]
  /** The host's nodes with the labels that the tenant has given them. */
  readonly labelledNodes: LabelledNodes
  /** A node of the host, as the host has it. */
  hostNode(name: string): Node | undefined
  /** Names of the resources that the tenant has declared on nodes, and the host does not have. */
  readonly ownResources: ReadonlySet<string>
  /** The tenant's namespaces that a selector selects. */
  namespacesWith(selector: LabelSelectorObject): readonly string[]
  /** Where the host's pods, machines and Services are. */
  readonly hostAddresses: HostAddresses
  /** The tenant's NetworkPolicies in one of its namespaces. */
  policies(namespace: string): readonly KubeObject[]
  /** Its API server and its name server, as the host has them. */
  readonly servers: readonly Server[]
  /** Whose controller serves a class: the host's where its operator offers it, or the tenant's own. */
  classOf(kind: ClassKind, name: string): 'host' | 'own' | undefined
  /** Names of classes that the host's operator offers. */
  offered(kind: ClassKind): readonly string[]
  /** Priority classes that the host's operator offers. */
  priorities(): readonly Priority[]
  /** Runtime classes that the host's operator offers, by name. */
  runtimes(): readonly Runtime[]
  /** A class as the tenant sees it. */
  class(kind: ClassKind, name: string): KubeObject | undefined
  /** The name of the class for objects that name none. */
  defaultClass(kind: ClassKind): string | undefined
  /** The tenant's pod behind a name that the host has for one of its namespaces. */
  podOf(namespace: string, hostName: string): { readonly name: string; readonly uid: string } | undefined
  /** A claim of the tenant's. */
  claim(namespace: string, name: string): KubeObject | undefined
  /** A volume, or the content of a snapshot, as the tenant sees it. */
  volume(name: string): KubeObject | undefined
  /** A Service of the tenant's. */
  service(namespace: string, name: string): KubeObject | undefined
  /** A VolumeSnapshot of the tenant's. */
  snapshot(namespace: string, name: string): KubeObject | undefined
  /** The host objects that store the data of the tenant's claims and snapshots. */
  readonly storage: TenantStorage
  /** A Gateway of the tenant's. */
  gateway(namespace: string, name: string): KubeObject | undefined
  /** Whether a ReferenceGrant of the tenant's lets an object name one of another namespace. */
  granted(own: Own, target: Target): boolean
  /** Why an Ingress or route may not have its host names. */
  hostnameRefusal(object: KubeObject, twin: KubeObject | undefined): string | undefined
  /** Keys of the taints that nodes of the host have. */
  hostTaints(): readonly string[]
  /** The name on the host of an object that the host has of this tenant. */
  hostName(kind: 'Service' | 'Gateway', namespace: string, name: string): string | undefined
  /** Services of a tenant's namespace that have another name on the host, as the host has them. */
  linkedServices(namespace: string): readonly LinkedService[]
  /** What a ConfigMap or Secret of the tenant has, now. */
  keysOf(kind: 'ConfigMap' | 'Secret', namespace: string, name: string): readonly string[]
  /** Whether the tenant has a copy of a Secret that was made for a host object, as both are now. */
  hasCopy(namespace: string, made: Made, host: KubeObject): boolean
  /** Why no endpoint of the tenant may be at an address; undefined: it may. Addresses are looked up before. */
  addressRefusal(address: string): string | undefined
}

/** A translation, or the reason why this object may not go to the host (a sentence for an event). */
export type Translation =
  | {
      readonly object: KubeObject
      /** Annotations of the syncer's own that the host object needs. */
      readonly annotations?: StringMap
      /** What the host gets otherwise than the tenant wrote it: sentences for events. */
      readonly told?: readonly string[]
    }
  /** What is on the host stays as it is. */
  | { readonly refused: string }
  /** What is on the host goes. Without a reason nobody has to know: what it needs will come. */
  | { readonly absent: string | undefined }

/** A Secret that the host's program makes for an object. */
export interface Made {
  readonly name: string
  /** Its name on the host. */
  readonly host: string
}

/** What goes back to the tenant. All parts are optional and independent. */
export interface Upward {
  /** Bind the tenant pod to this node first. */
  readonly bind?: string
  /** The new status, when it differs. */
  readonly status?: object
  /** The same as a strategic merge patch, where the tenant decides parts of it too. */
  readonly statusPatch?: object
  /** A merge patch of the main object, when fields that the host decides differ. */
  readonly patch?: object
  /** Annotations that the tenant object gets. */
  readonly annotations?: StringMap
  /** Secrets to be copied to the tenant, if they are there. */
  readonly made?: readonly Made[]
  /** The view of a volume, or of the content of a snapshot, that has to be there before. */
  readonly volume?: KubeObject
}

/**
 * Whether the tenant has changed a part since it was last written; `undefined`: the host object does not say.
 * @default it never does
 */
export type Touched = (part: string) => boolean | undefined

export interface SubresourceChange {
  readonly name: string
  readonly body: Record<string, unknown>
}

/** A kind that goes down. Pure functions; one file per kind in kinds/. */
export interface Descriptor {
  readonly kind: string
  readonly resource: Resource
  /** Versions in which clusters may serve it, the best first. @default that of the resource */
  readonly versions?: readonly string[]
  /** Tells the syncer's own objects from those to which controllers of the host copy its labels. @default all are */
  readonly selector?: string
  /** Whether an object is of those that go to the host. @default all are */
  wanted?(object: KubeObject): boolean
  /**
   * Whether two objects alone decide if they are as they should be: `wanted` and `toTenant` look at nothing else, and there
   * are no `addresses`. Scans pass over such a pair until one of them changes.
   */
  readonly paired?: true
  /** What an object needs on the host under its name there: `Service/namespace/name`. */
  references?(object: KubeObject): readonly string[]
  /** ConfigMaps and Secrets that have to be on the host for it: `Secret/namespace/name`. */
  uses?(object: KubeObject, view: TenantView): readonly string[]
  /** Addresses that it leads to. */
  addresses?(object: KubeObject): readonly string[]
  /**
   * The host object that this tenant object should have. Annotations, the syncer's own metadata, and labels but for
   * those that the host's controllers read are the engine's matter.
   *
   * @param host what the host has, if it has it
   */
  toHost(object: KubeObject, view: TenantView, host?: KubeObject): Translation
  /**
   * The parts of the body that can change, by name; without this, the whole body is one. They tell whether the tenant has
   * changed something. What others change is put right once, unless `change` leaves out what the tenant has not touched.
   */
  parts?(desired: KubeObject, object: KubeObject): Readonly<Record<string, unknown>>
  /** The changed fields as a patch of the host object; `undefined`: nothing to write. Metadata is the engine's matter. */
  change(
    desired: KubeObject,
    host: KubeObject,
    touched?: Touched,
  ): { readonly type: 'merge' | 'strategic'; readonly body: Record<string, unknown> } | undefined
  /** Whether the host object has to be made anew to be what is desired, which harms nobody yet. */
  outdated?(desired: KubeObject, host: KubeObject, touched: Touched): boolean
  /** Changes that the host takes under subresources alone, as strategic merge patches. */
  subresources?(desired: KubeObject, host: KubeObject, touched: Touched): readonly SubresourceChange[]
  /**
   * What may still be written of an object or patch that the host refused, and what had to be left out of it.
   * `undefined`: nothing.
   */
  lesser?(
    body: Record<string, unknown>,
    refusal: StatusError,
  ): { readonly body: Record<string, unknown>; readonly left: readonly string[] } | undefined
  /** The part of the status that the tenant decides, as a strategic merge patch of the host's status. */
  statusChange?(object: KubeObject, host: KubeObject): Record<string, unknown> | undefined
  /** The status of an object whose host object has gone and is not made again; undefined: it is, or the status says so. */
  lost?(object: KubeObject, view: TenantView): object | undefined
  /** What the tenant object should take over from the host object. */
  toTenant?(object: KubeObject, host: KubeObject, view: TenantView): Upward
}
