/** Reports pods outside the host's known pod ranges in the condition PodRangesKnown. */
import type { IsolationPolicy } from '../../../syncer/policy/isolation.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'

const TYPE = 'PodRangesKnown'

/**
 * Returns the condition, which only a cluster with network isolation has, and only while it is False. The message names no
 * pod, because the pod may be another tenant's.
 */
export function observePodRanges(
  context: ReconcileContext,
  { object }: Reconciliation,
  { networkPolicy }: IsolationPolicy,
): readonly ConditionUpdate[] {
  if (networkPolicy === undefined || object.spec.nodes === 'own') return []
  const guessed = context.syncer.watchGuessedPodRanges()
  if (guessed.length === 0) return []
  const message =
    `pods on the host have had addresses in ${guessed.join(', ')}, outside the known pod ranges. Network isolation blocks ` +
    'these guessed ranges, which may be too wide, and blocks a further range only after a pod has appeared in it; ask the ' +
    "host administrator to list the pod network in the installation option podCIDRs or the manager's flag --pod-cidr"
  const before = context.statusWriter.getLatest(object).status?.conditions?.find(({ type }) => type === TYPE)
  if (before?.message !== message) context.event(object, 'Warning', 'PodOutsideRanges', message)
  return [[TYPE, 'False', 'PodOutsideRanges', message]]
}
