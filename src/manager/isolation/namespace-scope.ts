/** Describes the restrictions of a manager that has RBAC permissions in some namespaces only. */
import type { Client } from '../../client/contract.ts'

export interface NamespaceScope {
  /** A clause that lists the namespaces. */
  readonly where: string
  /** The message of the condition Limited. */
  readonly restrictions: string
}

/** Returns undefined for a manager with cluster-wide permissions. */
export function describeNamespaceScope({
  namespaces,
}: {
  readonly namespaces?: Client['namespaces']
}): NamespaceScope | undefined {
  if (namespaces === undefined) return undefined
  const where = `this manager has permissions in ${namespaces.length === 1 ? 'the namespace' : 'the namespaces'} ${namespaces.join(', ')} only`
  return {
    where,
    restrictions: `${where}: placement must be single, nodes show only what is known from their pods, ServiceCIDRs may differ from the host's, the host's IngressClasses are not offered, tenants' endpoints may point only to their own pods unless the host rules allow CIDRs, and wildcard tolerations match no tainted node`,
  }
}
