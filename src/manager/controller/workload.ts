/** Starts and stops the virtual clusters of a manager's shards. */
import { forEachInBatches, waitForPoll } from '../../client/batches.ts'
import type { Informer } from '../../client/contract.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { Transfers } from '../backup/transfers.ts'
import type { ReconcileQueue } from './queue.ts'
import { enqueueExisting } from './startup.ts'
import type { ControlPlaneServices } from '../networking/host-services.ts'
import { keyOf, type StateRegistry } from '../state/registry.ts'
import type { Workload } from '../replicas/held-shards.ts'
import type { Route } from '../ports/router.ts'
import { getShard } from '../replicas/shards.ts'
import type { Runtimes } from '../runtime/runtimes.ts'

/** The holder of this shard runs what an installation needs once. */
const FIRST_SHARD = 0
const SHARD_INDEX = 'shard'

export interface ShardWorkloadOptions {
  readonly virtualClusters: Informer<VirtualCluster>
  readonly queue: ReconcileQueue
  readonly runtimes: Runtimes
  readonly states: StateRegistry
  readonly services: ControlPlaneServices
  readonly transfers: Transfers
  readonly syncer: Pick<Syncer, 'holdShards' | 'shards'>
  /** Finishes what earlier holders of the selected clusters left behind. */
  resume(selects: (cluster: string) => boolean): Promise<void>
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
    const { states, syncer, virtualClusters, reopenPort } = this.#options
    await Promise.all([states.loadStoredIds(), syncer.holdShards(shards)])
    await forEachInBatches(
      shards.flatMap((shard) => virtualClusters.byIndex(SHARD_INDEX, String(shard))),
      reopenPort,
    )
  }

  async start(shards: readonly number[]): Promise<void> {
    const { services, queue } = this.#options
    if (shards.includes(FIRST_SHARD)) {
      this.#options.startSingletons()
      // That has read all virtual clusters.
      await waitForPoll()
    }
    // The iterator reads each shard in the tick that queues its clusters.
    const owners = shards.values().flatMap((shard) => this.listClusters(shard).map(parseOwner))
    const queued = enqueueExisting(queue, services, owners)
    await Promise.all([queued, this.#options.resume((cluster) => shards.includes(getShard(cluster)))])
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
    const { runtimes, transfers, syncer } = this.#options
    const leaving = runtimes.list().filter(({ key }) => getShard(key) === shard)
    for (const { key } of leaving) transfers.cancel(key)
    await Promise.all([
      ...leaving.map((runtime) => runtimes.handOver(runtime)),
      shard === FIRST_SHARD ? this.#options.stopSingletons() : undefined,
    ])
    syncer.shards?.release(shard)
  }

  route(cluster: string): Route {
    const { runtimes, virtualClusters, queue } = this.#options
    const runtime = runtimes.findByKey(cluster)
    if (runtime !== undefined) return runtime.route()
    const { namespace, name } = parseOwner(cluster)
    queue.demand({ namespace, name })
    return { to: virtualClusters.get(namespace, name) === undefined ? 'nowhere' : 'wait' }
  }
}

function parseOwner(cluster: string): Owner {
  const [namespace, name] = cluster.split('/') as [string, string]
  return { namespace, name }
}
