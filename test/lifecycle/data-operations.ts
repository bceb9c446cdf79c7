/** Operations on claims and snapshots. Only a deletion that names them, or that of their cluster, may remove their host data. */
import { settle } from './check.ts'
import { isReachable, type ClusterModel } from './model.ts'
import type { Operation, Target } from './operations.ts'

const isUsable = (cluster: ClusterModel): boolean =>
  cluster.isValid && cluster.quarantine === 'none' && cluster.hasData && !cluster.isPaused
const findClaim = ({ stored, keys }: ClusterModel): string | undefined =>
  stored.values().find((key) => key.startsWith('claim-') && keys.get(key) === true)

/** Wakes the cluster and lets its syncer catch up. Returns whether the cluster serves. */
async function wake({ model, system, name, cluster }: Target): Promise<boolean> {
  if (!isReachable(cluster.reached!)) return false
  cluster.setAsleep(false, 'activity')
  cluster.update()
  const hasSucceeded = await system.request(name)
  if (!cluster.mustRespond) cluster.isSleepUncertain = true
  await settle(model, system)
  return hasSucceeded && cluster.reached!.state === 'Serving'
}

async function add(target: Target, key: string): Promise<void> {
  const { system, name, cluster } = target
  if (!(await wake(target))) return
  cluster.keys.set(key, await system.request(name, key))
  if (cluster.keys.get(key)!) cluster.stored.add(key)
}

/** Notes what a restore or a discard does to the host data. Must be called before `keys` changes. */
export function replaceData(cluster: ClusterModel, keys: ReadonlyMap<string, boolean>, deletesNewer = false): void {
  for (const key of keys.keys()) cluster.deleted.delete(key)
  for (const key of cluster.stored) {
    if (keys.has(key)) continue
    if (deletesNewer && !cluster.released.has(key)) {
      cluster.stored.delete(key)
      // The policy of a volume that was retained before may have returned with it.
      if (!cluster.everRetained.has(key)) cluster.deleted.add(key)
    }
    cluster.everRetained.add(key)
  }
}

export const DATA_OPERATIONS = {
  addClaim: { weight: 8, settles: 'around', applies: isUsable, run: (it) => add(it, `claim-${it.model.steps}`) },
  addSnapshot: {
    weight: 6,
    settles: 'around',
    applies: (cluster) => isUsable(cluster) && findClaim(cluster) !== undefined,
    run: (target) => add(target, `snap-${target.model.steps}-of-${findClaim(target.cluster)}`),
  },
  /** Deletes a claim or snapshot, and its volume or content. */
  deleteData: {
    weight: 4,
    settles: 'around',
    applies: (cluster) => isUsable(cluster) && cluster.stored.size > 0,
    async run(target) {
      const { model, system, name, cluster } = target
      if (!(await wake(target))) return
      const key = [...cluster.stored][model.steps % cluster.stored.size]!
      if (!(await system.deleteData(name, key))) return
      cluster.stored.delete(key)
      cluster.keys.delete(key)
      cluster.deleted.add(key)
    },
  },
  /** The host's backup tool restores the host object of a deleted claim or snapshot, in any state of the cluster. */
  putBack: {
    weight: 6,
    settles: 'around',
    applies: (cluster) => cluster.deleted.size > 0,
    async run({ system, name, cluster }) {
      const key = [...cluster.deleted][0]!
      if (!(await system.putBack(name, key))) return
      cluster.deleted.delete(key)
      cluster.stored.add(key)
      cluster.everRetained.add(key)
    },
  },
  restoreDeletingVolumes: {
    weight: 3,
    settles: 'around',
    applies: (cluster) => cluster.backup !== undefined && cluster.isValid && cluster.quarantine === 'none',
    run({ system, name, cluster }) {
      replaceData(cluster, cluster.backup!, true)
      cluster.setAsleep(false, 'activity')
      Object.assign(cluster, { keys: new Map(cluster.backup), incident: undefined, discards: 0 }).update()
      return system.restore(name, true)
    },
  },
} satisfies Record<string, Operation>
