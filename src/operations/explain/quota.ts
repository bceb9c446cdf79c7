/** A condition keeps the message of the first rejection, and events are rate-limited, so both can quote an earlier quota. */
import { CLUSTER_QUOTA_NAME, isMirroredFromHost, QUOTA_VIEW_NAMESPACE } from '../../apiserver/cluster-quota/contract.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { quantities } from '../../machinery/pod-resources.ts'
import { addQuantities, compareQuantities, quantityOf } from '../../machinery/quantity.ts'

const REJECTION = /exceeded quota: ([a-z0-9][-.a-z0-9]*), requested: (\S+), used: \S+, limited: \S+/
const CLUSTER_QUOTA_HINT = 'delete objects, or ask the host administrator to raise spec.isolation.quota'

/** Replaces the quota, its usage and its limits in the message of a rejection with those that reject the request now. */
export async function refreshQuotaMessage(tenant: Client, namespace: string, message: string): Promise<string> {
  const [quoted, name = '', requested = ''] = REJECTION.exec(message) ?? []
  if (quoted === undefined) return message
  const wanted = Object.fromEntries(requested.split(',').map((pair) => pair.split('='))) as StringMap
  const requote = (quotaName: string, quota: KubeObject): string => {
    const { hard, used = {} } = quota['status']
    const format = (amounts: StringMap): string =>
      listLimited(wanted, quota)
        .map((one) => `${one}=${amounts[one] ?? 0}`)
        .join(',')
    return message.replace(
      quoted,
      () => `exceeded quota: ${quotaName}, requested: ${requested}, used: ${format(used)}, limited: ${format(hard)}`,
    )
  }
  // On kube-apiserver, what the cluster-wide quota rejects also fills the tenant's own quotas for a while.
  const view = await findQuotaView(tenant)
  if (view !== undefined && !hasRoom(wanted, view))
    return `${requote(CLUSTER_QUOTA_NAME, view)} (${CLUSTER_QUOTA_HINT})`
  const own = await ignoreNotFound(tenant.get(resources.resourcequotas, name, { namespace }))
  const quota = own ?? (name === CLUSTER_QUOTA_NAME ? view : undefined)
  if (quota === undefined || listLimited(wanted, quota).length === 0)
    return `${message} (the quota no longer has this limit)`
  if (hasRoom(wanted, quota)) return `${message} (the quota now has room; wait for the controller's next attempt)`
  return requote(name, quota)
}

const listLimited = (requested: StringMap, { status }: KubeObject): string[] =>
  Object.keys(requested).filter((name) => Object.hasOwn(status?.hard ?? {}, name))

function hasRoom(requested: StringMap, { status }: KubeObject): boolean {
  const [usage, limits] = [quantities(status?.used), quantities(status?.hard)]
  return [...quantities(requested)].every(([name, amount]) => {
    const limit = limits.get(name)
    return limit === undefined || compareQuantities(addQuantities(usage.get(name) ?? quantityOf(0), amount), limit) <= 0
  })
}

async function findQuotaView(tenant: Client): Promise<KubeObject | undefined> {
  const where = { namespace: QUOTA_VIEW_NAMESPACE }
  const quota = await ignoreNotFound(tenant.get(resources.resourcequotas, CLUSTER_QUOTA_NAME, where))
  return quota !== undefined && isMirroredFromHost(quota) ? quota : undefined
}
