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

/** Validation errors grow with the spec, and the host rejects a status that makes the object too large. */
export const MAX_CONDITION_MESSAGE_LENGTH = 8192
const KEPT_START_LENGTH = 7000
const KEPT_END_LENGTH = 1000

/** The end of a message stays, because it gives the consequence or the fix. */
export function shortenMessage(message: string): string {
  if (message.length <= MAX_CONDITION_MESSAGE_LENGTH) return message
  const note = `(${message.length - KEPT_START_LENGTH - KEPT_END_LENGTH} characters omitted)`
  return `${message.slice(0, KEPT_START_LENGTH)} … ${note} … ${message.slice(-KEPT_END_LENGTH)}`.toWellFormed()
}

/** Replaces conditions of the same type with the given ones. The transition time changes only with the status. */
export function withConditions<C extends Condition>(
  before: readonly C[],
  updates: readonly (readonly [type: C['type'], status: C['status'], reason: string, message: string])[],
  { now, generation }: { readonly now: number; readonly generation: number },
): readonly C[] {
  const lastTransitionTime = timestamp(now)
  let all = before
  for (const [type, status, reason, text] of updates) {
    const message = shortenMessage(text)
    // The transition time of Synced is the start of a pause, and held-back objects have not stopped the sync.
    if (reason !== 'HeldBack') all = all.filter((one) => one.type !== type || one.reason !== 'HeldBack')
    all = setCondition(all, { type, status, reason, message, lastTransitionTime, observedGeneration: generation } as C)
  }
  return all
}
