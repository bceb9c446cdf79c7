/**
 * The contract between the sync engine and a kind that needs more than a translation. The engine calls the hooks that a kind
 * defines, and knows no kind by name. Hooks run on hot paths: one that may return `undefined` instead of a promise does so
 * when it has nothing to wait for.
 */
import type { DeleteQuery, InformerEvent } from '../../client/contract.ts'
import type { KubeObject, OwnerReference } from '../../machinery/object.ts'
import type { Blocker } from '../work/blocker.ts'
import type { Outcome, Pending } from '../work/tracker.ts'
import type { Queues } from '../work/queues.ts'
import type { RecordWarning } from '../work/warning-events.ts'
import type { Host } from '../host/host.ts'
import type { HostNamespaces } from '../host/namespaces.ts'
import type { Identity } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { Session } from '../tenant/session.ts'

/** A tenant object and one name that it has, or should have, on the host. */
export interface SyncTarget {
  readonly session: Session
  readonly kind: SyncedKind
  readonly object: KubeObject
  readonly hostName: string
}

/** Hooks of the sync to the host, in the order in which the engine calls them. */
export interface ToHostHooks {
  /** Replaces the whole sync when it returns a promise. */
  interceptSync?(session: Session, namespace: string, name: string): Promise<Outcome> | undefined
  /** Called when the tenant object is gone or does not belong on the host. */
  onUnwanted?(session: Session, namespace: string, name: string): void
  /** Options for deleting a host object that has no valid tenant object. */
  readonly removeOptions?: DeleteQuery
  /** Handles a tenant object that has a deletionTimestamp. By default the host object stays until the tenant object is gone. */
  onTenantDeleting?(session: Session, object: KubeObject, host: KubeObject | undefined): Promise<void>
  /** Whether a deletion on the host deletes the tenant object too. By default the host object is created again. */
  readonly followsHostDeletion?: boolean
  /** Wraps the creation of the host object. The hook may decide not to call `create`. */
  aroundCreate?(target: SyncTarget, create: (target: SyncTarget) => Promise<Outcome>): Promise<Outcome>
  /** Loads what the translation of a new object needs. */
  beforeTranslate?(session: Session): Promise<void>
  /** Returns why a translated object cannot be created yet. */
  findCreateBlocker?(session: Session, object: KubeObject): Blocker | undefined
  /** Creates the prerequisites of `desired`, including its host namespace. By default only the namespace is created. */
  prepareCreate?(session: Session, namespace: string, desired: KubeObject): Promise<void>
  afterCreate?(session: Session, object: KubeObject): void
  /** Whether the host object must be deleted although its tenant object still exists. */
  mustRemove?(session: Session, object: KubeObject, host: KubeObject): boolean
  /** Records warnings about an object that is already on the host. */
  beforeUpdate?(session: Session, object: KubeObject, host: KubeObject): void
  /** Whether the syncer generates the object of this name. It gets no events, and the host's additions to it are removed. */
  isGenerated?(name: string): boolean
  /** Called before a change of the object's body is written. Resolves to `defer` if the hook has queued a later sync instead. */
  beforePatch?(target: SyncTarget, host: KubeObject, body: Record<string, unknown>): Promise<'defer' | undefined>
  /** Returns the owner reference that an existing host object lacks. */
  findMissingOwner?(session: Session, object: KubeObject, host: KubeObject): Promise<OwnerReference> | undefined
  /** Whether a tenant object without a host object will never get one. */
  isFinished?(object: KubeObject): boolean
}

/** Hooks of the sync to the tenant, in the order in which the engine calls them. */
export interface ToTenantHooks {
  /** Replaces the whole sync when it returns a promise. */
  interceptStatusSync?(
    session: Session,
    namespace: string,
    name: string,
    object: KubeObject | undefined,
    host: KubeObject | undefined,
  ): Promise<undefined> | undefined
  /** Called when the host object is being deleted and the tenant object is not. */
  onHostDeleting?(session: Session, object: KubeObject, host: KubeObject): Promise<void>
  /** Applies `TenantUpdate.bind`. Resolves to false if the object must not be bound, which ends the sync. */
  bind?(session: Session, object: KubeObject, host: KubeObject, node: string): Promise<boolean>
  /** Called before a host Event about `host` is copied to the tenant. */
  beforeEventCopy?(session: Session, event: KubeObject, host: KubeObject): Promise<void> | undefined
}

/** Hooks of the host watch and the periodic resync. They only queue work. */
export interface WatchHooks {
  /** Called when the host informer reports a deletion, before any work is queued for it. */
  onHostDeleted?(host: KubeObject): void
  /** @param lost whether the host object or its tenant object is, or may be, gone */
  onHostChange?(session: Session, host: KubeObject, identity: Identity, lost: boolean): void
  /** Called for each event of the host informer, after the object's own work is queued. */
  afterHostEvent?(event: InformerEvent): void
  /** Whether edits by others on the host cause no sync. */
  readonly ignoresHostEdits?: boolean
  onHostNodeEvent?(event: InformerEvent): void
  /** Called once per tenant in each periodic resync. */
  onResync?(session: Session): void
}

/** How a purge deletes objects that terminate gracefully. Their host namespace is deleted only after they are gone. */
export interface GracefulPurge {
  needsDeletion(host: KubeObject): boolean
  delete(host: KubeObject): Promise<void>
}

export interface LifecycleHooks extends ToHostHooks, ToTenantHooks, WatchHooks {
  /** Milliseconds by which both directions postpone a sync. 0: none. Infinity: the kind queues the object again itself. */
  getSyncDelay?(session: Session, namespace: string, name: string): number
  readonly gracefulPurge?: GracefulPurge
}

/** Returns the hooks of a kind, or an empty object if it has none. */
export type HooksOf = (kind: string) => LifecycleHooks

/** The parts of the syncer that hooks use. */
export interface HookContext {
  readonly host: Host
  readonly namespaces: HostNamespaces
  readonly queues: Queues
  /** By tenant uid. */
  readonly sessions: ReadonlyMap<string, Session>
  readonly recordWarning: (...args: Parameters<RecordWarning>) => Promise<void>
  /** Syncs another object to the host now, without queueing it. */
  sync(session: Session, kind: SyncedKind, namespace: string, name: string): Promise<Outcome>
  /** Returns the state of an object's sync to the host, unless it has succeeded. */
  getPending(session: Session, kind: SyncedKind, namespace: string, name: string): Pending | undefined
  /** Milliseconds since the epoch. */
  now(): number
  /** Monotonic milliseconds. */
  steady(): number
}
