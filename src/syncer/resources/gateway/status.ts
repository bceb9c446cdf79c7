/** What controllers of the host say about routes and gateways, for the tenant. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Tenant } from '../../types.ts'
import { tenantText } from '../event.ts'

export interface Condition {
  readonly message?: string
  readonly observedGeneration?: number
}

/** Conditions in the tenant's words, about the generation of its object that they are about. */
export function tenantConditions(
  conditions: readonly Condition[] | undefined,
  host: KubeObject,
  object: KubeObject,
  tenant: Tenant,
): readonly Condition[] {
  const { generation = 1 } = object.metadata
  return (conditions ?? []).map((condition) => ({
    ...condition,
    ...(condition.message !== undefined && { message: tenantText(condition.message, host, object, tenant) }),
    ...(condition.observedGeneration !== undefined && {
      observedGeneration:
        condition.observedGeneration === host.metadata.generation ? generation : Math.max(generation - 1, 0),
    }),
  }))
}
