/** The parts of Jobs that their controllers read and write. */
import type { Condition } from '../../machinery/conditions.ts'
import type * as api from '../../machinery/types/kinds.ts'
import type { Sparse, SparseObject } from '../../machinery/types/sparse.ts'
import type { Pod } from '../objects.ts'

export type FailureRule = Sparse<api.PodFailurePolicyRule>
export type JobStatus = Sparse<api.JobStatus>
export type Job = SparseObject<api.Job>

export const TRACKING_FINALIZER = 'batch.kubernetes.io/job-tracking'
export const COMPLETION_INDEX = 'batch.kubernetes.io/job-completion-index'
/** The default `managedBy`. Any other value belongs to another controller. */
const OWN_NAME = 'kubernetes.io/job-controller'

export function isIndexed(job: Job): boolean {
  return job.spec.completionMode === 'Indexed'
}

export function isSuspended(job: Job): boolean {
  return job.spec.suspend === true
}

/** Whether the Job is Complete or Failed, which is final. */
export function isFinished(job: Job): boolean {
  return finishedCondition(job) !== undefined
}

export function finishedCondition(job: Job): Condition | undefined {
  return job.status?.conditions?.find(
    ({ type, status }) => (type === 'Complete' || type === 'Failed') && status === 'True',
  )
}

export function isManagedExternally(job: Job): boolean {
  const { managedBy } = job.spec
  return managedBy !== undefined && managedBy !== OWN_NAME
}

/** Whether a pod is replaced only once it has failed, not when it is being deleted. */
export function replacesFailedOnly(job: Job): boolean {
  return job.spec.podReplacementPolicy === 'Failed'
}

/** Whether the Job has not counted the pod yet. */
export function isTracked(pod: Pod): boolean {
  return pod.metadata.finalizers?.includes(TRACKING_FINALIZER) === true
}

/** Whether the Job counts the pod as failed. */
export function isFailed(pod: Pod, job: Job): boolean {
  if (pod.status?.phase === 'Failed') return true
  if (replacesFailedOnly(job)) return false
  // A deleted pod may never report that it failed.
  return pod.metadata.deletionTimestamp !== undefined && pod.status?.phase !== 'Succeeded'
}
