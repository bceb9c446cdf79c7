/**
 * The objects that Tenantry reads and writes as a Cluster API provider (contract v1beta2).
 *
 * A TenantryControlPlane has one VirtualCluster, named after the Cluster. An id in an annotation links the two, because
 * `clusterctl move` preserves annotations but neither uid nor status. So a moved control plane finds its virtual
 * cluster again, and never creates or deletes a different one.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { Condition as ApiCondition } from '../../machinery/types/kinds.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { CLUSTER_API } from '../api/cluster-api-kinds.ts'

export { CLUSTER_API, kinds } from '../api/cluster-api-kinds.ts'

export interface Cluster extends KubeObject {
  readonly spec?: { readonly paused?: boolean }
}

export type Condition = Required<ApiCondition> & { status: 'True' | 'False'; lastTransitionTime: string }

export interface ControlPlaneSpec {
  /** The minimum Kubernetes version. */
  readonly version: string
  readonly controlPlaneEndpoint?: { readonly host?: string; readonly port?: number }
  /** The host cluster of the virtual cluster. @default the management cluster */
  readonly host?: { readonly kubeconfigSecret: string }
  readonly virtualCluster?: Partial<VirtualClusterSpec>
}

export interface ControlPlaneStatus {
  /** Never reverts to false. */
  readonly initialization?: { readonly controlPlaneInitialized?: boolean }
  readonly versions?: readonly { readonly version: string; readonly replicas: number }[]
  readonly externalManagedControlPlane?: boolean
  readonly conditions?: readonly Condition[]
  readonly observedGeneration?: number
}

export interface ControlPlane extends KubeObject {
  readonly spec: ControlPlaneSpec
  readonly status?: ControlPlaneStatus
}

export interface Infrastructure extends KubeObject {
  readonly status?: {
    readonly initialization?: { readonly provisioned?: boolean }
    readonly conditions?: readonly Condition[]
  }
}

export const FINALIZER = 'tenantry.dev/control-plane'
/** Links a control plane to its VirtualCluster. The value is the control plane's original uid. */
export const CONTROL_PLANE_ANNOTATION = 'tenantry.dev/control-plane'
/** Pauses the reconciliation of an object. */
const PAUSED_ANNOTATION = 'cluster.x-k8s.io/paused'
/** Marks a deletion as part of a move to another management cluster. */
export const MOVED_ANNOTATION = 'clusterctl.cluster.x-k8s.io/delete-for-move'
/** The type of the Cluster API's Secrets, which hold their content under the key `value`. */
export const SECRET_TYPE = 'cluster.x-k8s.io/secret'
export const SECRET_KEY = 'value'

/** Returns the name of the owning Cluster. The Cluster API sets the owner reference some time after the object's creation. */
export function getOwnerClusterName({ metadata }: KubeObject): string | undefined {
  return metadata.ownerReferences?.find(
    ({ kind, apiVersion }) => kind === 'Cluster' && apiVersion.startsWith(`${CLUSTER_API.group}/`),
  )?.name
}

export function isPaused(cluster: Cluster | undefined, object: KubeObject): boolean {
  return cluster?.spec?.paused === true || Object.hasOwn(object.metadata.annotations ?? {}, PAUSED_ANNOTATION)
}
