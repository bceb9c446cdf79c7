/** Reads the progress of a terminating host namespace from its conditions. */
import type { KubeObject } from '../../machinery/object.ts'

function holds({ metadata, status }: KubeObject, condition: string): boolean | undefined {
  if (metadata.deletionTimestamp === undefined) return undefined
  const found = ((status?.conditions ?? []) as readonly KubeObject[]).find((one) => one['type'] === condition)
  return found && found['status'] === 'True'
}

/** Whether finalizers or an unavailable API block the termination, possibly for a long time. */
export function isHeldUp(namespace: KubeObject): boolean {
  return ['DeletionDiscoveryFailure', 'FinalizersRemaining'].some((one) => holds(namespace, `Namespace${one}`) === true)
}

/** Whether the namespace is empty, and remains only because an API of the host is unavailable. */
export function isHollow(namespace: KubeObject): boolean {
  return (
    holds(namespace, 'NamespaceDeletionDiscoveryFailure') === true &&
    holds(namespace, 'NamespaceContentRemaining') === false &&
    holds(namespace, 'NamespaceFinalizersRemaining') === false
  )
}
