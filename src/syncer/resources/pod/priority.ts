/**
 * Which priority class of the host a pod gets.
 *
 * The offered one that is nearest below the pod's own priority. Classes that evict are left out unless the operator
 * says otherwise: the host's scheduler knows no tenants.
 */
import type { PodSpec } from '../../../machinery/types/generated/kinds.ts'

/** A priority class of the host that its operator offers. */
export interface Priority {
  readonly name: string
  readonly value: number
  /** Whether its pods evict others of lower priority. */
  readonly preempts: boolean
}

type PriorityFields = {
  readonly [Field in 'priority' | 'priorityClassName' | 'preemptionPolicy']?: PodSpec[Field] | undefined
}

/**
 * The offered class of the pod's own name, or the nearest one that is not above the pod: so a tenant's pods keep their order.
 * Without a class a pod has the priority 0, which may be the nearest.
 */
export function hostPriority(spec: PriorityFields, offered: readonly Priority[]): Priority | undefined {
  const { priority = 0, priorityClassName, preemptionPolicy } = spec
  let best: Priority | undefined
  for (const one of offered) {
    if (one.value > priority || (one.preempts && preemptionPolicy === 'Never')) continue
    if (one.value === priority && one.name === priorityClassName) return one
    if (one.value <= 0 && priority >= 0) continue
    if (best === undefined || one.value > best.value || (one.value === best.value && one.name < best.name)) best = one
  }
  return best
}
