/** How far a namespace of the host is that was deleted. */
import type { KubeObject } from '../../machinery/object.ts'

function holds({ metadata, status }: KubeObject, condition: string): boolean | undefined {
  if (metadata.deletionTimestamp === undefined) return undefined
  const found = ((status?.conditions ?? []) as readonly KubeObject[]).find((one) => one['type'] === condition)
  return found && found['status'] === 'True'
}

/** Whether something on the host keeps it from its end, and may for long. */
export function isHeldUp(namespace: KubeObject): boolean {
  return ['DeletionDiscoveryFailure', 'FinalizersRemaining'].some((one) => holds(namespace, `Namespace${one}`) === true)
}

/** Whether nothing is in it any more: it is there only because an API of the host does not answer. */
export function isHollow(namespace: KubeObject): boolean {
  return (
    holds(namespace, 'NamespaceDeletionDiscoveryFailure') === true &&
    holds(namespace, 'NamespaceContentRemaining') === false &&
    holds(namespace, 'NamespaceFinalizersRemaining') === false
  )
}
