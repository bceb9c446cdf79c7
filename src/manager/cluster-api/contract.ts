/**
 * Tenantry as a provider of the Cluster API, contract v1beta2: what its controllers read and write.
 *
 * A TenantryControlPlane has one VirtualCluster, which bears the name of the Cluster. They know each other by an id that both
 * carry, which `clusterctl move` takes along, as it takes no uid and no status. So whoever was moved finds its virtual
 * cluster again, and never makes or deletes another one for it.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { CLUSTER_API } from '../api/cluster-api-kinds.ts'

export { CLUSTER_API, kinds } from '../api/cluster-api-kinds.ts'

export interface Cluster extends KubeObject {
  readonly spec?: { readonly paused?: boolean }
}

export interface Condition {
  readonly type: string
  readonly status: 'True' | 'False'
  /** One CamelCase word. */
  readonly reason: string
  readonly message: string
  readonly lastTransitionTime: string
  readonly observedGeneration: number
}

export interface ControlPlaneSpec {
  /** The least version of Kubernetes that it should have. */
  readonly version: string
  readonly controlPlaneEndpoint?: { readonly host?: string; readonly port?: number }
  /** The cluster that the virtual cluster is on. @default this one */
  readonly host?: { readonly kubeconfigSecret: string }
  readonly virtualCluster?: Partial<VirtualClusterSpec>
}

export interface ControlPlaneStatus {
  /** Never taken back. */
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
/** Annotation of a control plane and of its virtual cluster: the uid that the control plane had at first. */
export const CONTROL_PLANE = 'tenantry.dev/control-plane'
/** Annotation: leave it alone. */
const PAUSED = 'cluster.x-k8s.io/paused'
/** Annotation: it is not deleted but moved, and goes on elsewhere. */
export const MOVED = 'clusterctl.cluster.x-k8s.io/delete-for-move'
/** Type of Secrets that the Cluster API knows, which have their text under the key `value`. */
export const SECRET_TYPE = 'cluster.x-k8s.io/secret'
export const SECRET_KEY = 'value'

/** The name of the Cluster that an object is part of. The Cluster API says so some time after it was made. */
export function clusterOf({ metadata }: KubeObject): string | undefined {
  return metadata.ownerReferences?.find(
    ({ kind, apiVersion }) => kind === 'Cluster' && apiVersion.startsWith(`${CLUSTER_API.group}/`),
  )?.name
}

export function isPaused(cluster: Cluster | undefined, object: KubeObject): boolean {
  return cluster?.spec?.paused === true || Object.hasOwn(object.metadata.annotations ?? {}, PAUSED)
}
