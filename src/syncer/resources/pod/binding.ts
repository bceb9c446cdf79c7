/** Who chooses the node of a pod: the host's scheduler, unless somebody in the virtual cluster does. */
import { askedOf, OWN_RESOURCES } from '../../../controllers/scheduler/own-resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import type { HostRules } from '../../policy/host-rules.ts'

const DEFAULT = 'default-scheduler'

/** Whether a pod waits for a scheduler that runs in the virtual cluster. */
export function waitsForScheduler(pod: KubeObject, rules: HostRules): boolean {
  const { spec } = pod as Pod
  return spec.nodeName === undefined && isOwnScheduler(spec) && !rules.schedulers.includes(spec.schedulerName!)
}

/** For which resources of the tenant's own a pod asks, so that it waits for the virtual cluster to place it. */
export function awaitedResources({ metadata, spec }: KubeObject, { ownResources }: TenantView): readonly string[] {
  if (ownResources.size === 0 || spec.nodeName !== undefined || isOwnScheduler(spec)) return []
  return askedOf({ metadata, spec }, ownResources)
}

/** Whether only somebody in the virtual cluster can bind a pod: the syncer binds those that the host has scheduled. */
export function isOwnScheduler({ schedulerName = DEFAULT }: PodSpec): boolean {
  return schedulerName !== DEFAULT
}

/** Whether a scheduler in the virtual cluster places a pod, or has done so. */
export function isPlacedHere({ metadata, spec }: KubeObject): boolean {
  return isOwnScheduler(spec) || metadata.annotations?.[OWN_RESOURCES] !== undefined
}

/** Whether a pod has a node that somebody in the virtual cluster chose, and has not been there yet. */
export function isBoundHere(pod: KubeObject): boolean {
  const { metadata, spec, status = {} } = pod as Pod
  if (spec.nodeName === undefined || status.startTime !== undefined || status.hostIP !== undefined) return false
  const conditions = status.conditions ?? []
  const scheduled = conditions.some((c) => c.type === 'PodScheduled' && c.status === 'True')
  return !scheduled || isPlacedHere({ metadata, spec })
}

/** Whether a pod was given to a node of the host: without a twin there it is over. */
export function wasOnHost(pod: KubeObject): boolean {
  return (pod as Pod).spec.nodeName !== undefined && !isBoundHere(pod)
}
