/**
 * Decides on a host claim or host snapshot that has no owner in the tenant.
 *
 * Invariant: it is deleted only if the syncer has seen it in use (./use-marks.ts), and the tenant's API server, not a cache,
 * has confirmed that nothing retains it. Any other one gets a released volume or content, which counts in the quota.
 */
import { isHeldForBackup } from '../../../apiserver/cluster-quota/retained.ts'
import { formatDocsLink } from '../../../build/links.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Host } from '../../host/host.ts'
import { annotations, identityOf } from '../../identity.ts'
import { isMirrored } from '../../resources/classes.ts'
import {
  createRetainedAnnotations,
  formatVolumeName,
  getVolumeName,
  isRetained,
} from '../../resources/storage/host-storage.ts'
import { buildRetainedVolume, ownerOf } from '../../resources/storage/mirrored-volume.ts'
import { getBoundVolumeName, type VolumeOrContent } from '../../resources/storage/objects.ts'
import type { Session } from '../../tenant/session.ts'
import type { StorageKind } from '../../types.ts'
import type { RecordWarning } from '../../work/warning-events.ts'
import { isOriginal, type UseMarks } from './use-marks.ts'
import { createMirroredVolume, getVolumeResource, setRetainPolicy } from './volumes.ts'

export interface ReleaseOptions {
  readonly host: Host
  readonly marks: UseMarks
  readonly recordWarning: RecordWarning
}

/** Retains or deletes a host object. @throws StatusError Conflict if the object or its volume has changed */
export async function release(
  { host, marks, recordWarning }: ReleaseOptions,
  session: Session,
  kind: StorageKind,
  object: KubeObject,
): Promise<void> {
  const { name, uid, resourceVersion, deletionTimestamp } = object.metadata
  if (deletionTimestamp !== undefined) return
  const annotate = (added: object): Promise<unknown> => {
    const metadata = { uid, resourceVersion, annotations: { ...added, [annotations.owner]: null } }
    return ignoreNotFound(host.patch(host.resource(kind), object, 'merge', { metadata }))
  }
  const volumeName = getVolumeName(kind, object)
  const cached = session.volume(volumeName)
  const volume = isKept(session, cached)
    ? cached
    : await ignoreNotFound(session.tenant.client.get(getVolumeResource(kind), volumeName))
  const wasInUse = await marks.wasInUse(session, object)
  if (session.stopped) return
  const ownName = formatVolumeName(kind, uid!)
  if (!wasInUse && volumeName !== ownName && isVolumeNameTaken(session, kind, object, volume))
    return void (await annotate({ ...createRetainedAnnotations(ownName, name!), [annotations.uid]: uid }))
  if (!isKept(session, volume)) {
    if (wasInUse) return host.delete(host.resource(kind), object, { unchanged: true })
    // The deletion of the volume enqueues the object again.
    if (volume?.metadata.deletionTimestamp !== undefined) return
    const retained = await (volume === undefined
      ? createMirroredVolume(session, buildRetainedVolume(kind, object, session))
      : setRetainPolicy(session, volume))
    recordWarning(session, retained, 'VolumeRetained', describeRetention(kind, object, retained))
  }
  if (isRetained(object) && marks.isMarked(session, object)) return
  await annotate({ ...createRetainedAnnotations(volumeName, name!), ...(await marks.build(session, object)) })
}

/** Whether the name stands for other data: the live original of a copy that was put back, or a volume of the tenant. */
function isVolumeNameTaken(
  session: Session,
  kind: StorageKind,
  object: KubeObject,
  volume: VolumeOrContent | undefined,
): boolean {
  if (volume !== undefined && !isMirrored(volume)) return true
  if (isOriginal(object)) return false
  return session.storage
    .listByVolume(kind, getVolumeName(kind, object))
    .some(({ metadata }) => metadata.uid !== object.metadata.uid)
}

function describeRetention(kind: StorageKind, object: KubeObject, volume: KubeObject): string {
  const { namespace, name } = identityOf(object)!
  const owner = isRetained(object) ? `a ${kind} in the namespace ${namespace}` : `the ${kind} ${namespace}/${name}`
  return `the host has the data of ${owner}, which this cluster lacks after a restore, so the ${volume.kind} ${volume.metadata.name} retains the data and counts in the quota; to bind it again, see ${formatDocsLink('guides/storage.md#bind-a-retained-volume-after-a-restore')}`
}

/** Whether the claim or snapshot that a volume or content refers to exists and is not bound to another one. */
export function hasOwner(session: Session, volume: KubeObject): boolean {
  const { kind, namespace, name, uid } = ownerOf(volume)
  const owner = session.get(kind, namespace, name)
  if (owner === undefined || owner.metadata.uid !== uid) return false
  const boundTo = getBoundVolumeName(owner)
  return boundTo === undefined || boundTo === volume.metadata.name
}

/** Whether the data of a mirrored volume or content has to stay. As in Kubernetes, `Delete` applies only to a released one. */
export function isKept(session: Session, volume: VolumeOrContent | undefined): boolean {
  if (volume === undefined || !isMirrored(volume)) return false
  if (hasOwner(session, volume) || isHeldForBackup(volume)) return true
  const { persistentVolumeReclaimPolicy, deletionPolicy } = volume.spec ?? {}
  const retains = (persistentVolumeReclaimPolicy ?? deletionPolicy) === 'Retain' || !ownerOf(volume).uid
  return retains && volume.metadata.deletionTimestamp === undefined
}
