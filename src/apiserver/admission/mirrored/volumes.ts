/**
 * A tenant may change the metadata and the policy of a mirrored PersistentVolume or VolumeSnapshotContent, and its reference
 * once the claim or snapshot is gone. syncer/lifecycle/storage/retention.ts acts on these changes.
 */
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { ResourceInfo } from '../../../machinery/types/table.ts'
import { isMirroredFromHost, VIEW_ANNOTATION } from '../../cluster-quota/contract.ts'
import { isHeldForBackup, RETAINABLE, SNAPSHOT_DATA_FINALIZER, type Retainable } from '../../cluster-quota/retained.ts'
import { warn } from '../../registry/core.ts'
import type { AdmissionRequest } from '../contract.ts'
import { findChangedField } from './fields.ts'

/** Velero puts this label on the contents of a backup, and deletes them with `Retain` in the belief that the snapshot stays. */
const VELERO_BACKUP_LABEL = 'velero.io/backup-name'

const findKind = (info: ResourceInfo): Retainable | undefined =>
  RETAINABLE.find(({ group, volumes }) => group === info.group && volumes === info.resource)

export const isVolumeResource = (info: ResourceInfo): boolean => findKind(info) !== undefined

/** The claim or snapshot that a volume or content is bound to, if it exists. */
function findOwner({ state }: AdmissionRequest, kind: Retainable, volume: KubeObject): KubeObject | undefined {
  const { namespace = '', name = '', uid } = volume['spec']?.[kind.referenceField] ?? {}
  const owner = state.find(kind.group, kind.owners, namespace as string, name as string)
  return uid !== undefined && owner?.metadata.uid === uid ? owner : undefined
}

const describe = ({ kind, metadata }: KubeObject): string => `${kind} ${metadata.namespace}/${metadata.name}`

/** Returns why an update of a mirrored volume or content is rejected. */
export function checkVolumeUpdate(request: AdmissionRequest, old: KubeObject): string | undefined {
  const { object, resource, state, call } = request
  const kind = findKind(resource.info)!
  const { policyField, referenceField } = kind
  const field = isMirroredFromHost(object)
    ? findChangedField(object, old, [`spec.${policyField}`, `spec.${referenceField}`])
    : `metadata.annotations[${VIEW_ANNOTATION}]`
  if (field !== undefined)
    return `${field} is mirrored from the host cluster and cannot be changed here: only spec.${policyField}, spec.${referenceField}, labels and annotations can`
  const policy = object['spec'][policyField] as unknown
  if (policy !== old['spec'][policyField]) {
    if (policy !== 'Retain' && policy !== 'Delete')
      return `spec.${policyField} ${JSON.stringify(policy)} is not supported for storage of the host cluster: use Retain or Delete`
    const hostClass = state.find(kind.classGroup, kind.classes, '', object['spec'][kind.classField] ?? '')
    if (policy === 'Delete' && (hostClass?.['reclaimPolicy'] ?? hostClass?.['deletionPolicy']) === 'Retain')
      warn(
        call,
        `spec.${policyField}: Delete removes the data from this cluster, but the class ${hostClass!.metadata.name} retains it on the host until the host administrator deletes it`,
      )
  }
  if (equalJson(object['spec'][referenceField], old['spec'][referenceField])) return undefined
  const owner = findOwner(request, kind, old)
  if (owner !== undefined)
    return `spec.${referenceField} cannot be changed while ${describe(owner)} is bound: set spec.${policyField} to Retain and delete that object first`
  if (referenceField === 'volumeSnapshotRef' && !object['spec'][referenceField]?.name)
    return 'spec.volumeSnapshotRef is required: set it to the namespace and name of the next VolumeSnapshot, without a uid'
  return undefined
}

/**
 * Gives the finalizer to the contents whose deletion the syncer must see: a retained content of a Velero backup, whose snapshot
 * has to stay, and a content that imports a stored snapshot with `Delete`, whose snapshot has to go.
 */
export function setDataFinalizer({ object, resource, state }: AdmissionRequest): void {
  const kind = findKind(resource.info)
  const { metadata, spec } = object
  if (kind?.referenceField !== 'volumeSnapshotRef' || metadata.deletionTimestamp !== undefined) return
  const handle: unknown = spec?.source?.snapshotHandle
  const stored = typeof handle === 'string' ? state.find(kind.group, kind.volumes, '', handle) : undefined
  const isNeeded = isMirroredFromHost(object)
    ? spec?.deletionPolicy === 'Retain' && metadata.labels?.[VELERO_BACKUP_LABEL] !== undefined
    : spec?.deletionPolicy === 'Delete' && stored !== undefined && isMirroredFromHost(stored)
  const finalizers = metadata.finalizers ?? []
  if (isNeeded === finalizers.includes(SNAPSHOT_DATA_FINALIZER)) return
  metadata.finalizers = isNeeded
    ? [...finalizers, SNAPSHOT_DATA_FINALIZER]
    : finalizers.filter((one) => one !== SNAPSHOT_DATA_FINALIZER)
}

/** Returns why the deletion of a mirrored volume or content is rejected. */
export function checkVolumeDeletion(request: AdmissionRequest, old: KubeObject): string | undefined {
  const kind = findKind(request.resource.info)!
  if (isHeldForBackup(old)) {
    warn(
      request.call,
      `${old.kind} ${old.metadata.name} belongs to a Velero backup, so it stays Terminating and keeps its snapshot until spec.deletionPolicy is Delete`,
    )
    return undefined
  }
  const owner = findOwner(request, kind, old)
  // A repeated deletion changes nothing.
  if (old.metadata.deletionTimestamp !== undefined) return undefined
  // A bound volume has a protection finalizer. A content has none, and would be created again without its policy.
  if (
    kind.referenceField === 'volumeSnapshotRef' &&
    owner !== undefined &&
    owner.metadata.deletionTimestamp === undefined
  )
    return `it is bound to ${describe(owner)}: delete that object first`
  if (old['spec']?.[kind.policyField] !== 'Retain') return undefined
  // A content that an earlier release stored gets the finalizer only with its next update.
  if (kind.referenceField === 'volumeSnapshotRef' && old.metadata.labels?.[VELERO_BACKUP_LABEL] !== undefined)
    return `it belongs to a Velero backup, and deleting it would delete the snapshot on the host despite Retain: keep it, or set spec.deletionPolicy to Delete`
  warn(request.call, `${old.kind} ${old.metadata.name} was retained: deleting it gives up its data on the host cluster`)
  return undefined
}

/** A claim that exists has a host claim already, so a volume name that is added later would not choose its volume. */
export function checkClaimUpdate({ object, state }: AdmissionRequest, old: KubeObject): string | undefined {
  const name = object['spec']?.volumeName as string | undefined
  if (name === undefined || name === old['spec']?.volumeName) return undefined
  const volume = state.find('', 'persistentvolumes', '', name)
  // The names of future mirrored volumes are predictable.
  if (volume === undefined ? !name.startsWith('pvc-') : !isMirroredFromHost(volume)) return undefined
  return `spec.volumeName can name a volume of the host cluster only when the claim is created: create the claim again with it, or set spec.claimRef of the volume ${name} to this claim`
}
