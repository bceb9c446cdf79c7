/** The manager runs a virtual cluster for each VirtualCluster on the host. */
import type { ManagerOptions } from './worker/options.ts'
import type { Owner } from '../syncer/host/control-plane-services.ts'
import type { Syncer } from '../syncer/syncer.ts'
import type { ControlPlane } from './engines/engine.ts'
import type { Trials } from './quarantine/trials.ts'
import type { MemoryBudget } from './memory/budget.ts'
import type { StateRegistry } from './state/registry.ts'
import type { Coordinator } from './replicas/coordinator.ts'
import type { BackupScheduler } from './backup/scheduled/scheduler.ts'
import type { VirtualClusterClass } from './api/class.ts'
import type { CopyAdmission } from './backup/copy-admission.ts'
import { RESTART_DELAY_MS } from './runtime/cluster-runtime.ts'
import { ManagerParts } from './worker/parts.ts'
import { startManager } from './worker/start.ts'

export class Manager {
  readonly #parts: ManagerParts
  readonly syncer: Syncer
  readonly trials: Trials
  readonly copies: CopyAdmission
  readonly budget: MemoryBudget

  constructor(options: ManagerOptions) {
    const parts = (this.#parts = new ManagerParts(options))
    this.syncer = parts.syncer
    this.trials = parts.trials
    this.copies = parts.copies
    this.budget = options.budget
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
   * Installs the VirtualCluster CRD, acquires leadership, fills the caches and starts reconciling.
   * @throws LeaseHeldError if a manager with a different data directory holds the Lease
   */
  start(): Promise<void> {
    return startManager(this.#parts)
  }

  /** Resolves when a VirtualCluster's reconciliation is neither due nor in progress. Delayed retries do not count. */
  settled(namespace: string, name: string): Promise<void> {
    return this.#parts.queue.settled({ namespace, name })
  }

  /**
   * Stops the control planes, or hands them to other replicas. States and host objects are kept.
   * @param withdraws see ManagerParts
   */
  stop(withdraws = true): Promise<void> {
    this.#parts.withdraws = withdraws
    return this.#parts.shutdown.run()
  }

  /** For a worker that exits at once, through no fault of its virtual clusters. */
  discardEvidence(): void {
    this.#parts.options.watchdog?.discardEvidence()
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
