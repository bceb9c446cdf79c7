/** Decides which changes of a tenant pod need a sync to the host. */
import { equalJson } from '../../../machinery/equality.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import { hasCustomScheduler, isBoundByTenant } from './binding.ts'

export function hasPodChange(old: Pod, now: Pod): boolean {
  // The tenant owns the conditions of readiness gates.
  if (now.spec.readinessGates !== undefined && !equalJson(old.status?.conditions, now.status?.conditions)) return true
  // Claims from templates are created after the pod, and named in its status.
  if (!equalJson(old.status?.resourceClaimStatuses, now.status?.resourceClaimStatuses)) return true
  return old.spec !== now.spec && !equalJson(old.spec, getSpecWithoutBinding(old, now))
}

/** Whether a pod's references are unchanged, because at most the host's scheduler has assigned it a node. */
export function isOnlyBound(old: Pod, now: Pod): boolean {
  const [before, after] = [old.spec, now.spec]
  if (before === after) return true
  if (isBoundByTenant(old) || isBoundByTenant(now)) return false
  // A binding reuses the values of all other fields, so comparing by reference is enough.
  const fields = Object.keys({ ...before, ...after }) as (keyof PodSpec)[]
  return fields.every((field) => field === 'nodeName' || before[field] === after[field])
}

/** Returns the new spec without a nodeName that the syncer itself has just bound. */
function getSpecWithoutBinding(old: Pod, now: Pod): unknown {
  if (old.spec.nodeName !== undefined || now.spec.nodeName === undefined || hasCustomScheduler(now.spec))
    return now.spec
  return { ...now.spec, nodeName: undefined }
}
