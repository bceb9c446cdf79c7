/** What a manager cannot do that has rights in some namespaces only. */
import type { Client } from '../../client/contract.ts'

export interface Confinement {
  /** Where it works, as a part of a sentence. */
  readonly where: string
  /** What virtual clusters do without, for their status. */
  readonly means: string
}

/** Undefined: it may do all. */
export function confinement({ namespaces }: Client): Confinement | undefined {
  if (namespaces === undefined) return undefined
  const where = `this manager has rights in ${namespaces.length === 1 ? 'the namespace' : 'the namespaces'} ${namespaces.join(', ')} only`
  return {
    where,
    means: `${where}: placement is single, nodes show what their pods tell of them, ServiceCIDRs may not be the host's, its ingress classes are not offered, endpoints that tenants write lead to their own pods unless rules allow ranges, and tolerations of all taints reach no tainted node`,
  }
}
