/**
 * Restricts the host caches of a replica to the objects of its shards, by a label. An object without the label is in the caches
 * of all replicas. So the label only saves work, and a single manager or an earlier release need not write it.
 *
 * A cluster with a worker of its own is selected there, and left out of its shard, by the label with its state id.
 */
import { Partitions } from '../../client/informer/partitions.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { labels } from '../identity.ts'

export interface ShardOptions {
  readonly count: number
  /** Returns the shard of a virtual cluster by its state id, or undefined if the state has no known owner. */
  find(cluster: string): number | undefined
  /** Whether the caches have only the clusters of `holdCluster`, whatever their objects' shard label is. @default false */
  readonly isDedicated?: boolean
}

/** No cluster has this id. A label selector cannot select nothing. */
const NO_CLUSTER = 'none'

export class HostShards {
  readonly partitions: Partitions
  readonly #options: ShardOptions
  /** The held shards, and those that the caches are still listing. */
  readonly #wanted = new Set<string>()
  readonly #held = new Set<string>()
  /** Cached whichever replica holds them. */
  readonly #pinned = new Set<string>()
  /** In a dedicated worker, the clusters that the caches have. */
  readonly #heldClusters = new Set<string>()
  /** The omitted clusters, and those that the caches are listing again. */
  readonly #lackingClusters = new Set<string>()

  constructor(options: ShardOptions) {
    this.#options = options
    const values = Array.from({ length: options.count }, (_, shard) => String(shard))
    const isDedicated = options.isDedicated === true
    this.partitions = new Partitions(labels.shard, values, {
      label: labels.cluster,
      operator: isDedicated ? 'in' : 'notin',
      values: new Set(isDedicated ? [NO_CLUSTER] : []),
    })
    if (isDedicated) this.pin(values)
  }

  /** The shards count as held once the caches have them. */
  async hold(shards: readonly number[], waitForCaches: () => Promise<void>): Promise<void> {
    for (const shard of shards) this.#wanted.add(String(shard))
    this.#select()
    const returning = this.#lackingClusters.difference(this.partitions.restriction.values)
    await waitForCaches()
    for (const shard of shards) this.#held.add(String(shard))
    for (const cluster of returning.difference(this.partitions.restriction.values))
      this.#lackingClusters.delete(cluster)
  }

  /** In a dedicated worker, resolves when the caches have the objects of a cluster. Elsewhere, its shard has them. */
  async holdCluster(cluster: string, waitForCaches: () => Promise<void>): Promise<void> {
    if (this.#options.isDedicated !== true || this.#heldClusters.has(cluster)) return
    this.partitions.restrict(new Set([...this.partitions.restriction.values, cluster]))
    await waitForCaches()
    this.#heldClusters.add(cluster)
  }

  /**
   * Leaves clusters of the held shards out of the caches, which report their objects as deleted. A cluster that is no longer
   * named here must not be synced before the next {@link hold} has resolved.
   */
  omitClusters(clusters: ReadonlySet<string>): void {
    for (const cluster of clusters) this.#lackingClusters.add(cluster)
    this.partitions.restrict(clusters)
  }

  /** The caches report the shard's objects as deleted, so its clusters must no longer be synced. */
  release(shard: number): void {
    this.#held.delete(String(shard))
    this.#wanted.delete(String(shard))
    this.#select()
  }

  /** Keeps the objects with these values of the label in the caches. */
  pin(values: Iterable<string>): void {
    for (const value of values) this.#pinned.add(value)
    this.#select()
  }

  /** Returns the value of the label for the objects of a cluster, or undefined unless this replica holds the cluster. */
  findHeld(cluster: string): string | undefined {
    const value = String(this.#options.find(cluster))
    const isCached =
      this.#options.isDedicated === true ? this.#heldClusters.has(cluster) : !this.#lackingClusters.has(cluster)
    return isCached && this.#held.has(value) ? value : undefined
  }

  /** Whether an edit on the host has hidden an object from the replica that holds its cluster. */
  isMislabelled({ metadata }: KubeObject): boolean {
    const value = metadata.labels?.[labels.shard]
    const shard = value === undefined ? undefined : this.#options.find(metadata.labels![labels.cluster] ?? '')
    return shard !== undefined && String(shard) !== value
  }

  /** Adds the label to an object or a patch that has the label of a cluster. */
  addLabel<T extends Partial<KubeObject>>(body: T): T {
    const own: StringMap = body.metadata?.labels ?? {}
    const cluster = own[labels.cluster]
    // Every replica needs the reserved host names of all clusters.
    const value = cluster === undefined || labels.reservesHostNames in own ? undefined : this.findHeld(cluster)
    if (value === undefined) return body
    return { ...body, metadata: { ...body.metadata, labels: { ...own, [labels.shard]: value } } }
  }

  #select(): void {
    this.partitions.select(this.#wanted.union(this.#pinned))
  }
}
