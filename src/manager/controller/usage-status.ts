/** Updates the quota usage, the number of outdated pods and the sync latency in the status of each VirtualCluster. */
import type { Client } from '../../client/contract.ts'
import { ifThere } from '../../client/errors.ts'
import { QUOTA } from '../../apiserver/allowance/contract.ts'
import { workloads } from '../../controllers/resources.ts'
import type { Notes, Standing } from './status-writer.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { StateId } from '../api/ids.ts'

export interface StandingOptions {
  readonly statusWriter: Notes
  /** The clusters that are being synced. Idle clusters are not started for a status update. */
  inUse(): Iterable<InUse>
  /** See {@link VirtualClusterStatus.outdatedPods}. */
  outdatedPods(id: StateId): number
  /** See {@link VirtualClusterStatus.waitMilliseconds}; `reported` is the current value in the status. */
  wait(id: StateId, reported: number | undefined): number | undefined
  /** Called after the status of a cluster has been written. */
  onTold(id: StateId): void
}

export interface InUse {
  readonly id: StateId
  readonly object: VirtualCluster
  readonly client: Client
}

/** Updates each active cluster once. */
export async function tellStanding(options: StandingOptions): Promise<void> {
  for (const { id, object, client } of options.inUse()) {
    const { status } = object
    if (status?.phase !== 'Running') continue
    await new Promise(setImmediate)
    const outdatedPods = options.outdatedPods(id)
    const used = status.isolation?.quota === undefined ? undefined : await usedOf(client)
    const waitMilliseconds = options.wait(id, status.waitMilliseconds)
    await options.statusWriter.standing(object, {
      ...(used !== undefined && { used }),
      ...(outdatedPods > 0 && { outdatedPods }),
      ...(waitMilliseconds !== undefined && { waitMilliseconds }),
    })
    options.onTold(id)
  }
}

async function usedOf(client: Client): Promise<Standing['used']> {
  const quota = await ifThere(client.get(workloads.resourcequotas, QUOTA, { namespace: 'default' }))
  return quota?.['status']?.used
}
