/** Starts and stops the virtual clusters of a manager's shards. */
import { forEachInBatches, waitForPoll } from '../../client/batches.ts'
import type { Clock } from '../../client/clock.ts'
import type { Informer } from '../../client/contract.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { Transfers } from '../backup/transfers.ts'
import { toOwner, type ReconcileQueue } from './queue.ts'
import { enqueueExisting } from './startup.ts'
import type { ControlPlaneServices } from '../networking/host-services.ts'
import { keyOf, type StateRegistry } from '../state/registry.ts'
import type { HeldShards, Unit, Workload } from '../replicas/held-shards.ts'
import type { Route } from '../ports/router.ts'
import { getShard } from '../replicas/shards.ts'
import type { Runtimes } from '../runtime/runtimes.ts'

/** The holder of this shard runs what an installation needs once. */
const FIRST_SHARD = 0
const SHARD_INDEX = 'shard'
const TRANSFER_POLL_MS = 100

export interface ShardWorkloadOptions {
  readonly virtualClusters: Informer<VirtualCluster>
  readonly shards: Pick<HeldShards, 'getUnit' | 'isServingPartOf'>
  readonly clock: Pick<Clock, 'after'>
  readonly queue: ReconcileQueue
  readonly runtimes: Runtimes
  readonly states: StateRegistry
  readonly services: ControlPlaneServices
  readonly transfers: Transfers
  readonly syncer: Pick<Syncer, 'holdShards' | 'shards'>
  /** Finishes what earlier holders of the selected clusters left behind. */
  resume(selects: (cluster: string) => boolean): Promise<void>
  reopenPort(object: VirtualCluster): Promise<void>
  /** Called for each cluster that this process has taken, or gives up. */
  onHolderChange(object: VirtualCluster): void
  startSingletons(): void
  stopSingletons(): Promise<void>
}

export class ShardWorkload implements Workload {
  readonly #options: ShardWorkloadOptions

  constructor(options: ShardWorkloadOptions) {
    this.#options = options
    options.virtualClusters.addIndex(SHARD_INDEX, (object) => [String(getShard(keyOf(object)))])
  }

  listClusters(unit: Unit): string[] {
    return this.#listObjects(unit).map(keyOf)
  }

  async load(units: readonly Unit[]): Promise<void> {
    const { states, syncer, transfers, reopenPort } = this.#options
    transfers.reloadUploads()
    await Promise.all([states.loadStoredIds(), syncer.holdShards(units.map(toShard))])
    await forEachInBatches(
      units.flatMap((unit) => this.#listObjects(unit)),
      reopenPort,
    )
  }

  async start(units: readonly Unit[]): Promise<void> {
    const { shards, services, queue, onHolderChange } = this.#options
    if (units.includes(FIRST_SHARD)) {
      this.#options.startSingletons()
      // That has read all virtual clusters.
      await waitForPoll()
    }
    // The iterator reads each shard in the tick that queues its clusters.
    const owners = units.values().flatMap((unit) => {
      const objects = this.#listObjects(unit)
      for (const object of objects) onHolderChange(object)
      return objects.map(toOwner)
    })
    const queued = enqueueExisting(queue, services, owners)
    await Promise.all([queued, this.#options.resume((cluster) => units.includes(shards.getUnit(cluster)))])
  }

  enqueue(cluster: string): void {
    this.#options.queue.add(parseOwner(cluster))
  }

  settled(cluster: string): Promise<void> {
    return this.#options.queue.settled(parseOwner(cluster))
  }

  isPinned(unit: Unit): boolean {
    const { transfers, virtualClusters } = this.#options
    if (typeof unit === 'number') return transfers.listBusyClusters().some((cluster) => getShard(cluster) === unit)
    const { namespace, name } = parseOwner(unit)
    // A slow download must not keep a blamed cluster beside other tenants.
    if (virtualClusters.get(namespace, name)?.status?.quarantine !== undefined) return false
    // The next worker finds an upload that is not restored yet, and may be the only one that restores it.
    return transfers.isTransferring(unit)
  }

  async stop(unit: Unit): Promise<void> {
    const { shards, runtimes, transfers, syncer, clock, onHolderChange } = this.#options
    const leaving = runtimes.list().filter(({ key }) => shards.getUnit(key) === unit)
    for (const { key } of leaving) transfers.cancel(key)
    for (const object of this.#listObjects(unit)) onHolderChange(object)
    await Promise.all([
      ...leaving.map((runtime) => runtimes.handOver(runtime)),
      unit === FIRST_SHARD ? this.#options.stopSingletons() : undefined,
    ])
    if (typeof unit === 'string') {
      // A client that has connected since the check of the pin could stall the release, until the supervisor kills this worker.
      transfers.disconnect(unit)
      // The next worker binds the same port for DNS, and reads the directory of uploads when it takes the cluster.
      await Promise.all(leaving.map((runtime) => runtimes.close(runtime)))
      while (transfers.hasClient(unit)) await new Promise<void>((resolve) => clock.after(TRANSFER_POLL_MS, resolve))
    }
    if (!shards.isServingPartOf(toShard(unit))) syncer.shards?.release(toShard(unit))
  }

  route(cluster: string): Route {
    const { runtimes, virtualClusters, queue } = this.#options
    const runtime = runtimes.findByKey(cluster)
    if (runtime !== undefined) return runtime.route()
    const { namespace, name } = parseOwner(cluster)
    queue.demand({ namespace, name })
    return { to: virtualClusters.get(namespace, name) === undefined ? 'nowhere' : 'wait' }
  }

  #listObjects(unit: Unit): VirtualCluster[] {
    const { virtualClusters, shards } = this.#options
    return virtualClusters
      .byIndex(SHARD_INDEX, String(toShard(unit)))
      .filter((object) => shards.getUnit(keyOf(object)) === unit)
  }
}

const toShard = (unit: Unit): number => (typeof unit === 'number' ? unit : getShard(unit))

function parseOwner(cluster: string): Owner {
  const [namespace, name] = cluster.split('/') as [string, string]
  return { namespace, name }
}
