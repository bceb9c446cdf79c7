/** The fields of claims, volumes and their classes that controllers read. */
import type { KubeObject } from '../../machinery/object.ts'
import type * as api from '../../machinery/types/kinds.ts'
import type { SparseObject } from '../../machinery/types/sparse.ts'
import { annotation } from '../meta.ts'

export type Claim = SparseObject<api.PersistentVolumeClaim>
export type Volume = SparseObject<api.PersistentVolume>

export interface StorageClass extends KubeObject {
  readonly provisioner: string
  readonly reclaimPolicy?: string
  readonly volumeBindingMode?: string
  readonly mountOptions?: string[]
  readonly allowVolumeExpansion?: boolean
  readonly allowedTopologies?: readonly {
    readonly matchLabelExpressions?: readonly { readonly key: string; readonly values: string[] }[]
  }[]
}

/** The annotations through which binders, schedulers and provisioners coordinate. */
export const VOLUME_ANNOTATIONS = {
  /** Marks a claim whose binding is complete. Such a claim is Lost without its volume. */
  bound: 'pv.kubernetes.io/bind-completed',
  /** The binder chose the other side; it was not requested by name. */
  chosen: 'pv.kubernetes.io/bound-by-controller',
  /** The node for which a volume is to be provisioned. */
  node: 'volume.kubernetes.io/selected-node',
  /** The provisioner that created a volume. */
  maker: 'pv.kubernetes.io/provisioned-by',
  /** The provisioner that is to create a volume. */
  provisioner: 'volume.kubernetes.io/storage-provisioner',
  formerProvisioner: 'volume.beta.kubernetes.io/storage-provisioner',
} as const

/** The annotations that mark the default StorageClass. */
export const IS_DEFAULT_CLASS_ANNOTATION = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
] as const

/** The class name of a claim or volume; '' means none. */
export function classNameOf(object: Claim | Volume): string {
  return annotation(object, 'volume.beta.kubernetes.io/storage-class') ?? object.spec.storageClassName ?? ''
}

/** Whether binding and provisioning wait until a consuming pod is scheduled. */
export const waitsForPod = (storageClass: StorageClass | undefined): boolean =>
  storageClass?.volumeBindingMode === 'WaitForFirstConsumer'
