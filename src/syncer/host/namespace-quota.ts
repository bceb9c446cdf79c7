/** Keeps a tenant's host namespaces within `count/namespaces`, however the tenant's namespaces were stored. */
import { BOOTSTRAP_NAMESPACES } from '../../apiserver/bootstrap/entries.ts'
import { parseQuantity, quantityOf } from '../../machinery/quantity.ts'
import { errors, StatusError } from '../../machinery/status.ts'

export const NAMESPACE_QUOTA_NAME = 'count/namespaces'
/** Every cluster has these namespaces, even under a quota of 0. */
const BUILT_IN: ReadonlySet<string> = new Set(BOOTSTRAP_NAMESPACES)

export class NamespaceQuotaError extends StatusError {}

/** @param synced the tenant namespaces that have a host namespace @throws NamespaceQuotaError */
export function checkNamespaceQuota(namespace: string, synced: ReadonlySet<string>, limit: string): void {
  if (BUILT_IN.has(namespace) || synced.has(namespace)) return
  const used = synced.difference(BUILT_IN).size
  if (quantityOf(used + 1).nanos <= parseQuantity(limit)!.nanos) return
  const problem = `its objects are held back from the host, because the namespace exceeds spec.isolation.quota (${NAMESPACE_QUOTA_NAME}: ${used} of ${limit} used); delete other namespaces, or ask the host administrator to raise the quota`
  throw new NamespaceQuotaError(errors.forbidden({ group: '', resource: 'namespaces' }, namespace, problem).status)
}
