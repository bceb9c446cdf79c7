/** Distinguishes a host that was rebuilt, or lost the manager's namespace, from one on which a cluster was deleted. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { retryTransient } from '../../client/retry.ts'

/** @param namespace that of the Lease, which a manager may read even if it is restricted to namespaces */
export async function readHostId(host: Client, namespace: string): Promise<string> {
  return (await retryTransient(() => host.get(resources.namespaces, namespace))).metadata.uid!
}
