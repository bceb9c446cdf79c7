/** A tenant's informers for all synced kinds, with indexes of the dependencies between objects. */
import type { Client, Informer, Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { CLASS_KINDS, classResource } from '../from-host/classes.ts'
import type { Descriptor, ClassKind } from '../types.ts'
import { usesNamespaceSelector } from '../resources/network-policy.ts'
import {
  descriptors,
  GATEWAY_KINDS,
  KINDS,
  kindsOf,
  ROUTING_KINDS,
  isKindEnabled,
  type Kinds,
  type SyncedKind,
} from '../resources/registry.ts'
import { getHostNameKeys } from '../host/ingress-hosts.ts'
import { EMPTY_INFORMER, OptionalInformer } from '../host/optional-informer.ts'
import { PodsOnHost } from '../resources/pod/pods-on-host.ts'
import type { HostRules } from '../policy/host-rules.ts'
import { SNAPSHOT_API_GROUP, volumeSnapshotContents } from '../resources/storage/snapshot-api.ts'

/** Index of objects by the objects that they refer to: see {@link Descriptor.references}. */
const BY_REFERENCE = 'reference'
/** Index of EndpointSlices that tenants write, by their addresses. */
const BY_ADDRESS = 'address'
/** Index of policies whose translation names namespaces. */
const SELECTS_NAMESPACES_INDEX = 'choosing'
/** Index of Ingresses and routes by their hostnames: see {@link getHostNameKeys}. */
const BY_HOST = 'host'

/** Kinds whose translation needs the host names of other objects. */
const REFERRING_KINDS = KINDS.filter((kind) => (descriptors[kind] as Descriptor).references !== undefined)

/** The classes of optional kinds, each with the kind that uses it. */
const CLASSES_OF: Readonly<Partial<Record<ClassKind, SyncedKind>>> = {
  GatewayClass: 'Gateway',
  VolumeSnapshotClass: 'VolumeSnapshot',
  DeviceClass: 'ResourceClaim',
}

export type Visit = (kind: SyncedKind, object: KubeObject) => void

export class TenantCaches {
  readonly informers: Readonly<Record<SyncedKind, Informer>>
  readonly classes: Readonly<Record<ClassKind, Informer>>
  /** VolumeSnapshotContents. */
  readonly contents: Informer
  readonly #kinds: Kinds
  /** Informers of the kinds that a virtual cluster may not serve. */
  readonly #optional: ReadonlyMap<string, OptionalInformer>

  /**
   * @param offered whether the host currently offers this tenant a class of the kind
   * @param mixed whether some pods run on private nodes
   */
  constructor(client: Client, rules: HostRules, offered: (kind: ClassKind) => boolean, mixed = false) {
    const kinds = kindsOf(rules)
    this.#kinds = kinds
    const { of } = kinds
    const optional = new Map<string, OptionalInformer>()
    const watchOptional = (key: string, resource: Resource, versions?: readonly string[]): Informer => {
      // Virtual clusters are not checked for the snapshot API unless the host offers snapshots.
      const isEnabled = resource.group === SNAPSHOT_API_GROUP ? () => offered('VolumeSnapshotClass') : undefined
      const informer = new OptionalInformer(client, resource, '', versions, isEnabled)
      optional.set(key, informer)
      return informer
    }
    const isOptional = (kind: SyncedKind): boolean =>
      [...GATEWAY_KINDS, 'VolumeSnapshot', ...kinds.custom].includes(kind)
    const objects = (kind: SyncedKind): Informer => {
      // A kind that the host does not offer is left to the tenant's own controllers.
      if (!isKindEnabled(kind, rules)) return EMPTY_INFORMER
      const { resource, versions } = of(kind)
      if (kind === 'Pod' && mixed) return new PodsOnHost(client.informer(resource), client.informer(resources.nodes))
      return isOptional(kind) ? watchOptional(kind, resource, versions) : client.informer(resource)
    }
    const classes = (kind: ClassKind): Informer => {
      const usedBy = CLASSES_OF[kind]
      if (usedBy === undefined) return client.informer(classResource(kind))
      return isKindEnabled(usedBy, rules) ? watchOptional(kind, classResource(kind)) : EMPTY_INFORMER
    }
    this.informers = Object.fromEntries(kinds.all.map((kind) => [kind, objects(kind)])) as Record<SyncedKind, Informer>
    this.classes = Object.fromEntries(CLASS_KINDS.map((kind) => [kind, classes(kind)])) as Record<ClassKind, Informer>
    this.contents = isKindEnabled('VolumeSnapshot', rules)
      ? watchOptional('VolumeSnapshotContent', volumeSnapshotContents)
      : EMPTY_INFORMER
    this.#optional = optional
    for (const kind of REFERRING_KINDS) this.informers[kind].addIndex(BY_REFERENCE, of(kind).references!)
    for (const kind of ROUTING_KINDS) this.informers[kind].addIndex(BY_HOST, getHostNameKeys)
    this.informers.EndpointSlice.addIndex(BY_ADDRESS, of('EndpointSlice').addresses!)
    this.informers.NetworkPolicy.addIndex(SELECTS_NAMESPACES_INDEX, (policy) =>
      usesNamespaceSelector(policy) ? ['yes'] : [],
    )
  }

  async ready(): Promise<void> {
    const all = [...Object.values(this.informers), ...Object.values(this.classes), this.contents]
    await Promise.all(all.map((one) => one.ready()))
  }

  /** Checks again which optional kinds the virtual cluster serves. */
  async refresh(): Promise<void> {
    for (const informer of this.#optional.values()) await informer.refresh()
  }

  /** Returns the resource of a kind, in the version that the virtual cluster serves. */
  resource(kind: SyncedKind): Resource {
    return this.#optional.get(kind)?.resource ?? this.#kinds.of(kind).resource
  }

  /** Visits each object that refers to a Service or Gateway. */
  forEachDependent(kind: 'Service' | 'Gateway', namespace: string, name: string, visit: Visit): void {
    for (const one of REFERRING_KINDS)
      for (const object of this.informers[one].byIndex(BY_REFERENCE, `${kind}/${namespace}/${name}`)) visit(one, object)
  }

  /** Returns the tenant-written EndpointSlices that list an address. */
  endpointsAt(address: string): KubeObject[] {
    return this.informers.EndpointSlice.byIndex(BY_ADDRESS, address)
  }

  /** Visits the Ingresses and routes that have a hostname with this index key. */
  forEachWithHostname(key: string, visit: Visit): void {
    for (const kind of ROUTING_KINDS)
      for (const object of this.informers[kind].byIndex(BY_HOST, key)) visit(kind, object)
  }

  /** Visits the objects whose translation depends on namespace labels. */
  forEachSelectingNamespaces(visit: Visit): void {
    for (const policy of this.informers.NetworkPolicy.byIndex(SELECTS_NAMESPACES_INDEX, 'yes'))
      visit('NetworkPolicy', policy)
    for (const kind of ROUTING_KINDS)
      if (kind.endsWith('Route')) for (const route of this.informers[kind].list()) visit(kind, route)
  }
}
