/** Reports the rules `hostServices` and `publishedServices` in the condition ServicesShared. */
import type { HostRules } from '../../../syncer/policy/host-rules.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'

const TYPE = 'ServicesShared'
const MAX_LISTED_PROBLEMS = 5

/** Returns the condition, or none for a cluster without these rules. Records an event when a problem is new. */
export function observeSharedServices(
  context: ReconcileContext,
  { object, state }: Reconciliation,
  { hostServices, publishedServices }: HostRules,
): readonly ConditionUpdate[] {
  if (hostServices.length + publishedServices.length === 0) return []
  if (object.spec.nodes === 'own') {
    const message =
      'the rules hostServices and publishedServices need pods on the host, and have no effect with spec.nodes: own'
    return [[TYPE, 'False', 'Unsupported', message]]
  }
  const before = context.statusWriter.getLatest(object).status?.conditions?.find(({ type }) => type === TYPE)
  const problems = context.syncer.getSharedServiceProblems(state.id)
  if (problems === undefined) {
    // A restart of the manager does not change the condition.
    if (before !== undefined && before.observedGeneration === object.metadata.generation)
      return [[TYPE, before.status, before.reason, before.message] as ConditionUpdate]
    return [[TYPE, 'Unknown', 'Pending', 'the rules are applied once the virtual cluster is in use']]
  }
  const [first] = problems
  if (first === undefined)
    return [[TYPE, 'True', 'Shared', 'all entries of the rules hostServices and publishedServices are in effect']]
  const more = problems.length - MAX_LISTED_PROBLEMS
  const listed = problems.slice(0, MAX_LISTED_PROBLEMS).map(({ message }) => message)
  const message = [...listed, ...(more > 0 ? [`${more} more`] : [])].join('. ')
  if (before?.message !== message) context.event(object, 'Warning', 'ServiceNotShared', message)
  return [[TYPE, 'False', first.reason, message]]
}
