/**
 * The contract between the sync engine and a kind that needs more than a translation. The engine calls the hooks that a kind
 * defines, and knows no kind by name. Hooks run on hot paths: one that may return `undefined` instead of a promise does so
 * when it has nothing to wait for.
 */
import type { Actor, DeleteQuery, InformerEvent } from '../../client/contract.ts'
import type { KubeObject, OwnerReference } from '../../machinery/object.ts'
import type { Blocker } from '../work/blocker.ts'
import type { Outcome, Pending } from '../work/tracker.ts'
import type { HostQuota } from '../work/host-quota.ts'
import type { Queues } from '../work/queues.ts'
import type { RecordWarning } from '../work/warning-events.ts'
import type { Host } from '../host/host.ts'
import type { HostNamespaces } from '../host/namespaces.ts'
import type { Identity } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { Indexes } from '../resources/traits.ts'
import type { Session, SessionEvents } from '../tenant/session.ts'
import type { TenantView } from '../types.ts'

/** A tenant object and one name that it has, or should have, on the host. */
export interface SyncTarget<T extends KubeObject = KubeObject> {
  readonly session: Session
  readonly kind: SyncedKind
  readonly object: T
  readonly hostName: string
}

/** Hooks of the sync to the host, in the order in which the engine calls them. */
export interface ToHostHooks<T extends KubeObject = KubeObject> {
  /** Replaces the whole sync when it returns a promise. */
  interceptSync?(session: Session, namespace: string, name: string): Promise<Outcome> | undefined
  /** Called when the tenant object is gone or does not belong on the host. */
  onUnwanted?(session: Session, namespace: string, name: string): void
  /** Options for deleting a host object that has no valid tenant object. */
  readonly removeOptions?: DeleteQuery
  /** Handles a tenant object that has a deletionTimestamp. By default the host object stays until the tenant object is gone. */
  onTenantDeleting?(session: Session, object: T, host: T | undefined): Promise<void>
  /** Whether the object gets a new host object once this one, which is being deleted, is gone. */
  waitsForPredecessor?(object: T, host: T): boolean
  /** Wraps the creation of the host object. The hook may decide not to call `create`. */
  aroundCreate?(target: SyncTarget<T>, create: (target: SyncTarget) => Promise<Outcome>): Promise<Outcome>
  /** Loads what the translation of a new object needs. */
  beforeTranslate?(session: Session): Promise<void>
  /** Returns why a translated object cannot be created yet. */
  findCreateBlocker?(session: Session, object: T): Blocker | undefined
  /** Creates the prerequisites of `desired`, including its host namespace. By default only the namespace is created. */
  prepareCreate?(session: Session, namespace: string, desired: T, object: T): Promise<void>
  afterCreate?(session: Session, object: T, created: T): void
  /** Whether the host object must be deleted although its tenant object still exists. */
  mustRemove?(session: Session, object: T, host: T): boolean
  /** Records warnings about an object that is already on the host. */
  beforeUpdate?(session: Session, object: T, host: T): void
  /** Called before a change of the object's body is written. Resolves to `defer` if the hook has queued a later sync instead. */
  beforePatch?(target: SyncTarget<T>, host: T, body: Record<string, unknown>): Promise<'defer' | undefined>
  /** Returns the owner reference that an existing host object lacks. */
  findMissingOwner?(session: Session, object: T, host: T): Promise<OwnerReference> | undefined
}

/** Hooks of the sync to the tenant, in the order in which the engine calls them. */
export interface ToTenantHooks<T extends KubeObject = KubeObject> {
  /** Replaces the whole sync when it returns a promise. */
  interceptStatusSync?(
    session: Session,
    namespace: string,
    name: string,
    object: T | undefined,
    host: T | undefined,
  ): Promise<undefined> | undefined
  /** Called when the host object is being deleted and the tenant object is not. */
  onHostDeleting?(session: Session, object: T, host: T): Promise<void>
  /** Applies `TenantUpdate.bind`. Resolves to false if the object must not be bound, which ends the sync. */
  bind?(session: Session, object: T, host: T, node: string): Promise<boolean>
  /** Returns the actor of a change of the tenant object or its status. @default the syncer, subject to admission */
  getActor?(object: T, host: T | undefined, subresource: string | undefined): Actor
  /** Applies `TenantUpdate.volume`. */
  applyVolume?(session: Session, volume: KubeObject): Promise<void>
  /** Whether a host Event describes a normal step of the sync, and so is not copied. */
  isExpectedEvent?(event: KubeObject): boolean
  /** Called before a host Event about `host` is copied to the tenant. */
  beforeEventCopy?(session: Session, event: KubeObject, host: T): Promise<void> | undefined
}

