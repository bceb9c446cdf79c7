/** What a VirtualCluster shows about the data that its cluster has had. */
import { getDataVersion } from './kubernetes.ts'
import { readIncident } from './lifecycle.ts'
import { hasPhase } from './readiness.ts'
import {
  RESTORED_SPEC_ANNOTATION,
  STATE_ANNOTATION,
  TRANSFER_ANNOTATION,
  type VirtualCluster,
} from './virtual-cluster.ts'

/** Whether the status shows that the cluster has run, or was restored or forked. */
export const hasHadData = (object: VirtualCluster): boolean =>
  (object.status?.endpoint ?? object.status?.state ?? object.status?.fork ?? getDataVersion(object)) !== undefined

/** Whether a restore has created the VirtualCluster, or requests to fill it. */
export const isRestoreTarget = ({ metadata: { annotations = {} } }: VirtualCluster): boolean =>
  annotations[RESTORED_SPEC_ANNOTATION] !== undefined ||
  annotations[TRANSFER_ANNOTATION]?.startsWith('restore:') === true

/** Whether a manager has given the cluster a state of its own, instead of adopted or lost data or that of a backup. */
export const hasNewState = (object: VirtualCluster): boolean =>
  hasPhase(object) &&
  object.metadata.annotations?.[STATE_ANNOTATION] === object.metadata.uid &&
  readIncident(object.status) === undefined &&
  !isRestoreTarget(object)

/** Whether a manager has found that the cluster has nothing to save, as when it was created paused or invalid. */
export const hasNeverHadData = (object: VirtualCluster): boolean => !hasHadData(object) && hasNewState(object)
