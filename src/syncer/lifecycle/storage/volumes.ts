/** Writes the PersistentVolumes and VolumeSnapshotContents that mirror the storage of the host. */
import { SNAPSHOT_DATA_FINALIZER } from '../../../apiserver/cluster-quota/retained.ts'
import type { Resource } from '../../../client/contract.ts'
import { exemptWrites } from '../../../client/middleware/acting.ts'
import { resources } from '../../../client/resources.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { PersistentVolumeStatus } from '../../../machinery/types/kinds.ts'
import { isReason } from '../../../machinery/status.ts'
import type { Session } from '../../tenant/session.ts'
import { volumeSnapshotContents } from '../../resources/storage/snapshot-api.ts'
import { ownerOf } from '../../resources/storage/mirrored-volume.ts'
import { resolveContent } from '../../resources/storage/matching.ts'
import type { VolumeOrContent, VolumeSnapshotContent } from '../../resources/storage/objects.ts'
import type { StorageKind } from '../../types.ts'

export const getVolumeResource = (kind: StorageKind): Resource =>
  kind === 'VolumeSnapshot' ? volumeSnapshotContents : resources.persistentvolumes

/** Creates a mirrored volume or content, or updates its capacity and status. The tenant owns the policy. */
export async function applyMirroredVolume(session: Session, desired: VolumeOrContent): Promise<void> {
  const client = exemptWrites(session.tenant.client)
  const name = desired.metadata.name!
  const resource = getVolumeResource(ownerOf(desired).kind)
  const existing = session.volume(name)
  const capacity = desired.spec?.capacity
  try {
    if (existing === undefined) await client.create(resource, desired)
    else if (capacity !== undefined)
      await client.patch(resource, name, {
        type: 'merge',
        body: { metadata: { uid: existing.metadata.uid }, spec: { capacity } },
      })
    await client.patch(resource, name, { type: 'merge', body: { status: desired.status } }, { subresource: 'status' })
  } catch (error) {
    // The cache was stale.
    if (!isReason(error, 'AlreadyExists')) throw error
  }
}

/** Creates a mirrored volume or content with its status. @throws StatusError AlreadyExists */
export async function createMirroredVolume(session: Session, volume: VolumeOrContent): Promise<KubeObject> {
  const client = exemptWrites(session.tenant.client)
  const resource = getVolumeResource(ownerOf(volume).kind)
  await client.create(resource, volume)
  const patch = { type: 'merge', body: { status: volume.status } } as const
  return client.patch(resource, volume.metadata.name!, patch, { subresource: 'status' })
}

/** Retains a mirrored volume or content that has not changed since it was read. @throws StatusError Conflict or NotFound */
export function setRetainPolicy(session: Session, volume: VolumeOrContent): Promise<KubeObject> {
  const { kind } = ownerOf(volume)
  const { name, uid, resourceVersion } = volume.metadata
  const spec = kind === 'VolumeSnapshot' ? { deletionPolicy: 'Retain' } : { persistentVolumeReclaimPolicy: 'Retain' }
  const body = { metadata: { uid, resourceVersion }, spec }
  return exemptWrites(session.tenant.client).patch(getVolumeResource(kind), name!, { type: 'merge', body })
}

/**
 * Sets the phase of a mirrored volume that has not changed since it was read. A content has no phase.
 *
 * @throws StatusError Conflict or NotFound
 */
export async function setPhase(
  session: Session,
  volume: VolumeOrContent,
  phase: NonNullable<PersistentVolumeStatus['phase']>,
  message?: string,
): Promise<KubeObject> {
  if (ownerOf(volume).kind === 'VolumeSnapshot' || volume.status?.phase === phase) return volume
  const { name, uid, resourceVersion } = volume.metadata
  const body = { metadata: { uid, resourceVersion }, status: { phase, message: message ?? null } }
  return exemptWrites(session.tenant.client).patch(
    resources.persistentvolumes,
    name!,
    { type: 'merge', body },
    { subresource: 'status' },
  )
}

/**
 * Deletes a mirrored volume or content that has not changed since it was read, so that a late `Retain` wins.
 *
 * @throws StatusError Conflict or NotFound
 */
export async function deleteVolume(session: Session, volume: KubeObject): Promise<void> {
  // The protection finalizer holds a volume as long as its phase is Bound.
  const { name, uid, resourceVersion, deletionTimestamp } = (await setPhase(session, volume, 'Released')).metadata
  if (deletionTimestamp !== undefined) return removeDataFinalizer(session, volume)
  const preconditions = { uid: uid!, resourceVersion: resourceVersion! }
  await exemptWrites(session.tenant.client).delete(getVolumeResource(ownerOf(volume).kind), name!, { preconditions })
}

async function removeDataFinalizer({ tenant }: Session, { metadata }: KubeObject): Promise<void> {
  const { name, resourceVersion, finalizers = [] } = metadata
  if (!finalizers.includes(SNAPSHOT_DATA_FINALIZER)) return
  const body = {
    metadata: { resourceVersion, finalizers: finalizers.filter((one) => one !== SNAPSHOT_DATA_FINALIZER) },
  }
  await exemptWrites(tenant.client).patch(volumeSnapshotContents, name!, { type: 'merge', body })
}

/**
 * Acts as the snapshot driver for a content that the tenant created with the handle of a mirrored one: the content gets the
 * status of the stored snapshot, and deleting it with `Delete` gives that snapshot up. Other objects are left alone.
 *
 * @throws StatusError Conflict or NotFound
 */
export async function syncImportedContent(session: Session, imported: VolumeSnapshotContent): Promise<void> {
  const client = exemptWrites(session.tenant.client)
  const stored = resolveContent(imported, session)
  if (imported.metadata.deletionTimestamp === undefined) {
    if (stored?.status === undefined || equalJson(stored.status, imported.status)) return
    const patch = { type: 'merge', body: { status: stored.status } } as const
    await client.patch(volumeSnapshotContents, imported.metadata.name!, patch, { subresource: 'status' })
    return
  }
  if (stored !== undefined && imported.spec?.deletionPolicy === 'Delete') {
    const { name } = stored.metadata
    await client.patch(volumeSnapshotContents, name!, { type: 'merge', body: { spec: { deletionPolicy: 'Delete' } } })
    // The policy applies only to a released content, which this one is not.
    if (!ownerOf(stored).uid) await client.delete(volumeSnapshotContents, name!)
  }
  await removeDataFinalizer(session, imported)
}

/**
 * Records on a volume or content that it is bound to a claim or snapshot.
 *
 * @throws StatusError Conflict if another claim was faster
 */
export async function recordBinding(
  session: Session,
  kind: StorageKind,
  target: KubeObject,
  owner: KubeObject,
): Promise<void> {
  const { namespace, name, uid } = owner.metadata
  if (ownerOf(target).uid === uid) return
  const reference = { apiVersion: owner.apiVersion, kind, namespace, name, uid, resourceVersion: null }
  const body = {
    metadata: { uid: target.metadata.uid, resourceVersion: target.metadata.resourceVersion },
    spec: kind === 'VolumeSnapshot' ? { volumeSnapshotRef: reference } : { claimRef: reference },
  }
  await exemptWrites(session.tenant.client).patch(getVolumeResource(kind), target.metadata.name!, {
    type: 'merge',
    body,
  })
}
