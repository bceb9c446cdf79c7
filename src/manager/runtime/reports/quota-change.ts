/** Reports a quota that the host administrator has lowered below what a virtual cluster already uses. Nothing is deleted for it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { CLUSTER_QUOTA_NAME, QUOTA_VIEW_NAMESPACE, type Amounts } from '../../../apiserver/cluster-quota/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import { quantities } from '../../../machinery/pod-resources.ts'
import { compareQuantities } from '../../../machinery/quantity.ts'
import { recordSyncerEvent } from '../../../syncer/work/warning-events.ts'
import type { ControlPlane } from '../../engines/engine.ts'

/** The ResourceQuota that shows the usage appears about half a second after the first quota. */
const POLL_MS = 250
const MAX_POLLS = 120

/**
 * If usage exceeds the new quota, warns the administrator, and records a Warning event on the virtual cluster's ResourceQuota.
 *
 * @param now milliseconds since the epoch
 */
export async function reportExceededQuota(
  plane: ControlPlane,
  hard: Amounts,
  now: number,
  warn: (message: string) => void,
): Promise<void> {
  const { client } = plane
  const message = describeExcess(hard, (await plane.readQuotaUsage()) ?? {})
  if (message === undefined) return
  warn(message)
  const where = { namespace: QUOTA_VIEW_NAMESPACE }
  for (let poll = 0; poll < MAX_POLLS; poll++) {
    const quota = await ignoreNotFound(client.get(resources.resourcequotas, CLUSTER_QUOTA_NAME, where))
    if (quota !== undefined) return recordSyncerEvent(client, quota, { reason: 'QuotaExceeded', message }, now)
    await sleep(POLL_MS, undefined, { ref: false })
  }
}

function describeExcess(hard: Amounts, used: Amounts): string | undefined {
  const limits = quantities(hard)
  const exceeded = [...quantities(used)]
    .filter(([name, amount]) => limits.has(name) && compareQuantities(amount, limits.get(name)!) > 0)
    .map(([name]) => `${name}: ${used[name]!} of ${hard[name]!}`)
  if (exceeded.length === 0) return undefined
  return `usage exceeds the new spec.isolation.quota (${exceeded.join(', ')}); existing objects stay, but new ones and replacements are rejected until usage falls or the quota is raised`
}
