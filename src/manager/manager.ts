/** The manager runs a virtual cluster for each VirtualCluster on the host. */
import type { ManagerOptions } from './options.ts'
import type { Owner } from '../syncer/host/control-plane-services.ts'
import type { Syncer } from '../syncer/syncer.ts'
import type { ControlPlane } from './engines/engine.ts'
import type { Trials } from './quarantine/trials.ts'
import type { StateRegistry } from './state/registry.ts'
import type { Coordinator } from './replicas/coordinator.ts'
import type { BackupScheduler } from './backup/scheduled/scheduler.ts'
import type { VirtualClusterClass } from './api/class.ts'
import type { CopyAdmission } from './backup/copy-admission.ts'
import { RESTART_DELAY_MS } from './runtime/cluster-runtime.ts'
import { ManagerParts } from './parts.ts'
import { startManager } from './start.ts'

/** How long a stopping manager tries to remove its addresses from the EndpointSlices. */
const WITHDRAW_TIMEOUT_MS = 10_000

export class Manager {
  readonly #parts: ManagerParts
  readonly syncer: Syncer
  readonly trials: Trials
  readonly copies: CopyAdmission

  constructor(options: ManagerOptions) {
    const parts = (this.#parts = new ManagerParts(options))
    this.syncer = parts.syncer
    this.trials = parts.trials
    this.copies = parts.copies
  }

  /** Undefined before the start. */
  get backups(): BackupScheduler | undefined {
    return this.#parts.backups
  }

  /** Undefined before the start. */
  get states(): StateRegistry | undefined {
    return this.#parts.states
  }

  listClasses(): readonly VirtualClusterClass[] {
    return this.#parts.classes.informer?.list() ?? []
  }

  /** For the process that owns the store. */
  get coordinator(): Pick<Coordinator, 'evict' | 'abandonStart'> {
    return this.#parts.coordinator
  }

  /**
   * Installs the VirtualCluster CRD, acquires leadership, fills the caches and starts the workers.
   * @throws LeaseHeldError if a manager with a different data directory holds the Lease
   */
  start(): Promise<void> {
    return startManager(this.#parts)
  }

  /** Resolves when a VirtualCluster's reconciliation is neither due nor in progress. Delayed retries do not count. */
  settled(namespace: string, name: string): Promise<void> {
    return this.#parts.queue.settled({ namespace, name })
  }

  /** Stops the workers and the control planes, or hands them to other replicas. States and host objects are kept. */
  async stop(): Promise<void> {
    const parts = this.#parts
    await parts.coordinator.leave(parts.services.reachable)
    await parts.options.watchdog?.stop()
    for (const stop of parts.unsubscribe) stop()
    parts.classes.close()
    parts.options.budget.close()
    parts.queue.close()
    parts.stopping.abort(new Error('the manager is stopping'))
    parts.coordinator.shards.abort(parts.stopping.signal.reason as Error)
    await Promise.all([parts.coordinator.ports.router.closePorts(), parts.transfers.close(), parts.backups?.stop()])
    await parts.stopSingletons()
    await parts.queue.drained()
    await parts.syncer.stop()
    // Another pod may get this pod's addresses. A process outside a pod keeps those of its machine.
    if (parts.options.pod !== undefined && parts.leadership.isLeader)
      await parts.services.withdrawEndpoints(AbortSignal.timeout(WITHDRAW_TIMEOUT_MS))
    if (parts.leadership.isLeader) await parts.activator.withdraw(AbortSignal.timeout(WITHDRAW_TIMEOUT_MS))
    await Promise.all([
      ...Object.values(parts.options.engines).map((engine) => engine.close()),
      parts.runtimes.closeAll(),
    ])
    parts.activator[Symbol.dispose]()
    await parts.dns.closeAll()
    parts.replication?.stop()
    await parts.coordinator.close()
  }

  /** The running control plane of a virtual cluster, by the uid of its object. */
  controlPlane(uid: string): ControlPlane | undefined {
    // A state is named after its first VirtualCluster.
    return (this.#parts.runtimes.findByUid(uid) ?? this.#parts.runtimes.findById(uid))?.plane
  }

  /** Counts the virtual clusters that `spec.engine: auto` keeps packed because no dedicated control plane runs for them. */
  countPendingEngineMoves(): number {
    return this.#parts.runtimes.list().filter((runtime) => runtime.awaitsDedicated).length
  }

  /** Counts the virtual clusters that wait for a worker to reconcile them. */
  countQueued(): number {
    return this.#parts.queue.countDue()
  }

  /** Reconciles a virtual cluster again. */
  enqueue(owner: Owner): void {
    this.#parts.enqueue(owner)
  }

  /** For the library: reconciles a cluster as if its control plane had exited, but keeps the clients of that valid. */
  revisit(stateId: string): void {
    const runtime = this.#parts.runtimes.findById(stateId)
    if (runtime?.state === 'Serving' && runtime.running !== undefined) {
      runtime.running.isOpen = false
      runtime.enter('Starting')
    }
    runtime?.enqueue(RESTART_DELAY_MS)
  }
}
