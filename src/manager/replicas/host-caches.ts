/** Decides which host objects a replica caches besides those of its own shards. */
import type { KubeObject } from '../../machinery/object.ts'
import { labels } from '../../syncer/identity.ts'
import { toStateId } from '../api/ids.ts'
import type { StateRegistry } from '../state/registry.ts'
import { getShard } from './shards.ts'

/**
 * Returns the shard labels of the objects that the holder of their state might not look for: the state was deleted, has no known
 * owner, or belongs to a cluster of another name. Any replica may have to report, delete or adopt such objects.
 */
export function findStrayShards(
  objects: readonly KubeObject[],
  states: Pick<StateRegistry, 'getOwner' | 'isDeleted'>,
): Set<string> {
  const stray = new Set<string>()
  for (const [cluster, own] of Map.groupBy(objects, ({ metadata }) => metadata.labels?.[labels.cluster] ?? '')) {
    const id = toStateId(cluster)
    const owner = states.isDeleted(id) ? undefined : states.getOwner(id)
    const expected = owner && String(getShard(owner))
    for (const { metadata } of own) {
      const shard = metadata.labels?.[labels.shard]
      if (shard !== undefined && shard !== expected && metadata.deletionTimestamp === undefined) stray.add(shard)
    }
  }
  return stray
}
