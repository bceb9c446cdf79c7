/** Reads the progress of a terminating host namespace from its conditions. */
import type { KubeObject } from '../../machinery/object.ts'

function getTerminationCondition({ metadata, status }: KubeObject, condition: string): boolean | undefined {
  if (metadata.deletionTimestamp === undefined) return undefined
  const found = ((status?.conditions ?? []) as readonly KubeObject[]).find((one) => one['type'] === condition)
  return found && found['status'] === 'True'
}

/** Whether finalizers or an unavailable API block the termination, possibly for a long time. */
export function isTerminationBlocked(namespace: KubeObject): boolean {
  return ['DeletionDiscoveryFailure', 'FinalizersRemaining'].some(
    (one) => getTerminationCondition(namespace, `Namespace${one}`) === true,
  )
}

/** Whether the namespace is empty, and remains only because an API of the host is unavailable. */
export function isEmptyButStuck(namespace: KubeObject): boolean {
  return (
    getTerminationCondition(namespace, 'NamespaceDeletionDiscoveryFailure') === true &&
    getTerminationCondition(namespace, 'NamespaceContentRemaining') === false &&
    getTerminationCondition(namespace, 'NamespaceFinalizersRemaining') === false
  )
}
