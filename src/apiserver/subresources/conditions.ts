/** Conditions in a status. */
import type { KubeObject } from '../../machinery/object.ts'
import { setCondition, type Condition } from '../../machinery/conditions.ts'

/** Sets a condition in a status. The transition time changes only with the condition's status. */
export function withCondition(status: KubeObject['status'], condition: Condition, now: string): object {
  const conditions = (status?.conditions ?? []) as Condition[]
  return { ...status, conditions: setCondition(conditions, { ...condition, lastTransitionTime: now }) }
}

/**
 * Fills in missing condition times with the current time. The transition time is kept while the status is unchanged.
 */
export function stampConditions(object: KubeObject, old: KubeObject, now: () => string): void {
  const conditions = object['status']?.conditions as StampedCondition[] | undefined
  if (conditions === undefined) return
  const identify = ({ type, status }: Condition): string => `${status} ${type}`
  const before = Map.groupBy((old['status']?.conditions ?? []) as StampedCondition[], identify)
  const stamped = conditions.map((condition) => {
    const same = before.get(identify(condition))?.[0]
    return {
      ...condition,
      lastUpdateTime: condition.lastUpdateTime ?? now(),
      lastTransitionTime: condition.lastTransitionTime ?? same?.lastTransitionTime ?? now(),
    }
  })
  object['status'] = { ...object['status'], conditions: stamped }
}

interface StampedCondition extends Condition {
  lastUpdateTime?: string
}

/** Whether a condition is True. */
export function isTrue(status: KubeObject['status'], type: string): boolean {
  return ((status?.conditions ?? []) as Condition[]).some((c) => c.type === type && c.status === 'True')
}
