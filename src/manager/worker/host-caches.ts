/** Keeps the host objects of a cluster with its own worker in that worker's caches, and out of those of its shard. */
import type { Informer } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { labels } from '../../syncer/identity.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import { wantsOwnWorker } from '../api/engine-name.ts'
import { toStateId } from '../api/ids.ts'
import { isQuarantined } from '../api/quarantine.ts'
import { STATE_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import type { HeldShards } from '../replicas/held-shards.ts'
import { keyOf, type StateRegistry } from '../state/registry.ts'

type Owners = Pick<StateRegistry, 'getOwner'>

/** For a dedicated worker. Earlier states of the cluster's name count too, because this worker deletes them on request. */
export async function holdOwnStates(
  syncer: Pick<Syncer, 'holdCluster'>,
  cluster: string,
  hostObjects: readonly KubeObject[],
  states: Owners,
): Promise<void> {
  const ids = new Set(hostObjects.map(({ metadata }) => metadata.labels?.[labels.cluster] ?? ''))
  const own = [...ids].filter((id) => states.getOwner(toStateId(id)) === cluster)
  await Promise.all(own.map((id) => syncer.holdCluster(id)))
}

/** For a shared worker. Returns a function that stops following the changes. */
export function omitDepartedClusters(
  syncer: Pick<Syncer, 'shards'>,
  shards: HeldShards,
  virtualClusters: Informer<VirtualCluster>,
  states: Owners,
): () => void {
  const findStateId = (cluster: string): string[] => {
    const object = virtualClusters.get(...(cluster.split('/') as [string, string]))
    // Suspects stay in the caches: they can be too many for a label selector.
    if (object === undefined || !(wantsOwnWorker(object) || isQuarantined(object))) return []
    // The owner of the VirtualCluster can write any id into the annotation.
    const id = object.metadata.annotations?.[STATE_ANNOTATION]
    return id !== undefined && states.getOwner(toStateId(id)) === cluster ? [id] : []
  }
  const update = (): void => syncer.shards!.omitClusters(new Set(shards.listElsewhere().flatMap(findStateId)))
  shards.onElsewhereChange = update
  return virtualClusters.onEvent(({ object }) => void (shards.getUnit(keyOf(object)) === keyOf(object) && update()))
}
