/** Reads the progress of a terminating host namespace from its conditions. */
import type { Namespace } from '../../machinery/types/generated/kinds.ts'
import type { PartialObject } from '../policy/partial-object.ts'

function getTerminationCondition(
  { metadata, status }: PartialObject<Namespace>,
  condition: string,
): boolean | undefined {
  if (metadata.deletionTimestamp === undefined) return undefined
  const found = status?.conditions?.find((one) => one.type === condition)
  return found && found.status === 'True'
}

/** Whether finalizers or an unavailable API block the termination, possibly for a long time. */
export function isTerminationBlocked(namespace: PartialObject<Namespace>): boolean {
  return ['DeletionDiscoveryFailure', 'FinalizersRemaining'].some(
    (one) => getTerminationCondition(namespace, `Namespace${one}`) === true,
  )
}

/** Whether the namespace is empty, and remains only because an API of the host is unavailable. */
export function isEmptyButStuck(namespace: PartialObject<Namespace>): boolean {
  return (
    getTerminationCondition(namespace, 'NamespaceDeletionDiscoveryFailure') === true &&
    getTerminationCondition(namespace, 'NamespaceContentRemaining') === false &&
    getTerminationCondition(namespace, 'NamespaceFinalizersRemaining') === false
  )
}
