/** A condition keeps the message of the first rejection, and events are rate-limited, so both can quote an earlier quota. */
import { CLUSTER_QUOTA_NAME, isMirroredFromHost } from '../../apiserver/cluster-quota/contract.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'

const REJECTION = /exceeded quota: ([a-z0-9][-.a-z0-9]*), requested: (\S+), used: \S+, limited: \S+/

/** Replaces the usage and the limits in the message of a quota's rejection with the current ones. */
export async function refreshQuotaMessage(tenant: Client, namespace: string, message: string): Promise<string> {
  const [quoted, name = '', requested = ''] = REJECTION.exec(message) ?? []
  if (quoted === undefined) return message
  const { hard = {}, used = {} } = (await findQuota(tenant, namespace, name))?.['status'] ?? {}
  const names = requested
    .split(',')
    .map((pair) => pair.split('=')[0]!)
    .filter((one) => Object.hasOwn(hard, one))
  if (names.length === 0) return `${message} (the quota no longer has this limit)`
  const format = (amounts: StringMap): string => names.map((one) => `${one}=${amounts[one] ?? 0}`).join(',')
  return message.replace(
    quoted,
    () => `exceeded quota: ${name}, requested: ${requested}, used: ${format(used)}, limited: ${format(hard)}`,
  )
}

async function findQuota(tenant: Client, namespace: string, name: string): Promise<KubeObject | undefined> {
  const own = await ignoreNotFound(tenant.get(resources.resourcequotas, name, { namespace }))
  if (own !== undefined || name !== CLUSTER_QUOTA_NAME) return own
  const shared = await ignoreNotFound(tenant.get(resources.resourcequotas, name, { namespace: 'default' }))
  return shared !== undefined && isMirroredFromHost(shared) ? shared : undefined
}
