/** Status conditions: lists with one entry per type. */

/** The fields of metav1.Condition, and the times that the conditions of some built-in kinds add. */
export interface Condition {
  type: string
  status: string
  reason?: string
  message?: string
  lastTransitionTime?: string
  lastUpdateTime?: string
  lastProbeTime?: string | null
  lastHeartbeatTime?: string
  observedGeneration?: number
}

type Transition = Pick<Condition, 'type' | 'status'> & { readonly lastTransitionTime?: string | null | undefined }

/** The components of Kubernetes differ in these details, and clients can see the difference. */
interface SetConditionOptions {
  /** Whether an updated condition moves to the end of the list. @default false */
  readonly moveToEnd?: boolean
  /** Whether a `lastTransitionTime` of null (Go's zero time) is kept like any other time. @default false */
  readonly keepNullTime?: boolean
}

/**
 * Returns a copy of the list with the condition added or replaced. If the status has not changed, the previous
 * `lastTransitionTime` is kept.
 */
export function setCondition<C extends Transition>(
  conditions: readonly C[],
  condition: C,
  { moveToEnd = false, keepNullTime = false }: SetConditionOptions = {},
): C[] {
  const index = conditions.findIndex(({ type }) => type === condition.type)
  if (index < 0) return [...conditions, condition]
  const { status, lastTransitionTime } = conditions[index]!
  const hasTime = lastTransitionTime !== undefined && (lastTransitionTime !== null || keepNullTime)
  const next = status === condition.status && hasTime ? { ...condition, lastTransitionTime } : condition
  return moveToEnd ? [...conditions.filter(({ type }) => type !== condition.type), next] : conditions.with(index, next)
}

/** Returns the `lastTransitionTime` for callers that build a whole list: that of `old` while the status is unchanged. */
export function getTransitionTime(old: Transition | undefined, status: string, now: string): string {
  return (old?.status === status ? old.lastTransitionTime : undefined) ?? now
}
