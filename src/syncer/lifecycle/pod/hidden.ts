/** Tells a deleted host pod from one that a wrong shard label hides from this replica's cache. */
import { ignoreReasons } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { hostName, type Host } from '../../host/host.ts'
import { identityOf, labels } from '../../identity.ts'
import type { Tenant } from '../../types.ts'

/** Rejects if the host still has the copy of a tenant pod, so that the sync is retried instead of finishing the pod. */
export async function confirmGone(host: Host, tenant: Tenant, pod: Pod): Promise<void> {
  // A pod that the tenant deletes ends anyway, so the usual deletion costs no request.
  if (host.shards === undefined || pod.metadata.deletionTimestamp !== undefined) return
  const { namespace, name, uid } = pod.metadata as { namespace: string; name: string; uid: string }
  const where = { namespace: tenant.placement.namespace(namespace) }
  for (const rank of [0, 1] as const) {
    const candidate = hostName('Pod', tenant, namespace, name, rank)
    const found = await host.client.get(resources.pods, candidate, where).catch(ignoreReasons('NotFound'))
    const identity = found && identityOf(found)
    if (identity?.tenant === tenant.uid && identity.uid === uid)
      throw new Error(
        `the host pod ${where.namespace}/${candidate} exists, but this replica does not watch it: if that lasts, remove its label ${labels.shard}`,
      )
  }
}
