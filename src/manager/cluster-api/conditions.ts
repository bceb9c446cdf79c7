/** Sets conditions on Cluster API objects. */
import { withConditions } from '../api/conditions.ts'
import type { Condition } from './contract.ts'

export type ConditionUpdate = readonly [type: string, status: boolean, reason: string, message?: string]

export function updateConditions(
  before: readonly Condition[] = [],
  updates: readonly ConditionUpdate[],
  at: { readonly now: number; readonly generation: number },
): readonly Condition[] {
  const all = updates.map(([type, is, reason, message = '']) => [type, is ? 'True' : 'False', reason, message] as const)
  return withConditions<Condition>(before, all, at)
}
