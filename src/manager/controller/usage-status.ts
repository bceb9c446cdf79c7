/**
 * Tells on each VirtualCluster what it uses of its quota, how many of its pods could not be made today, and how long its
 * changes wait.
 */
import type { Client } from '../../client/contract.ts'
import { ifThere } from '../../client/errors.ts'
import { QUOTA } from '../../apiserver/allowance/contract.ts'
import { workloads } from '../../controllers/resources.ts'
import type { Notes, Standing } from './status-writer.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { StateId } from '../api/ids.ts'

export interface StandingOptions {
  readonly notes: Notes
  /** Those that are used here: nobody is woken for this. */
  inUse(): Iterable<InUse>
  /** See {@link VirtualClusterStatus.outdatedPods}. */
  outdatedPods(id: StateId): number
  /** See {@link VirtualClusterStatus.waitMilliseconds}; `told` is what stands there. */
  wait(id: StateId, told: number | undefined): number | undefined
  /** All that was known of it is told. */
  onTold(id: StateId): void
}

export interface InUse {
  readonly id: StateId
  readonly object: VirtualCluster
  readonly client: Client
}

/** Looks at all once. */
export async function tellStanding(options: StandingOptions): Promise<void> {
  for (const { id, object, client } of options.inUse()) {
    const { status } = object
    if (status?.phase !== 'Running') continue
    await new Promise(setImmediate)
    const outdatedPods = options.outdatedPods(id)
    const used = status.isolation?.quota === undefined ? undefined : await usedOf(client)
    const waitMilliseconds = options.wait(id, status.waitMilliseconds)
    await options.notes.standing(object, {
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