/** Hooks of the host watch and the periodic resync. They only queue work. */
export interface WatchHooks<T extends KubeObject = KubeObject> {
  /** Called when the host informer reports a deletion, before any work is queued for it. */
  onHostDeleted?(host: T): void
  /** @param lost whether the host object or its tenant object is, or may be, gone */
  onHostChange?(session: Session, host: T, identity: Identity, lost: boolean): void
  /** Called for each event of the host informer, after the object's own work is queued. */
  afterHostEvent?(event: InformerEvent<T>): void
  /** Whether edits by others on the host cause no sync. */
  readonly ignoresHostEdits?: boolean
  onHostNodeEvent?(event: InformerEvent): void
  /** Called once per tenant in each periodic resync. */
  onResync?(session: Session): void
  readonly auxiliary?: AuxiliaryObjects
}

/** Host objects of the kind that have the syncer's labels but no tenant object. The engine leaves them to these hooks. */
export interface AuxiliaryObjects {
  has(host: KubeObject): boolean
  /** Whether such an object is missing from the quota, because its pod or its copy in the tenant counts instead. */
  isCountedElsewhere(host: KubeObject): boolean
  /** @param lost whether the host object or its owner is, or may be, gone */
  onChange(session: Session, host: KubeObject, lost: boolean): void
  /** Called when the cache shows a write of the syncer. */
  requeueOwner(session: Session, host: KubeObject): void
}

/** How a purge deletes objects that terminate gracefully. Their host namespace is deleted only after they are gone. */
export interface GracefulPurge<T extends KubeObject = KubeObject> {
  needsDeletion(host: T): boolean
  delete(host: T): Promise<void>
}

export interface LifecycleHooks<T extends KubeObject = KubeObject>
  extends ToHostHooks<T>, ToTenantHooks<T>, WatchHooks<T> {
  /** Milliseconds by which both directions postpone a sync. 0: none. Infinity: the kind queues the object again itself. */
  getSyncDelay?(session: Session, namespace: string, name: string): number
  readonly gracefulPurge?: GracefulPurge<T>
}

/**
 * Hooks that read only the tenant's caches and keep no state of their own, so that `tenantry explain` can run them too. They
 * queue work through `events`.
 */
export interface TenantHooks<T extends KubeObject = KubeObject> {
  /** Indexes of the tenant's informer of the kind. */
  readonly indexes?: Indexes<T>
  /** Adds further event handlers when the tenant's sync starts. Returns the functions that remove them. */
  watch?(session: Session, events: SessionEvents): (() => void)[]
  /** Replaces the engine's handling of the events of the kind's informer. */
  onEvent?(session: Session, event: InformerEvent<T>, events: SessionEvents): void
  /** Called after the engine has queued an object that was added, changed or deleted. */
  afterChange?(session: Session, object: T, events: SessionEvents): void
  /** Called when classes have changed in either cluster, so that objects may be newly allowed or rejected. */
  onClassesChange?(session: Session, events: SessionEvents): void
  onNamespaceDeleted?(session: Session, namespace: string, events: SessionEvents): void
  /** Called when a namespace is added or deleted, or its labels change. */
  onNamespaceLabelsChange?(session: Session, events: SessionEvents): void
  /** Called when a node of the virtual cluster is queued. */
  onNodeChange?(session: Session, node: string, events: SessionEvents): void
  /** Called when the tenant changes the labels, taints or cordons of nodes. */
  onNodeChoiceChange?(session: Session, events: SessionEvents): void
  /** Called once after the existing objects are queued, and when addresses of the host or the control plane change. */
  onAddressesChange?(session: Session, events: SessionEvents): void
  /**
   * Names the dependency of an object whose translation is absent without a reason. Returns undefined when the object does not
   * belong on the host, for example because a controller in the virtual cluster serves its class.
   *
   * @param hasService whether the virtual cluster has a Service
   */
  findDependency?(
    view: TenantView,
    object: T,
    hasService: (namespace: string, name: string) => boolean,
  ): Blocker | undefined
  /** Whether a tenant object without a host object will never get one. */
  isFinished?(object: T): boolean
}

/** Returns the hooks of a kind, or an empty object if it has none. */
export type HooksOf = (kind: string) => LifecycleHooks

/** The parts of the syncer that hooks use. */
export interface HookContext {
  readonly host: Host
  readonly namespaces: HostNamespaces
  readonly queues: Queues
  readonly quota: HostQuota
  /** By tenant uid. */
  readonly sessions: ReadonlyMap<string, Session>
  readonly recordWarning: (...args: Parameters<RecordWarning>) => Promise<void>
  /** Logs a failure that no tenant object reports. */
  readonly logError: (message: string, error: unknown) => void
  /** Syncs another object to the host now, without queueing it. */
  sync(session: Session, kind: SyncedKind, namespace: string, name: string): Promise<Outcome>
  /** Returns the state of an object's sync to the host, unless it has succeeded. */
  getPending(session: Session, kind: SyncedKind, namespace: string, name: string): Pending | undefined
  /** Called when the problems of a tenant's rules `hostServices` and `publishedServices` change. */
  onSharedServices(uid: string): void
  /** Milliseconds since the epoch. */
  now(): number
  /** Monotonic milliseconds. */
  steady(): number
}
