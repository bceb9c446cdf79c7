/**
 * Writes the status and the finalizer of VirtualClusters, and the annotations that name their manager and their state.
 * A status update is one patch with the changed fields, and is skipped if nothing has changed.
 *
 * api/status-fields.ts lists the owners of the status. backup/transfers.ts writes the annotations of transfers itself, and the
 * Cluster API provider applies the VirtualClusters of its control planes.
 */
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import { mergeDiff } from '../../syncer/translate/merge-patch.ts'
import { revisionOf } from '../../syncer/host/synced-revisions.ts'
import type { ClusterOwnership } from '../leader-election/ownership.ts'
import { withConditions } from '../api/conditions.ts'
import { trimManagedFields } from '../api/informer.ts'
import { hasPhase } from '../api/readiness.ts'
import type { ConditionUpdate } from '../api/reasons.ts'
import { patchStatus, requireOwnCondition, type StatusOwner, type StatusPatch } from '../api/status-fields.ts'
import {
  FINALIZER,
  MANAGER_ANNOTATION,
  RESTORED_SPEC_ANNOTATION,
  STATE_ANNOTATION,
  type Condition,
  type VirtualCluster,
  type VirtualClusterStatus,
} from '../api/virtual-cluster.ts'
import { getUid, type ObjectUid, type StateId } from '../api/ids.ts'

/** The previous owner of a VirtualCluster renewed its Lease during a takeover. */
export class OwnershipLostError extends Error {}

/** An undefined value removes the field or the condition, and an absent one leaves it as it is. */
export interface StatusUpdate {
  readonly fields?: { readonly [Field in keyof VirtualClusterStatus]?: VirtualClusterStatus[Field] | undefined }
  readonly conditions?: { readonly [Type in Condition['type']]?: ConditionUpdate | undefined }
  /** Whether the write fails if the object has changed since the version from which the update was computed. @default false */
  readonly isGuarded?: boolean
}

export interface StatusWriterOptions {
  readonly host: Client
  readonly ownership: ClusterOwnership
  /** The informer cache. */
  readonly virtualClusters: Pick<Informer<VirtualCluster>, 'get'>
  now(): number
}

export class StatusWriter {
  readonly #options: StatusWriterOptions
  /** Versions that the informer has not delivered yet. The next patch is computed against them. */
  readonly #written = new Map<ObjectUid, VirtualCluster>()

  constructor(options: StatusWriterOptions) {
    this.#options = options
  }

