/** Conditions of objects that a manager writes on. */
import { timestamp } from '../../machinery/codec/times.ts'
import { setCondition } from '../../machinery/conditions.ts'

interface Condition {
  readonly type: string
  readonly status: string
  readonly reason: string
  readonly message: string
  readonly lastTransitionTime: string
  readonly observedGeneration: number
}

/** Replaces conditions of the same type with the given ones. The transition time changes only with the status. */
export function withConditions<C extends Condition>(
  before: readonly C[],
  updates: readonly (readonly [type: C['type'], status: C['status'], reason: string, message: string])[],
  { now, generation }: { readonly now: number; readonly generation: number },
): readonly C[] {
  const lastTransitionTime = timestamp(now)
  let all = before
  for (const [type, status, reason, message] of updates) {
    // The transition time of Synced is the start of a pause, and held-back objects have not stopped the sync.
    if (reason !== 'HeldBack') all = all.filter((one) => one.type !== type || one.reason !== 'HeldBack')
    all = setCondition(all, { type, status, reason, message, lastTransitionTime, observedGeneration: generation } as C)
  }
  return all
}
