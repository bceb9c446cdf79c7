/** Reports a quota that the host administrator has lowered below what a virtual cluster already uses. Nothing is deleted for it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isMirroredFromHost, CLUSTER_QUOTA_NAME, type Amounts } from '../../../apiserver/cluster-quota/contract.ts'
import type { Client } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { quantities } from '../../../machinery/pod-resources.ts'
import { compareQuantities } from '../../../machinery/quantity.ts'
import { recordSyncerEvent } from '../../../syncer/work/warning-events.ts'

/** The ResourceQuota that shows the usage follows a change of the quota after about half a second. */
const POLL_MS = 250
const MAX_POLLS = 120

/**
 * Records a Warning event on the virtual cluster's ResourceQuota if usage exceeds the new quota, and returns its message.
 *
 * @param now milliseconds since the epoch
 */
export async function reportExceededQuota(tenant: Client, hard: Amounts, now: number): Promise<string | undefined> {
  const where = { namespace: 'default' }
  for (let poll = 0; poll < MAX_POLLS; poll++) {
    await sleep(POLL_MS, undefined, { ref: false })
    const mirrored = await ignoreNotFound(tenant.get(resources.resourcequotas, CLUSTER_QUOTA_NAME, where))
    if (mirrored === undefined || !isMirroredFromHost(mirrored) || !equalJson(mirrored['status']?.hard, hard)) continue
    const message = describeExcess(hard, mirrored['status'].used ?? {})
    if (message === undefined) return undefined
    await recordSyncerEvent(tenant, mirrored, { reason: 'QuotaExceeded', message }, now)
    return message
  }
  return undefined
}

function describeExcess(hard: Amounts, used: Amounts): string | undefined {
  const limits = quantities(hard)
  const exceeded = [...quantities(used)]
    .filter(([name, amount]) => limits.has(name) && compareQuantities(amount, limits.get(name)!) > 0)
    .map(([name]) => `${name}: ${used[name]!} of ${hard[name]!}`)
  if (exceeded.length === 0) return undefined
  return `usage exceeds the new spec.isolation.quota (${exceeded.join(', ')}); existing objects stay, but new ones and replacements are rejected until usage falls or the quota is raised`
}
