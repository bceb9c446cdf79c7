/** A condition keeps the message of the first rejection, and events are rate-limited, so both can quote an earlier quota. */
import { CLUSTER_QUOTA_NAME, isMirroredFromHost, QUOTA_VIEW_NAMESPACE } from '../../apiserver/cluster-quota/contract.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { quantities } from '../../machinery/pod-resources.ts'
import { addQuantities, compareQuantities, quantityOf } from '../../machinery/quantity.ts'

const REJECTION = /exceeded quota: ([a-z0-9][-.a-z0-9]*), requested: (\S+), used: \S+, limited: \S+/

/** Replaces the usage and the limits in the message of a quota's rejection with the current ones. */
export async function refreshQuotaMessage(tenant: Client, namespace: string, message: string): Promise<string> {
  const [quoted, name = '', requested = ''] = REJECTION.exec(message) ?? []
  if (quoted === undefined) return message
  const { hard = {}, used = {} } = (await findQuota(tenant, namespace, name))?.['status'] ?? {}
  const wanted = Object.fromEntries(requested.split(',').map((pair) => pair.split('='))) as StringMap
  const names = Object.keys(wanted).filter((one) => Object.hasOwn(hard, one))
  if (names.length === 0) return `${message} (the quota no longer has this limit)`
  if (hasRoom(wanted, used, hard)) return `${message} (the quota now has room; wait for the controller's next attempt)`
  const format = (amounts: StringMap): string => names.map((one) => `${one}=${amounts[one] ?? 0}`).join(',')
  return message.replace(
    quoted,
    () => `exceeded quota: ${name}, requested: ${requested}, used: ${format(used)}, limited: ${format(hard)}`,
  )
}

function hasRoom(requested: StringMap, used: StringMap, hard: StringMap): boolean {
  const [usage, limits] = [quantities(used), quantities(hard)]
  return [...quantities(requested)].every(([name, amount]) => {
    const limit = limits.get(name)
    return limit === undefined || compareQuantities(addQuantities(usage.get(name) ?? quantityOf(0), amount), limit) <= 0
  })
}

async function findQuota(tenant: Client, namespace: string, name: string): Promise<KubeObject | undefined> {
  const own = await ignoreNotFound(tenant.get(resources.resourcequotas, name, { namespace }))
  if (own !== undefined || name !== CLUSTER_QUOTA_NAME) return own
  const shared = await ignoreNotFound(tenant.get(resources.resourcequotas, name, { namespace: QUOTA_VIEW_NAMESPACE }))
  return shared !== undefined && isMirroredFromHost(shared) ? shared : undefined
}
