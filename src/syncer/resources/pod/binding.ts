/** Determines which scheduler places a pod: the host's, unless the pod is bound in the virtual cluster. */
import { requestedOwnResources, OWN_RESOURCES } from '../../../controllers/scheduler/tenant-resources.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import type { HostRules } from '../../policy/host-rules.ts'

const DEFAULT_SCHEDULER = 'default-scheduler'

/** Whether a pod waits for a scheduler that runs in the virtual cluster. */
export function waitsForScheduler(pod: Pod, rules: HostRules): boolean {
  const { spec } = pod
  return spec.nodeName === undefined && hasCustomScheduler(spec) && !rules.schedulers.includes(spec.schedulerName!)
}

/**
 * Returns the tenant-declared extended resources that an unbound pod requests. The virtual cluster's scheduler must
 * place such a pod.
 */
export function getAwaitedResources(pod: Pod, { ownResources }: TenantView): readonly string[] {
  if (ownResources.size === 0 || pod.spec.nodeName !== undefined || hasCustomScheduler(pod.spec)) return []
  return requestedOwnResources(pod, ownResources)
}

/** Whether a pod names a custom scheduler. The syncer itself binds the tenant pods that the host has scheduled. */
export function hasCustomScheduler({ schedulerName = DEFAULT_SCHEDULER }: PodSpec): boolean {
  return schedulerName !== DEFAULT_SCHEDULER
}

/** Whether a scheduler in the virtual cluster is responsible for placing the pod. */
export function isScheduledByTenant({ metadata, spec }: Pod): boolean {
  return hasCustomScheduler(spec) || metadata.annotations?.[OWN_RESOURCES] !== undefined
}

/** Whether the pod was bound to a node in the virtual cluster and has not reached that node yet. */
export function isBoundByTenant(pod: Pod): boolean {
  const { spec } = pod
  const status = pod.status ?? {}
  if (spec.nodeName === undefined || status.startTime !== undefined || status.hostIP !== undefined) return false
  const conditions = status.conditions ?? []
  const scheduled = conditions.some((c) => c.type === 'PodScheduled' && c.status === 'True')
  return !scheduled || isScheduledByTenant(pod)
}

/**
 * Whether the pod has been assigned to a host node. If its host pod is gone, such a pod is finished and is not
 * recreated.
 */
export function wasOnHost(pod: Pod): boolean {
  return pod.spec.nodeName !== undefined && !isBoundByTenant(pod)
}

/**
 * Whether a pod that a resume has made pending again must wait for its earlier host pod, which has not finished
 * terminating. The pod of a ReplicaSet is evicted instead, because its replacement needs neither its name nor its uid.
 */
export function waitsForPredecessor(pod: Pod, { metadata, spec }: Pod): boolean {
  if (metadata.deletionTimestamp === undefined || spec.nodeName === undefined || wasOnHost(pod)) return false
  const { deletionTimestamp, ownerReferences = [] } = pod.metadata
  return deletionTimestamp === undefined && !ownerReferences.some(({ kind }) => kind === 'ReplicaSet')
}
