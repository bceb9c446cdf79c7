/** Starts and stops the virtual clusters of a replica's shards. */
import type { Informer } from '../../client/contract.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import type { Phase, VirtualCluster } from '../api/virtual-cluster.ts'
import type { Transfers } from '../backup/transfers.ts'
import type { ReconcileQueue } from './queue.ts'
import { enqueueExisting } from './startup.ts'
import type { ClusterTracker } from './tracker.ts'
import type { ControlPlaneServices } from '../networking/host-services.ts'
import { keyOf, type StateRegistry } from '../state/registry.ts'
import type { Workload } from '../replicas/held-shards.ts'
import type { Route } from '../ports/router.ts'
import { getShard } from '../replicas/shards.ts'

/** The holder of this shard runs what an installation needs once. */
const FIRST_SHARD = 0
const SHARD_INDEX = 'shard'
const STOPPED_PHASES: ReadonlySet<Phase | undefined> = new Set(['Paused', 'Waiting', 'Failed', 'Terminating'] as const)

export interface ShardWorkloadOptions {
  readonly virtualClusters: Informer<VirtualCluster>
  readonly queue: ReconcileQueue
  readonly tracker: ClusterTracker
  readonly states: StateRegistry
  readonly services: ControlPlaneServices
  readonly transfers: Transfers
  /** Finishes what earlier holders of the selected clusters left behind. */
  resume(selects: (cluster: string) => boolean): void
  reopenPort(object: VirtualCluster): Promise<void>
  startSingletons(): void
  stopSingletons(): Promise<void>
}

export class ShardWorkload implements Workload {
  readonly #options: ShardWorkloadOptions

  constructor(options: ShardWorkloadOptions) {
    this.#options = options
    options.virtualClusters.addIndex(SHARD_INDEX, (object) => [String(getShard(keyOf(object)))])
  }

  listClusters(shard: number): string[] {
    return this.#options.virtualClusters.byIndex(SHARD_INDEX, String(shard)).map(keyOf)
  }

  async load(shards: readonly number[]): Promise<void> {
    const { states, virtualClusters, reopenPort } = this.#options
    await states.loadStoredIds()
    await Promise.all(shards.flatMap((shard) => virtualClusters.byIndex(SHARD_INDEX, String(shard))).map(reopenPort))
  }

  start(shards: readonly number[]): void {
    const { services, queue } = this.#options
    enqueueExisting(queue, services, shards.flatMap((shard) => this.listClusters(shard)).map(parseOwner))
    this.#options.resume((cluster) => shards.includes(getShard(cluster)))
    if (shards.includes(FIRST_SHARD)) this.#options.startSingletons()
  }

  enqueue(cluster: string): void {
    this.#options.queue.add(parseOwner(cluster))
  }

  settled(cluster: string): Promise<void> {
    return this.#options.queue.settled(parseOwner(cluster))
  }

  isPinned(shard: number): boolean {
    return this.#options.transfers.listBusyClusters().some((cluster) => getShard(cluster) === shard)
  }

  async stop(shard: number): Promise<void> {
    const { tracker, transfers } = this.#options
    const clusters = tracker.listNames().filter((cluster) => getShard(cluster) === shard)
    for (const cluster of clusters) transfers.cancel(cluster)
    await Promise.all([
      ...clusters.map((cluster) => tracker.handOver(cluster)),
      shard === FIRST_SHARD ? this.#options.stopSingletons() : undefined,
    ])
  }

  route(cluster: string): Route {
    const { tracker, virtualClusters, queue } = this.#options
    const plane = tracker.findPlane(cluster) ?? tracker.findSleepingEndpoint(cluster)
    if (plane !== undefined) return { to: 'local', plane }
    const { namespace, name } = parseOwner(cluster)
    queue.demand({ namespace, name })
    return { to: STOPPED_PHASES.has(virtualClusters.get(namespace, name)?.status?.phase) ? 'nowhere' : 'wait' }
  }
}

function parseOwner(cluster: string): Owner {
  const [namespace, name] = cluster.split('/') as [string, string]
  return { namespace, name }
}
