/** The fields of claims, volumes and their classes that controllers read. */
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { LabelSelectorObject } from '../../machinery/selector/labels.ts'
import { annotation } from '../meta.ts'
import type { NodeSelectorTerm } from '../objects.ts'

export interface Claim extends KubeObject {
  readonly spec: {
    readonly accessModes?: readonly string[]
    readonly resources?: { readonly requests?: StringMap }
    readonly selector?: LabelSelectorObject
    readonly storageClassName?: string
    readonly volumeAttributesClassName?: string
    readonly volumeMode?: string
    readonly volumeName?: string
  }
  readonly status?: {
    readonly phase?: string
    readonly accessModes?: readonly string[]
    readonly capacity?: StringMap
    readonly currentVolumeAttributesClassName?: string
  }
}

interface ClaimReference {
  readonly kind?: string
  readonly apiVersion?: string
  readonly namespace?: string
  readonly name?: string
  readonly uid?: string
  readonly resourceVersion?: string
}

export interface Volume extends KubeObject {
  readonly spec: {
    readonly accessModes?: readonly string[]
    readonly capacity?: StringMap
    readonly csi?: { readonly driver: string; readonly volumeHandle: string }
    readonly claimRef?: ClaimReference
    readonly nodeAffinity?: { readonly required?: { readonly nodeSelectorTerms: NodeSelectorTerm[] } }
    readonly persistentVolumeReclaimPolicy?: string
    readonly storageClassName?: string
    readonly volumeAttributesClassName?: string
    readonly volumeMode?: string
    readonly mountOptions?: readonly string[]
  }
  readonly status?: { readonly phase?: string; readonly message?: string }
}

export interface StorageClass extends KubeObject {
  readonly provisioner: string
  readonly reclaimPolicy?: string
  readonly volumeBindingMode?: string
  readonly mountOptions?: readonly string[]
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
