/** Translates the status conditions that host controllers set on routes and Gateways. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Condition as ApiCondition } from '../../../machinery/types/kinds.ts'
import type { Tenant } from '../../types.ts'
import { translateMessage } from '../../translate/event.ts'

export type Condition = Partial<Pick<ApiCondition, 'message' | 'observedGeneration'>>

/** Returns the conditions with the tenant's names and the tenant object's generation. */
export function translateConditions(
  conditions: readonly Condition[] | undefined,
  host: KubeObject,
  object: KubeObject,
  tenant: Tenant,
): readonly Condition[] {
  const { generation = 1 } = object.metadata
  return (conditions ?? []).map((condition) => ({
    ...condition,
    ...(condition.message !== undefined && { message: translateMessage(condition.message, host, object, tenant) }),
    ...(condition.observedGeneration !== undefined && {
      observedGeneration:
        condition.observedGeneration === host.metadata.generation ? generation : Math.max(generation - 1, 0),
    }),
  }))
}