  /**
   * Adds the finalizer and the state id and, if `take` is set, claims the VirtualCluster for this manager.
   * @param changes of other annotations, which must be written together with the id
   * @throws OwnershipLostError, or a Conflict if another writer was faster
   */
  async ensureMetadata(
    object: VirtualCluster,
    id: StateId | undefined,
    take: boolean,
    changes: Readonly<Record<string, string | null>> = {},
  ): Promise<VirtualCluster> {
    const { ownership } = this.#options
    const { finalizers = [], annotations, resourceVersion, deletionTimestamp } = object.metadata
    const before = annotations?.[MANAGER_ANNOTATION]
    const taken = !take || before === ownership.identity
    const marked = finalizers.includes(FINALIZER)
    if (marked && annotations?.[STATE_ANNOTATION] === id && taken && Object.keys(changes).length === 0) return object
    // The exported manifest of a restored cluster describes a new cluster, which waits for no backup.
    const isExported = before !== undefined && !hasPhase(object) && annotations?.[STATE_ANNOTATION] !== id
    const written = await this.#patch(object, {
      resourceVersion,
      annotations: {
        ...changes,
        ...(isExported && { [RESTORED_SPEC_ANNOTATION]: null }),
        ...(id && { [STATE_ANNOTATION]: id }),
        ...(!taken && { [MANAGER_ANNOTATION]: ownership.identity }),
      },
      ...(!marked && deletionTimestamp === undefined && { finalizers: [...finalizers, FINALIZER] }),
    })
    if (taken || before === undefined || !(await ownership.hasReturned(before))) return written
    await this.#patch(written, {
      resourceVersion: written.metadata.resourceVersion,
      annotations: { [MANAGER_ANNOTATION]: before },
    })
    throw new OwnershipLostError(
      `takeover cancelled: the manager in namespace ${before} is active again and keeps the virtual cluster`,
    )
  }

  /** Reads the object first, because other controllers may have added finalizers in the meantime. */
  async removeFinalizer(object: VirtualCluster): Promise<void> {
    const { host } = this.#options
    const where = { namespace: object.metadata.namespace! }
    try {
      const { metadata } = await host.get(resources.virtualclusters, object.metadata.name!, where)
      if (metadata.uid !== object.metadata.uid || metadata.finalizers?.includes(FINALIZER) !== true) return
      const finalizers = metadata.finalizers.filter((f) => f !== FINALIZER)
      const body = { metadata: { uid: metadata.uid, resourceVersion: metadata.resourceVersion, finalizers } }
      await host.patch(resources.virtualclusters, object.metadata.name!, { type: 'merge', body }, where)
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error
    }
  }

  /** Removes one-shot annotations that have been carried out, so that they do not apply again. */
  async removeAnnotations(object: VirtualCluster, fulfilled: readonly string[]): Promise<void> {
    if (fulfilled.every((name) => object.metadata.annotations?.[name] === undefined)) return
    await this.#patch(object, { annotations: Object.fromEntries(fulfilled.map((name) => [name, null])) })
  }

  /**
   * Applies an update to the status of {@link getLatest}.
   * @param object has the generation that the conditions describe
   * @throws Conflict, see `StatusUpdate.isGuarded`
   */
  async updateStatus(owner: StatusOwner, object: VirtualCluster, update: StatusUpdate): Promise<void> {
    const { metadata, status: before } = this.getLatest(object)
    const status = { ...before, ...update.fields }
    for (const [type, condition] of Object.entries(update.conditions ?? {})) {
      requireOwnCondition(owner, type as Condition['type'])
      const all = status.conditions ?? []
      const at = { now: this.#options.now(), generation: object.metadata.generation ?? 1 }
      status.conditions = condition
        ? withConditions<Condition>(all, [condition], at)
        : all.filter((one) => one.type !== type)
    }
    const after = Object.fromEntries(Object.entries(status).filter(([, value]) => value !== undefined))
    const patch = mergeDiff(before ?? {}, after) as StatusPatch | undefined
    if (patch === undefined) return
    const resourceVersion = update.isGuarded === true ? metadata.resourceVersion : undefined
    this.#remember(await patchStatus(this.#options.host, owner, metadata, patch, { resourceVersion }))
  }

  /** Sets fields of the spec. @throws a Conflict if another writer was faster */
  updateSpec({ metadata }: VirtualCluster, spec: object): Promise<VirtualCluster> {
    const { name, namespace, uid, resourceVersion } = metadata
    const patch = { type: 'merge', body: { metadata: { uid, resourceVersion }, spec } } as const
    return this.#options.host.patch<VirtualCluster>(resources.virtualclusters, name!, patch, { namespace: namespace! })
  }

  /** Reads the object from the host, so that {@link getLatest} has every write that has taken effect. */
  async refresh({ metadata: { name = '', namespace = '' } }: VirtualCluster): Promise<void> {
    this.#remember(await this.#options.host.get<VirtualCluster>(resources.virtualclusters, name, { namespace }))
  }

  /** Must be called for each informer event, including deletions. */
  observe(object: VirtualCluster): void {
    const written = this.#written.get(getUid(object))
    if (written !== undefined && revisionOf(object) >= revisionOf(written)) this.#written.delete(getUid(object))
  }

  /**
   * Returns the newest known version. A reconciliation may start before the informer has delivered the previous one's
   * write.
   */
  getLatest(object: VirtualCluster): VirtualCluster {
    const { name, namespace, uid } = object.metadata
    const cached = this.#options.virtualClusters.get(namespace!, name!)
    const newest = cached?.metadata.uid === uid && revisionOf(cached!) > revisionOf(object) ? cached! : object
    const written = this.#written.get(getUid(object))
    return written !== undefined && revisionOf(written) > revisionOf(newest) ? written : newest
  }

  #remember(response: VirtualCluster): VirtualCluster {
    const object = trimManagedFields(response)
    const cached = this.#options.virtualClusters.get(object.metadata.namespace!, object.metadata.name!)
    // Only a later event of the informer removes the entry.
    const isAhead = cached !== undefined && getUid(cached) === getUid(object) && revisionOf(object) > revisionOf(cached)
    if (isAhead && this.getLatest(object) === object) this.#written.set(getUid(object), object)
    return object
  }

  #patch(object: VirtualCluster, metadata: object): Promise<VirtualCluster> {
    return this.#options.host
      .patch<VirtualCluster>(
        resources.virtualclusters,
        object.metadata.name!,
        { type: 'merge', body: { metadata: { uid: object.metadata.uid, ...metadata } } },
        { namespace: object.metadata.namespace! },
      )
      .then((written) => this.#remember(written))
  }
}
