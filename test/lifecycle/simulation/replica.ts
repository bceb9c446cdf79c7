/** Connects the real controller to the fakes of one process, as manager.ts connects it to the real parts. */
import { waitForPoll } from '../../../src/client/batches.ts'
import { createFairQueue } from '../../../src/client/fair-queue.ts'
import { MANAGER_ANNOTATION, type VirtualCluster } from '../../../src/manager/api/virtual-cluster.ts'
import type { ControllerContext } from '../../../src/manager/controller/context.ts'
import { ExpiryController } from '../../../src/manager/controller/expiry/expiry-controller.ts'
import { UptimeCounter } from '../../../src/manager/controller/expiry/uptime.ts'
import { startLoadSampling } from '../../../src/manager/controller/load-sampling.ts'
import { needsReconcile, ReconcileQueue, toOwner } from '../../../src/manager/controller/queue.ts'
import { Reconciler } from '../../../src/manager/controller/reconciler.ts'
import { reopenPort, resumeDeletions } from '../../../src/manager/controller/startup.ts'
import { ShardWorkload } from '../../../src/manager/controller/workload.ts'
import type { WorkerCoordinator } from '../../../src/manager/link/worker-coordinator.ts'
import { Unloader } from '../../../src/manager/memory/unloader.ts'
import { ApiPorts } from '../../../src/manager/ports/api-ports.ts'
import type { StandbySettings } from '../../../src/manager/ports/standby.ts'
import { Trials } from '../../../src/manager/quarantine/trials.ts'
import { HeldShards } from '../../../src/manager/replicas/held-shards.ts'
import { Runtimes } from '../../../src/manager/runtime/runtimes.ts'
import { StatusWriter } from '../../../src/manager/runtime/status-writer.ts'
import { StateRegistry } from '../../../src/manager/state/registry.ts'
import { ValidSpecs } from '../../../src/manager/state/valid-specs.ts'
import type { Owner } from '../../../src/syncer/host/control-plane-services.ts'
import { NAMES } from '../system.ts'
import { createActivator, type FakeActivator } from './activator.ts'
import { createEngines, FakeStandby } from './engines.ts'
import { createClasses, createClient, createInformer, createReferencedObjects, createServices } from './host-clients.ts'
import { NAMESPACE } from './host.ts'
import type { Process } from './process.ts'
import { createRegistry, createStorage, createStore, createTransfers } from './storage.ts'
import { createSyncer } from './syncer.ts'

export const LEASE_MS = 15_000
const IDENTITY = 'tenantry-system'
/** Any other error of a reconciliation is a fault of the manager, or a member that a fake lacks. */
const EXPECTED_ERROR = /injected|has been modified|not found|exited during its start|cannot be read from the host/

/** `name` is the value of `status.replica`, which a single manager leaves out. */
export interface Identity {
  readonly address: string
  readonly name: string | undefined
}

/** What the fleet gives shards to: one process, or a supervisor. */
export interface Manager {
  readonly process: Process
  readonly shards: HeldShards
  take(shard: number): void
  listReplicas(): readonly Replica[]
  /** Returns the process that serves a cluster of a held shard, unless the cluster is between two workers. */
  findReplica(cluster: string): Replica | undefined
  findWorker?(cluster: string): { readonly process: Process; kill(): void } | undefined
}

/** A process that runs virtual clusters: a replica, or a worker. */
export interface Replica {
  readonly process: Process
  readonly context: ControllerContext
  readonly activator: FakeActivator
  readonly shards: HeldShards
  readonly acceptedTransfers: ReadonlySet<string>
  refreshRegistry(): void
}

/** A fake has only the members that the controller uses. */
export const fake = (members: object): never => members as never
export const ignore = (): undefined => undefined

export function createLog({ world }: Process) {
  const warn = (message: string, { error }: { error?: unknown } = {}): void =>
    world.require(typeof error !== 'string' || EXPECTED_ERROR.test(error), `${message}: ${String(error)}`)
  return { debug: ignore, info: ignore, warn, error: warn }
}

export async function startSingleProcess(process: Process, identity: Identity): Promise<Manager> {
  const replica = await startReplica(process, identity)
  const { shards } = replica
  const take = (shard: number): void => {
    replica.refreshRegistry()
    shards.add([shard])
  }
  return { process, shards, take, listReplicas: () => [replica], findReplica: () => replica }
}

