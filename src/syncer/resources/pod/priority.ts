/**
 * Maps a pod's priority to one of the host's priority classes.
 *
 * Preempting classes are not offered unless the rule `preemption` is set, because the host scheduler preempts across
 * tenants.
 */
import type { PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { HostPriorityClass } from '../../types.ts'

type PriorityFields = {
  readonly [Field in 'priority' | 'priorityClassName' | 'preemptionPolicy']?: PodSpec[Field] | undefined
}

/**
 * Returns the allowed class with the pod's class name and value, or else the highest one that is not above the pod's
 * priority. This preserves the order of a tenant's pods. Returns undefined when no class (priority 0) is the closest
 * match.
 */
export function hostPriority(
  spec: PriorityFields,
  offered: readonly HostPriorityClass[],
): HostPriorityClass | undefined {
  const { priority = 0, priorityClassName, preemptionPolicy } = spec
  let best: HostPriorityClass | undefined
  for (const one of offered) {
    if (one.value > priority || (one.preempts && preemptionPolicy === 'Never')) continue
    if (one.value === priority && one.name === priorityClassName) return one
    if (one.value <= 0 && priority >= 0) continue
    if (best === undefined || one.value > best.value || (one.value === best.value && one.name < best.name)) best = one
  }
  return best
}
