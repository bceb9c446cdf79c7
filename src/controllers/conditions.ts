/** Status conditions: lists with one entry per type. */
import { setCondition, type Condition } from '../machinery/conditions.ts'

export function findCondition(conditions: readonly Condition[] | undefined, type: string): Condition | undefined {
  return conditions?.find((condition) => condition.type === type)
}

/** Removes the condition of a type. Returns the same list if there is none. */
export function withoutCondition(conditions: Condition[], type: string): Condition[] {
  return conditions.some((condition) => condition.type === type)
    ? conditions.filter((condition) => condition.type !== type)
    : conditions
}

/**
 * Sets a condition. Nothing changes if status and reason are the same, and the transition time changes only with the
 * status.
 */
export function withCondition(conditions: Condition[], condition: Condition): Condition[] {
  const current = findCondition(conditions, condition.type)
  if (current !== undefined && current.status === condition.status && current.reason === condition.reason) {
    return conditions
  }
  return setCondition(conditions, condition, { moveToEnd: true, keepNullTime: true })
}
