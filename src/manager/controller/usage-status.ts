/** Updates the quota usage, the number of outdated pods and the sync latency in the status of each VirtualCluster. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { CLUSTER_QUOTA_NAME } from '../../apiserver/cluster-quota/contract.ts'
import { workloads } from '../../controllers/resources.ts'
import type { StatusWriter, UsageStatus } from './status-writer.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { StateId } from '../api/ids.ts'

export interface UsageStatusOptions {
  readonly statusWriter: StatusWriter
  /** The clusters that are being synced. Idle clusters are not started for a status update. */
  listActive(): Iterable<ActiveCluster>
  /** See {@link VirtualClusterStatus.outdatedPods}. */
  outdatedPods(id: StateId): number
  /** See {@link VirtualClusterStatus.waitMilliseconds}; `reported` is the current value in the status. */
  getLatencyMs(id: StateId, reported: number | undefined): number | undefined
  /** Called after the status of a cluster has been written. */
  onReported(id: StateId): void
}

export interface ActiveCluster {
  readonly id: StateId
  readonly object: VirtualCluster
  readonly client: Client
}

/** Updates each active cluster once. */
export async function updateUsageStatus(options: UsageStatusOptions): Promise<void> {
  for (const { id, object, client } of options.listActive()) {
    const { status } = object
    if (status?.phase !== 'Running') continue
    await new Promise(setImmediate)
    const outdatedPods = options.outdatedPods(id)
    const used = status.isolation?.quota === undefined ? undefined : await readQuotaUsage(client)
    const waitMilliseconds = options.getLatencyMs(id, status.waitMilliseconds)
    await options.statusWriter.updateUsage(object, {
      ...(used !== undefined && { used }),
      ...(outdatedPods > 0 && { outdatedPods }),
      ...(waitMilliseconds !== undefined && { waitMilliseconds }),
    })
    options.onReported(id)
  }
}

async function readQuotaUsage(client: Client): Promise<UsageStatus['used']> {
  const quota = await ignoreNotFound(client.get(workloads.resourcequotas, CLUSTER_QUOTA_NAME, { namespace: 'default' }))
  return quota?.['status']?.used
}
