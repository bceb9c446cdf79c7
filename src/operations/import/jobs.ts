/** A finished Job is created suspended, gets its final status, and is then resumed. It therefore never starts a pod. */
import type { Condition } from '../../machinery/conditions.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'

const conditionsOf = (object: KubeObject): readonly Condition[] => object['status']?.conditions ?? []

export const hasCondition = (object: KubeObject, type: string): boolean =>
  conditionsOf(object).some((condition) => condition.type === type && condition.status === 'True')

export const isFinishedJob = (job: KubeObject): boolean => hasCondition(job, 'Complete') || hasCondition(job, 'Failed')

function withoutUidLabels(labels: StringMap = {}): StringMap {
  const { 'controller-uid': _, 'batch.kubernetes.io/controller-uid': _uid, ...others } = labels
  return others
}

/** Removes the selector and labels that the source generated from the Job's uid, and suspends a finished Job. */
export function adaptJob(copy: KubeObject, source: KubeObject): void {
  const { spec } = copy
  if (isFinishedJob(source)) spec.suspend = true
  if (spec.manualSelector === true) return
  delete spec.selector
  copy.metadata.labels = withoutUidLabels(copy.metadata.labels)
  spec.template.metadata = { ...spec.template.metadata, labels: withoutUidLabels(spec.template.metadata?.labels) }
}

/** Returns the status of a finished Job. Validation requires an interim condition that releases before 1.31 did not set. */
export function buildFinalStatus(job: KubeObject): object {
  const {
    active: _,
    ready: _ready,
    terminating: _terminating,
    uncountedTerminatedPods: _pods,
    ...status
  } = job['status']
  const [final, interim] = hasCondition(job, 'Complete')
    ? ['Complete', 'SuccessCriteriaMet']
    : ['Failed', 'FailureTarget']
  const conditions = conditionsOf(job)
  const added = hasCondition(job, interim) ? [] : [{ ...conditions.find(({ type }) => type === final), type: interim }]
  return { startTime: job.metadata.creationTimestamp, ...status, conditions: [...added, ...conditions] }
}
