/** Decides which changes of tenant objects need a sync to the host. */
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { isInForce } from '../resources/disruption-budget.ts'
import { isBoundByTenant, hasCustomScheduler } from '../resources/pod/binding.ts'

/** Whether two states of an object differ in metadata and status only. */
export function hasSameBody(old: KubeObject, now: KubeObject): boolean {
  return Object.keys({ ...old, ...now }).every(
    (part) => part === 'metadata' || part === 'status' || equalJson(old[part], now[part]),
  )
}

/** Whether a change needs a sync. Changes of only status, managed fields or resourceVersion usually do not. */
export function specChanged(kind: SyncedKind, old: KubeObject, now: KubeObject): boolean {
  if (old.metadata.uid !== now.metadata.uid || old.metadata.deletionTimestamp !== now.metadata.deletionTimestamp)
    return true
  if (old.metadata.deletionGracePeriodSeconds !== now.metadata.deletionGracePeriodSeconds) return true
  if (
    !equalJson(old.metadata.labels, now.metadata.labels) ||
    !equalJson(old.metadata.annotations, now.metadata.annotations)
  )
    return true
  if (kind === 'Pod' && hasReadinessGateChange(old, now)) return true
  // Claims from templates are created after the pod, and named in its status.
  if (kind === 'Pod' && !equalJson(old['status']?.resourceClaimStatuses, now['status']?.resourceClaimStatuses))
    return true
  if (kind === 'PodDisruptionBudget')
    return (
      isInForce(old) !== isInForce(now) ||
      old['status']?.desiredHealthy !== now['status']?.desiredHealthy ||
      !equalJson(old['spec'], now['spec'])
    )
  if (kind === 'Pod' || kind === 'Service')
    return old['spec'] !== now['spec'] && !equalJson(old['spec'], specWithoutBinding(old, now))
  return !hasSameBody(old, now)
}

/** Whether a pod's references are unchanged, because at most the host's scheduler has assigned it a node. */
export function isOnlyBound(old: KubeObject, now: KubeObject): boolean {
  const [before, after] = [old['spec'], now['spec']]
  if (before === after) return true
  if (isBoundByTenant(old) || isBoundByTenant(now)) return false
  // A binding reuses the values of all other fields, so comparing by reference is enough.
  return Object.keys({ ...before, ...after }).every((field) => field === 'nodeName' || before[field] === after[field])
}

/** Returns the new spec without a nodeName that the syncer itself has just bound. */
function specWithoutBinding(old: KubeObject, now: KubeObject): unknown {
  if (old['spec'].nodeName !== undefined || now['spec'].nodeName === undefined || hasCustomScheduler(now['spec']))
    return now['spec']
  return { ...now['spec'], nodeName: undefined }
}

/** Whether the conditions of a pod with readiness gates have changed. The tenant owns the conditions of those gates. */
function hasReadinessGateChange(old: KubeObject, now: KubeObject): boolean {
  return now['spec'].readinessGates !== undefined && !equalJson(old['status']?.conditions, now['status']?.conditions)
}
