/** A manager with the real pool, slots and assignment calls of workers. Only the processes and their links are fakes. */
import { WorkerCoordinator } from '../../../src/manager/link/worker-coordinator.ts'
import { HeldShards } from '../../../src/manager/replicas/held-shards.ts'
import { getShard } from '../../../src/manager/replicas/shards.ts'
import { keyOf } from '../../../src/manager/state/registry.ts'
import { keepPlacement, type PlacementFacts } from '../../../src/manager/supervisor/placement.ts'
import { WorkerPool } from '../../../src/manager/supervisor/pool.ts'
import { WorkerSlot, type StartReports } from '../../../src/manager/supervisor/worker-slot.ts'
import { cover } from '../commands.ts'
import { NAMES, type Name } from '../system.ts'
import { createInformer } from './host-clients.ts'
import { NAMESPACE } from './host.ts'
import { Process } from './process.ts'
import {
  createLog,
  fake,
  ignore,
  LEASE_MS,
  startReplica,
  type Identity,
  type Manager,
  type Replica,
} from './replica.ts'

const SHARED_WORKERS = 2

export class FakeWorker {
  readonly process: Process
  readonly exited: Promise<object>
  /** Undefined until the worker is ready. */
  replica: Replica | undefined
  readonly #supervisor: Process
  readonly #coordinator: WorkerCoordinator
  readonly #exit = Promise.withResolvers<object>()
  readonly #inbox: (() => unknown)[] = []

  constructor(supervisor: Process, identity: Identity, { name, kind }: WorkerSlot, reports: StartReports) {
    const process = (this.process = new Process(supervisor.world, supervisor))
    const start = { name, kind, leaseDurationMs: LEASE_MS, entries: [], surroundings: {} }
    this.#supervisor = supervisor
    this.exited = this.#exit.promise
    this.#coordinator = new WorkerCoordinator(fake({ start, clock: process.clock, log: createLog(process) }))
    void startReplica(process, identity, this.#coordinator).then(async (replica) => {
      this.replica = replica
      await supervisor.call('local', () => reports.reportReady(undefined))
    })
    cover(`${kind} worker`)
  }

  readonly link = {
    call: (method: string, parameter: unknown) =>
      new Promise((resolve, reject) => {
        void this.exited.then(() => reject(new Error('the worker has exited')))
        this.#deliver(async () => {
          const result = await this.#coordinator.calls[method](parameter)
          await this.#supervisor.call('local', () => resolve(result))
        })
      }),
    notify: (method: string, parameter: unknown) =>
      this.#deliver(() => (method === 'stop' ? this.#stop() : this.#coordinator.calls[method](parameter))),
    destroy: (reason: string) => {
      this.process.world.require(this.process.isDead, `a call to a worker has failed: ${reason}`)
      this.kill()
    },
  }

  async flush(): Promise<void> {}

  kill(): void {
    this.process.isDead = true
    void this.#supervisor.call('local', () => this.#exit.resolve({ description: 'was killed', isSignalled: true }))
  }

  /** The link keeps the order of its messages, so the changes of the registry precede each call. */
  #deliver(handle: () => unknown): void {
    this.#inbox.push(handle)
    void this.process.call('local', () => {
      this.replica!.refreshRegistry()
      this.#inbox.shift()!()
    })
  }

  #stop(): void {
    const { world, resources } = this.process
    world.require(resources.size === 0, `a worker without clusters has kept ${[...resources].join()}`)
    this.kill()
  }
}

export async function startSupervisor(process: Process, identity: Identity): Promise<Manager> {
  const { world, clock } = process
  const { signal } = new AbortController()
  const objects = NAMES.flatMap((one) => world.host.findCluster(one) ?? [])
  const clusters = createInformer(process, objects, world.host.watchers)
  const describe = (cluster: string): PlacementFacts | undefined => {
    const name = cluster.split('/')[1] as Name
    const object = clusters.get(NAMESPACE, name)
    if (object === undefined) return undefined
    const facts = keepPlacement(object)
    const wanted = world.placements.get(name) ?? 'shared'
    // Only the supervisor sees this suspicion, as it does those that it has not written yet.
    const suspicion = { time: '', delayed: wanted === 'dedicated' }
    return wanted === 'shared' ? facts : { ...facts, quarantine: { ...facts.quarantine, suspicion } }
  }
  const pool = new WorkerPool({
    sharedCount: SHARED_WORKERS,
    clock,
    signal,
    describe,
    listClusters: (shard) =>
      clusters
        .list()
        .map(keyOf)
        .filter((one) => getShard(one) === shard),
    hasRoom: () => true,
    countPeerAddresses: () => 0,
    onChange: ignore,
    onRetired: ignore,
    createWorker: (worker) =>
      new WorkerSlot(worker, {
        clock,
        launch: (slot, reports) => fake(new FakeWorker(process, identity, slot, reports)),
        onChange: ignore,
        onExit: ignore,
        onStartFailure: (_, message) => world.require(false, message),
      }),
  })
  clusters.onEvent(({ object }) => pool.place(keyOf(object)))
  world.changes.on('placement', (name) => void process.call('local', () => pool.place(`${NAMESPACE}/${name}`)))
  const shards = new HeldShards({ clock, log: createLog(process), signal })
  shards.workload = pool
  await Promise.all(pool.list().map((slot) => slot.waitUntilServing()))
  const listWorkers = () => pool.list().flatMap((slot) => (slot.process as FakeWorker | undefined) ?? [])
  return {
    process,
    shards,
    take: (shard) => shards.add([shard]),
    listReplicas: () => listWorkers().flatMap(({ replica }) => (replica?.process.isDead === false ? [replica] : [])),
    findWorker: (cluster) => pool.find(cluster)?.process as FakeWorker | undefined,
    findReplica(cluster) {
      const replica = (pool.find(cluster)?.live as FakeWorker | undefined)?.replica
      const isServing = replica?.process.isDead === false && replica.shards.isServing(replica.shards.getUnit(cluster))
      return isServing ? replica : undefined
    },
  }
}
