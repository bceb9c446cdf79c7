/** Determines which scheduler places a pod: the host's, unless the pod is bound in the virtual cluster. */
import { requestedOwnResources, OWN_RESOURCES } from '../../../controllers/scheduler/tenant-resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import type { HostRules } from '../../policy/host-rules.ts'

const DEFAULT_SCHEDULER = 'default-scheduler'

/** Whether a pod waits for a scheduler that runs in the virtual cluster. */
export function waitsForScheduler(pod: KubeObject, rules: HostRules): boolean {
  const { spec } = pod as Pod
  return spec.nodeName === undefined && hasCustomScheduler(spec) && !rules.schedulers.includes(spec.schedulerName!)
}

/**
 * Returns the tenant-declared extended resources that an unbound pod requests. The virtual cluster's scheduler must
 * place such a pod.
 */
export function getAwaitedResources({ metadata, spec }: KubeObject, { ownResources }: TenantView): readonly string[] {
  if (ownResources.size === 0 || spec.nodeName !== undefined || hasCustomScheduler(spec)) return []
  return requestedOwnResources({ metadata, spec }, ownResources)
}

/** Whether a pod names a custom scheduler. The syncer itself binds the tenant pods that the host has scheduled. */
export function hasCustomScheduler({ schedulerName = DEFAULT_SCHEDULER }: PodSpec): boolean {
  return schedulerName !== DEFAULT_SCHEDULER
}

/** Whether a scheduler in the virtual cluster is responsible for placing the pod. */
export function isScheduledByTenant({ metadata, spec }: KubeObject): boolean {
  return hasCustomScheduler(spec) || metadata.annotations?.[OWN_RESOURCES] !== undefined
}

/** Whether the pod was bound to a node in the virtual cluster and has not reached that node yet. */
export function isBoundByTenant(pod: KubeObject): boolean {
  const { metadata, spec } = pod as Pod
  const status: Pod['status'] = pod['status'] ?? {}
  if (spec.nodeName === undefined || status.startTime !== undefined || status.hostIP !== undefined) return false
  const conditions = status.conditions ?? []
  const scheduled = conditions.some((c) => c.type === 'PodScheduled' && c.status === 'True')
  return !scheduled || isScheduledByTenant({ metadata, spec })
}

/**
 * Whether the pod has been assigned to a host node. If its host pod is gone, such a pod is finished and is not
 * recreated.
 */
export function wasOnHost(pod: KubeObject): boolean {
  return (pod as Pod).spec.nodeName !== undefined && !isBoundByTenant(pod)
}
