/**
 * Builds the PersistentVolumes and VolumeSnapshotContents that a tenant sees, from its claim or snapshot and the class.
 * Details of the host's volume, such as its cloud id or its path on a node, stay hidden.
 */
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { parseQuantity } from '../../../machinery/quantity.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../machinery/types/kinds.ts'
import type { StorageKind, TenantView } from '../../types.ts'
import { annotations, identityOf } from '../../identity.ts'
import { getVolumeName, isRetained } from './host-storage.ts'
import type {
  StorageClass,
  VolumeOrContent,
  VolumeSnapshot,
  VolumeSnapshotClass,
  VolumeSnapshotContent,
} from './objects.ts'
import { SNAPSHOT_API_GROUP } from './snapshot-api.ts'
import { isMirrored } from '../classes.ts'

/** The placeholder for a provisioner whose name is not a valid CSI driver name. */
const PLACEHOLDER_DRIVER = 'host.tenantry.dev'

/** The name that a provisioner would give to the volume of a tenant's claim. */
export const getDefaultVolumeName = ({ metadata }: KubeObject): string => `pvc-${metadata.uid!}`

/**
 * Builds the mirrored PersistentVolume of a claim.
 *
 * @param host the bound host claim
 * @param storageClass the class as the tenant sees it
 */
export function buildMirroredVolume(
  claim: PersistentVolumeClaim,
  host: PersistentVolumeClaim,
  storageClass: StorageClass | undefined,
): PersistentVolume {
  const { accessModes = [], capacity = {} } = host.status
  const provisioner = storageClass?.provisioner ?? ''
  const name = getVolumeName('PersistentVolumeClaim', host)
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name,
      annotations: {
        [annotations.view]: 'host',
        ...(provisioner !== '' && { 'pv.kubernetes.io/provisioned-by': provisioner }),
      },
    },
    spec: {
      accessModes,
      capacity,
      volumeMode: host.spec.volumeMode ?? 'Filesystem',
      ...(host.spec.storageClassName !== undefined && { storageClassName: host.spec.storageClassName }),
      persistentVolumeReclaimPolicy: storageClass?.reclaimPolicy ?? 'Delete',
      claimRef: {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        namespace: claim.metadata.namespace!,
        name: claim.metadata.name!,
        uid: claim.metadata.uid!,
      },
      csi: {
        driver: /^[a-z0-9]([-.a-z0-9]{0,61}[a-z0-9])?$/.test(provisioner) ? provisioner : PLACEHOLDER_DRIVER,
        volumeHandle: name,
      },
    },
    status: { phase: 'Bound' },
  }
}

/** The name that the host's controllers would give to the content of a tenant's snapshot. */
export const contentName = ({ metadata }: KubeObject): string => `snapcontent-${metadata.uid!}`

/**
 * Builds the mirrored VolumeSnapshotContent of a snapshot.
 *
 * @param host the bound host snapshot
 * @param snapshotClass the class as the tenant sees it
 * @param claim the source claim, if it still exists
 * @param deletionPolicy by default that of the class
 */
export function buildMirroredContent(
  snapshot: VolumeSnapshot,
  host: VolumeSnapshot,
  snapshotClass: VolumeSnapshotClass | undefined,
  claim: PersistentVolumeClaim | undefined,
  deletionPolicy = snapshotClass?.deletionPolicy ?? 'Delete',
): VolumeSnapshotContent {
  const { readyToUse = false, restoreSize } = host.status ?? {}
  const name = getVolumeName('VolumeSnapshot', host)
  const { uid, namespace, name: snapshotName } = snapshot.metadata
  return {
    apiVersion: `${SNAPSHOT_API_GROUP}/v1`,
    kind: 'VolumeSnapshotContent',
    metadata: { name, annotations: { [annotations.view]: 'host' } },
    spec: {
      deletionPolicy,
      driver: snapshotClass?.driver ?? PLACEHOLDER_DRIVER,
      source:
        claim === undefined
          ? { snapshotHandle: name }
          : { volumeHandle: claim.spec.volumeName ?? getDefaultVolumeName(claim) },
      ...(snapshotClass !== undefined && { volumeSnapshotClassName: snapshotClass.metadata.name! }),
      volumeSnapshotRef: {
        apiVersion: `${SNAPSHOT_API_GROUP}/v1`,
        kind: 'VolumeSnapshot',
        namespace: namespace!,
        name: snapshotName!,
        uid: uid!,
      },
    },
    status: {
      readyToUse,
      snapshotHandle: name,
      ...(restoreSize !== undefined && { restoreSize: bytesOf(restoreSize) }),
    },
  }
}

/** Builds a released volume or content with `Retain` from a host object alone, which need not be bound. */
export function buildRetainedVolume(kind: StorageKind, host: KubeObject, view: TenantView): VolumeOrContent {
  const { namespace, name, uid } = identityOf(host)!
  const owner: KubeObject = { metadata: { namespace, name: isRetained(host) ? getVolumeName(kind, host) : name, uid } }
  if (kind === 'VolumeSnapshot') {
    const snapshotClass = view.class(
      'VolumeSnapshotClass',
      (host as VolumeSnapshot).spec?.volumeSnapshotClassName ?? '',
    )
    return buildMirroredContent(owner, host, snapshotClass, undefined, 'Retain')
  }
  const claim = host as PersistentVolumeClaim
  const { accessModes = [], resources, storageClassName = '' } = claim.spec
  const status = { accessModes, capacity: { storage: resources.requests!.storage! }, ...claim.status }
  const storageClass = view.class('StorageClass', storageClassName)
  const volume = buildMirroredVolume(owner as PersistentVolumeClaim, { ...claim, status }, storageClass)
  return { ...volume, spec: { ...volume.spec, persistentVolumeReclaimPolicy: 'Retain' }, status: { phase: 'Released' } }
}

const bytesOf = (text: string): number => Number((parseQuantity(text)?.nanos ?? 0n) / 1_000_000_000n)

/** Returns the claim or snapshot that a volume or content refers to. */
export function ownerOf({ spec }: VolumeOrContent) {
  const { claimRef, volumeSnapshotRef } = spec ?? {}
  const { namespace = '', name = '', uid } = claimRef ?? volumeSnapshotRef ?? {}
  const kind = volumeSnapshotRef === undefined ? 'PersistentVolumeClaim' : 'VolumeSnapshot'
  return { kind, namespace, name, uid } as const
}

/** Whether a mirrored volume or content must be created or updated. One that the tenant created is never updated. */
export function needsUpdate(existing: VolumeOrContent | undefined, desired: VolumeOrContent): boolean {
  if (existing === undefined) return true
  if (!isMirrored(existing)) return false
  const status = { ...existing.status, ...desired.status }
  return !equalJson(status, existing.status) || !equalJson(existing.spec?.capacity, desired.spec?.capacity)
}
