/**
 * The cluster-wide quota: limits that the host administrator sets for all namespaces of a cluster together.
 *
 * Usage is not stored. Committed objects are counted from their events, and in-flight writes are read from the keyspace
 * in the same tick as each write, so concurrent writers cannot exceed a limit. Marking a pod as terminated releases its
 * quota, cannot be undone, and removes the pod from the host. The ResourceQuota that users see is informational.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { Limit } from '../admission/limit-ranger.ts'

/** The name of the cluster-wide quota, in errors and as a ResourceQuota. */
export const CLUSTER_QUOTA_NAME = 'tenantry'
/** The namespace and the store key of the ResourceQuota that shows the cluster-wide quota. */
export const QUOTA_VIEW_NAMESPACE = 'default'
export const QUOTA_VIEW_KEY = `core/resourcequotas/${QUOTA_VIEW_NAMESPACE}/${CLUSTER_QUOTA_NAME}`

/** Marks an object that mirrors state from the host. */
export const VIEW_ANNOTATION = 'tenantry.dev/view'

export const isMirroredFromHost = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[VIEW_ANNOTATION] === 'host'

/** Amounts by resource name. */
export type Amounts = Readonly<Record<string, string>>

/** The limits of one cluster. Plain data. */
export interface ClusterQuota {
  /** Like `spec.hard` of a ResourceQuota, applied to the sum over all namespaces. @default no limit */
  readonly quota?: Amounts
  /** As `spec.limits` of a LimitRange, in every namespace. @default none */
  readonly limits?: readonly Limit[]
  /** The runtime class of pods that do not specify one. */
  readonly runtimeClass?: string
  /**
   * Pod overhead by runtime class. A pod with a class that the tenant defined is charged the largest overhead, because
   * that class does not determine which runtime the pod gets.
   */
  readonly overheads?: Readonly<Record<string, Amounts>>
}
