/**
 * The types of storage objects. `KubeObject` accepts any field name, so storage code reads fields only through these types.
 * The snapshot kinds are custom resources whose CRD a tenant can replace, so all of their fields are optional.
 */
import type { ObjectMeta } from '../../../machinery/object.ts'
import type {
  ObjectReference,
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
  PersistentVolumeSpec,
  PersistentVolumeStatus,
} from '../../../machinery/types/kinds.ts'
import type { TenantView } from '../../types.ts'

interface TypedObject<Spec, Status> {
  readonly apiVersion?: string
  readonly kind?: string
  readonly metadata: ObjectMeta
  readonly spec?: Spec
  readonly status?: Status
}

interface SnapshotSpec {
  readonly source?: { readonly persistentVolumeClaimName?: string; readonly volumeSnapshotContentName?: string }
  readonly volumeSnapshotClassName?: string
}

export interface SnapshotStatus {
  readonly boundVolumeSnapshotContentName?: string
  readonly creationTime?: string
  readonly readyToUse?: boolean
  readonly restoreSize?: string
  readonly error?: { readonly message?: string; readonly time?: string }
}

interface ContentSpec {
  readonly deletionPolicy?: string
  readonly driver?: string
  readonly source?: { readonly snapshotHandle?: string; readonly volumeHandle?: string }
  readonly sourceVolumeMode?: string
  readonly volumeSnapshotClassName?: string
  readonly volumeSnapshotRef?: ObjectReference
}

interface ContentStatus {
  readonly readyToUse?: boolean
  /** In bytes. */
  readonly restoreSize?: number
  readonly snapshotHandle?: string
}

export type VolumeSnapshot = TypedObject<SnapshotSpec, SnapshotStatus>
export type VolumeSnapshotContent = TypedObject<ContentSpec, ContentStatus>

/** For code that treats both kinds alike. */
export type ClaimOrSnapshot = TypedObject<Partial<PersistentVolumeClaimSpec> & SnapshotSpec, SnapshotStatus>
export type VolumeOrContent = TypedObject<PersistentVolumeSpec & ContentSpec, PersistentVolumeStatus & ContentStatus>

export interface StorageClass {
  readonly metadata: ObjectMeta
  readonly provisioner?: string
  readonly reclaimPolicy?: PersistentVolumeSpec['persistentVolumeReclaimPolicy']
}

export interface VolumeSnapshotClass {
  readonly metadata: ObjectMeta
  readonly driver?: string
  readonly deletionPolicy?: string
}

export const getClaim = (view: TenantView, namespace: string, name: string): PersistentVolumeClaim | undefined =>
  view.claim(namespace, name) as PersistentVolumeClaim | undefined

export const getVolume = (view: Pick<TenantView, 'volume'>, name: string): PersistentVolume | undefined =>
  view.volume(name) as PersistentVolume | undefined

/** Returns the volume or content that a claim or snapshot is bound to. */
export const getBoundVolumeName = ({ spec, status }: ClaimOrSnapshot): string | undefined =>
  spec?.volumeName ?? status?.boundVolumeSnapshotContentName

/** Returns the volume or content that the spec of a claim or snapshot asks for. */
export const getRequestedVolumeName = ({ spec }: ClaimOrSnapshot): string | undefined =>
  spec?.volumeName ?? spec?.source?.volumeSnapshotContentName