export async function startReplica(
  process: Process,
  { address, name }: Identity,
  supervised?: Pick<WorkerCoordinator, 'shards' | 'worker'>,
): Promise<Replica> {
  const { world, clock, resources } = process
  const track = (resource: string, isHeld: boolean): void => void resources[isHeld ? 'add' : 'delete'](resource)
  const log = createLog(process)
  const worker = supervised?.worker
  const registry = createRegistry(process)
  const informer = createInformer(
    process,
    NAMES.flatMap((one) => world.host.findCluster(one) ?? []),
    world.host.watchers,
  )
  const storage = createStorage(process)
  const runtimes = new Runtimes()
  const shards = supervised?.shards ?? new HeldShards({ clock, log, signal: new AbortController().signal })
  const runIfHeld = shards.run.bind(shards)
  // Simulated time passes within one real tick, and would use up the queue's time budget.
  const queue = new ReconcileQueue({ queue: createFairQueue({ clock }), clock: { steady: () => 0 }, log, runIfHeld })
  const ports = new ApiPorts(fake({ registry, log, isShared: name !== undefined, announce: ignore }))
  ports.router.listen = async () => true
  const ownership = {
    identity: IDENTITY,
    hasReturned: () => false,
    getOwner: ({ metadata }: VirtualCluster) => metadata.annotations?.[MANAGER_ANNOTATION],
  }
  const common = {
    clock,
    log,
    ownership,
    now: () => clock.now(),
    host: createClient(process),
    classes: createClasses(process),
    virtualClusters: fake(informer),
  }
  const states = await StateRegistry.open({
    ...common,
    entries: registry,
    listStoredIds: storage.listStoredIds,
    onHost: new Map([...world.hostPods].map(({ id, cluster }) => [id, new Set([`${NAMESPACE}/${cluster}`])])),
    hostId: 'host',
    hasService: (owner) => world.services.has(owner.name),
    arrived: (id) => world.uploads.has(id),
  })
  const acceptedTransfers = new Set<string>()
  const watchdog = fake({ beginStep: ignore, watch: (id: string, what?: object) => track(`trial ${id}`, !!what) })
  const services = createServices(process, ports.claims)
  const activator = createActivator(process, address, { ports, services, runtimes })
  const context: ControllerContext = fake({
    ...common,
    runtimes,
    states,
    storage,
    address: '127.0.0.1',
    storePlace: 'database',
    volatile: false,
    specs: new ValidSpecs(registry),
    statusWriter: new StatusWriter(fake(common)),
    trials: new Trials({ ...clock, watchdog, delayMs: LEASE_MS, isWorker: worker !== undefined }),
    unloader: new Unloader({ clock, budget: fake({ totalBytes: 0, budgetBytes: 1, onSharesChange: ignore }) }),
    coordinator: { name, worker, ports, peerAddresses: [], leadership: { namespace: IDENTITY } },
    engines: createEngines(process, (owner) => queue.add(owner)),
    syncer: createSyncer(process),
    store: createStore(process),
    transfers: createTransfers(process, states, acceptedTransfers),
    services,
    activator,
    referenced: createReferencedObjects(process),
    kubeconfigs: { isWatching: false },
    copies: {
      release: ignore,
      reserveStart: () => void world.loop.fileReads--,
      admitSource: ignore,
      admitFork: async () => undefined,
    },
    dns: {
      configure: ({ stateId }: { stateId: string }) => track(`dns ${stateId}`, true),
      close: (id: string) => track(`dns ${id}`, false),
      has: () => true,
      ensure: () => process.call('local', ignore),
      publish: ignore,
    },
    createStandby: (_: string, settings: StandbySettings, wake: () => void) => new FakeStandby(process, settings, wake),
    enqueue: (owner: Owner, ms?: number) => (ms === undefined ? queue.add(owner) : queue.addAfter(owner, ms)),
    event: ignore,
    countEngineMove: ignore,
    countExit: ignore,
  })
  const reconciler = new Reconciler(context)
  const parts = { ...common, ...context, queue, reconciler }

  informer.onEvent((event) => {
    context.statusWriter.observe(event.object)
    const stateId = runtimes.findByUid(event.object.metadata.uid!)?.id
    if (needsReconcile(event, { stateId, identity: IDENTITY, replica: name })) queue.add(toOwner(event.object))
  })
  world.changes.on('class', () =>
    clock.after(0, () => informer.list().forEach((one) => one.spec.className && queue.add(toOwner(one)))),
  )
  queue.start(3, { ...parts, leaseDurationMs: LEASE_MS })
  startLoadSampling(context)
  const uptime = new UptimeCounter(registry, clock)
  let expiry: ExpiryController | undefined
  shards.workload = new ShardWorkload({
    ...parts,
    shards,
    onHolderChange: ignore,
    syncer: context.syncer,
    reopenPort: (object) => reopenPort(object, context.services, context.coordinator),
    resume: (selects) =>
      void resumeDeletions(parts, reconciler, context.services, (cluster, work) =>
        selects(cluster) ? runIfHeld(cluster, work) : undefined,
      ),
    startSingletons() {
      ;(expiry = new ExpiryController({ ...parts, identity: IDENTITY, uptime })).start()
      if (worker === undefined) return
      // The workload waits for the real event loop next, and the other shards of a worker start afterwards.
      world.loop.fileReads++
      void waitForPoll().then(() => world.loop.fileReads--)
    },
    stopSingletons: async () => expiry?.stop(),
  })
  return { process, context, activator, shards, acceptedTransfers, refreshRegistry: registry.refresh }
}
