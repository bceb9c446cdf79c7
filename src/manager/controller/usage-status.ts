/** Updates the quota usage, the numbers of outdated pods and of held-back and unsynced objects, and the sync latency in the status of each VirtualCluster. */
import type { Informer } from '../../client/contract.ts'
import { ignoreReasons } from '../../client/errors.ts'
import type { StatusWriter } from '../runtime/status-writer.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import { getUid, toStateId } from '../api/ids.ts'
import { every, type Clock } from '../../client/clock.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import { isLostClaimsOutdated } from '../runtime/reports/lost-claims.ts'
import type { Runtimes } from '../runtime/runtimes.ts'

const USAGE_INTERVAL_MS = 10_000
/** A replacement is often held back only until the host has deleted its predecessor. */
const MIN_HELD_BACK_MS = 3000

export interface UsageStatusOptions {
  readonly virtualClusters: Informer<VirtualCluster>
  readonly runtimes: Runtimes
  readonly syncer: Syncer
  readonly statusWriter: StatusWriter
  readonly clock: Clock
  readonly log: Log
}

/** Starts one timer for all virtual clusters. Returns a function that stops it. */
export function startUsageUpdates(options: UsageStatusOptions): () => void {
  let updating = false
  return every(options.clock, USAGE_INTERVAL_MS, () => {
    if (updating) return
    updating = true
    updateUsageStatus(options)
      .catch((error: unknown) =>
        options.log.debug('cannot update the usage in the status of virtual clusters', { error: String(error) }),
      )
      .finally(() => (updating = false))
  })
}

/**
 * Updates only the virtual clusters that are being synced. Most clusters are idle, and reading their objects would
 * keep the decoded copies in memory.
 */
async function updateUsageStatus(options: UsageStatusOptions): Promise<void> {
  const { virtualClusters, runtimes, syncer, statusWriter } = options
  for (const { uid, namespace, name } of syncer.known()) {
    const id = toStateId(uid)
    const object = virtualClusters.get(namespace, name)
    const runtime = runtimes.findById(id)
    const latency = runtime?.running?.syncing?.latency
    if (object?.status?.phase === undefined || runtime?.uid !== getUid(object) || latency === undefined) continue
    const { status } = object
    await new Promise(setImmediate)
    const outdatedPods = syncer.outdatedPods(id)
    const heldBackObjects = syncer.countHeldBack(id, MIN_HELD_BACK_MS)
    const unsyncedObjects = syncer.countUnsynced(id)
    const hasQuota = Object.keys(status.isolation?.quota ?? {}).length > 0
    const used = hasQuota ? ((await runtime.running?.plane.readQuotaUsage()) ?? status.used) : undefined
    const waitMilliseconds = latency.take(status.waitMilliseconds)
    const fields = {
      used,
      outdatedPods: outdatedPods || undefined,
      heldBackObjects: heldBackObjects || undefined,
      unsyncedObjects: unsyncedObjects || undefined,
      waitMilliseconds,
    }
    // The VirtualCluster may have been deleted or recreated.
    await statusWriter.updateStatus('usage', object, { fields }).catch(ignoreReasons('NotFound', 'Conflict'))
    // The reconciler derives the condition Synced from this field.
    if (heldBackObjects !== (status.heldBackObjects ?? 0)) runtime.enqueue()
    if (isLostClaimsOutdated(status, runtime.running?.syncing?.lostClaims, syncer.countLostClaims(id)))
      runtime.enqueue()
  }
}
