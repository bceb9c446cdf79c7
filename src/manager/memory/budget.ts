/**
 * The manager's memory budget: one account for each virtual cluster whose data is in memory, in either engine.
 *
 * An engine opens an account before it loads data and reports every change of its size. The account answers how much the
 * cluster may hold. The totals of a worker include those of the other workers. The budget owns a timer only for a moment after sizes have changed.
 */
import { formatBytes, type StoreLimits } from '../../apiserver/registry/store-limit.ts'
import type { Clock } from '../../client/clock.ts'
import type { BackupMetadata } from '../../cluster/backup/create.ts'
import { JobReservations } from '../../cluster/jobs/reservations.ts'
import { NO_USAGE, type Usage } from '../../store/usage.ts'
import { RecoveryRequiredError } from '../state/recovery.ts'
import type { EngineName } from '../api/auto-engine.ts'
import {
  addTotals,
  BUDGET_SHARE,
  computeJobBytes,
  computeLoadableBytes,
  computeSmallBytes,
  computeThresholdBytes,
  computeWorkersUsableBytes,
  computeWorkerThresholdBytes,
  computeWorkingBytes,
  computeWritableBytes,
  hasRoomForProcess,
  hasRoomForWorker,
  NO_TOTALS,
  RELAY_BYTES,
  type OtherWorkers,
  type Totals,
  type WorkerTotals,
} from './shares.ts'
import { Charges } from './charges.ts'
import { describeStore, type StoreStatus } from './status.ts'
import { parseBytes } from '../api/store-limit.ts'

export interface BudgetOptions {
  /** The memory of the manager and its child processes together. */
  readonly memoryLimitBytes: number
  /** For virtual clusters without `spec.storeLimit`. */
  readonly storeLimitBytes: number
  readonly clock: Pick<Clock, 'after'>
  /** Whether the manager's measured memory is short, whatever the accounts say. */
  isShort(): boolean
  /** In the pod of a dedicated control plane: the cluster's share of its manager's budget. @default this is a manager */
  readonly getCeilingBytes?: (() => number) | undefined
  /** Called when the status of a virtual cluster is out of date, or when one that waits fits into memory. */
  onChange(cluster: Applicant): void
}

/** A virtual cluster that needs memory. */
export interface Applicant {
  /** The id of its state. */
  readonly stateId: string
  readonly namespace: string
  readonly name: string
  readonly storeLimit?: string | undefined
}

/** How a cluster uses this manager's memory. `upstream`: a dedicated control plane with kube-apiserver. */
export type Footprint = EngineName | 'upstream'

/**
 * The data of a dedicated control plane is in its own process, and again in the caches of the manager's syncer. kube-apiserver
 * and kube-controller-manager each cache it too.
 */
const COPIES: Readonly<Record<Footprint, number>> = { packed: 1, dedicated: 2, upstream: 4 }
export const computeCostBytes = (engine: Footprint, usage: Usage): number => usage.memoryBytes * COPIES[engine]
/** How long a status may lag behind. Changes within this time cost one write to the host. */
const REVIEW_DELAY_MS = 2000
/** An account that has changed by this much since the last review causes the next, or by a 64th of a smaller limit. */
const REVIEW_BYTES = 256 << 10

export class MemoryBudget implements Totals {
  readonly #options: BudgetOptions
  readonly #accounts = new Map<string, Account>()
  readonly #waiting = new Map<
    string,
    { readonly cluster: Applicant; readonly engine: Footprint; readonly usage: Usage }
  >()
  readonly #listeners = new Set<() => void>()
  #cancelReview: (() => void) | undefined
  #closed = false
  readonly charges: Charges = new Charges(this)
  readonly jobs: JobReservations = new JobReservations(() =>
    this.isShort ? 0 : computeJobBytes(this.usableBytes, this.totalBytes),
  )
  totalBytes = 0
  dedicatedBytes = 0
  processes = 0
  /** The dedicated control planes with kube-apiserver. */
  upstreams = 0
  relays = 0
  #others: OtherWorkers = { ...NO_TOTALS, workers: 0 }

  constructor(options: BudgetOptions) {
    this.#options = options
  }

  get memoryLimitBytes(): number {
    return this.#options.memoryLimitBytes
  }

  get usableBytes(): number {
    const { processes, upstreams, relays, memoryLimitBytes } = this
    return computeWorkersUsableBytes(memoryLimitBytes, { processes, upstreams, relays, workers: this.#others.workers })
  }

  get budgetBytes(): number {
    return Math.max(0, Math.floor(this.usableBytes * BUDGET_SHARE))
  }

  /** See `computeThresholdBytes`. */
  get thresholdBytes(): number {
    const { workers, totalBytes } = this.#others
    return workers === 0
      ? computeThresholdBytes(this)
      : computeWorkerThresholdBytes(this, this.totalBytes - totalBytes, workers)
  }

  /** What this worker holds. */
  get ownTotals(): WorkerTotals {
    return addTotals(this, this.#others, -1)
  }

  setOthers(others: OtherWorkers): void {
    Object.assign(this, addTotals(this.ownTotals, others))
    this.#others = others
    this.noteChange()
  }

  /** See `computeWorkingBytes`. */
  get workingBytes(): number {
    return computeWorkingBytes(this)
  }

  get ceilingBytes(): number | undefined {
    return this.#options.getCeilingBytes?.()
  }

  get isShort(): boolean {
    return this.#options.isShort()
  }

  get accounts(): ReadonlyMap<string, Account> {
    return this.#accounts
  }

  /** Virtual clusters that do not fit into memory. */
  get waitingCount(): number {
    return this.#waiting.size
  }

  resolveLimitBytes({ storeLimit }: Pick<Applicant, 'storeLimit'>): number {
    return (storeLimit === undefined ? undefined : parseBytes(storeLimit)) ?? this.#options.storeLimitBytes
  }

  /** Returns why data of this size cannot be loaded in place of what the state `stateId` has in memory, if it cannot. */
  explainShortage(stateId: string, engine: Footprint, usage: Usage): string | undefined {
    const account = this.#accounts.get(stateId)
    const { memoryLimitBytes } = this.#options
    const usableBytes = this.#computeUsableBytes(account, engine)
    const othersBytes = this.totalBytes - (account?.costBytes ?? 0)
    const costBytes = usage.memoryBytes * COPIES[engine]
    const remedy = `Raise the manager's memory limit, which is ${formatBytes(memoryLimitBytes)}, or pause or delete other virtual clusters`
    if (usableBytes < this.usableBytes && !hasRoomForProcess(usableBytes, othersBytes))
      return `the manager has no memory left for another ${engine === 'upstream' ? 'kube-apiserver' : 'dedicated control plane'}. ${remedy}`
    const freeBytes = computeLoadableBytes(usableBytes, othersBytes)
    if (costBytes <= Math.max(freeBytes, account?.costBytes ?? 0)) return undefined
    return `the data of the virtual cluster needs ${formatBytes(costBytes)} of memory, and the manager has ${formatBytes(freeBytes)} left for it. ${remedy}`
  }

  /** Returns why a child process with data of this size would exceed the budget, which then rejects writes. */
  explainCrowding(stateId: string, usage: Usage): string | undefined {
    const account = this.#accounts.get(stateId)
    const totalBytes = this.totalBytes - (account?.costBytes ?? 0) + computeCostBytes('dedicated', usage)
    if (!this.isShort && totalBytes <= this.#computeUsableBytes(account, 'dedicated') * BUDGET_SHARE) return undefined
    return `its process would exceed the memory budget. Raise the manager's memory limit, which is ${formatBytes(this.memoryLimitBytes)}`
  }

  /** Returns the cost up to which writes could grow a state, if other clusters held `reservedBytes` more. */
  computeRoomBytes(stateId: string, engine: Footprint, reservedBytes: number): number {
    const account = this.#accounts.get(stateId)
    const usableBytes = this.#computeUsableBytes(account, engine)
    const compute = this.isShort ? computeSmallBytes : computeWritableBytes
    return compute(usableBytes, this.totalBytes + reservedBytes - (account?.costBytes ?? 0))
  }

  /**
   * Opens or updates the account of a cluster that is about to be loaded. If the cluster does not fit, `onChange` is
   * called as soon as it does.
   * @throws RecoveryRequiredError with the reason InsufficientMemory
   */
  admit(cluster: Applicant, engine: Footprint, usage: Usage): Account {
    const { stateId, namespace, name } = cluster
    const shortage = this.explainShortage(stateId, engine, usage)
    if (shortage !== undefined) {
      this.#waiting.set(stateId, { cluster: { stateId, namespace, name }, engine, usage })
      throw new RecoveryRequiredError(
        'InsufficientMemory',
        shortage,
        'The data is kept, and the virtual cluster starts as soon as it fits',
      )
    }
    this.#waiting.delete(stateId)
    if (this.#accounts.get(stateId)?.engine !== engine) this.release(stateId)
    let account = this.#accounts.get(stateId)
    if (account === undefined) {
      this.#accounts.set(stateId, (account = new Account(this, cluster, engine)))
      this.#count(engine, 1)
    }
    account.limitBytes = this.resolveLimitBytes(cluster)
    account.report(usage)
    return account
  }

  /** Opens an account for a stopped cluster whose data is loaded into the manager for a backup. @throws RecoveryRequiredError */
  admitBackup(cluster: Applicant, usage: Usage): void {
    const shortage = this.explainShortage(cluster.stateId, 'packed', usage)
    if (shortage !== undefined) throw new RecoveryRequiredError('InsufficientMemory', shortage)
    this.admit(cluster, 'packed', usage)
  }

  /**
   * Counts a relay process. Returns the function that ends that, or undefined if there is no room. The relay of a single cluster
   * has room only while all tenants can still write.
   */
  reserveRelay(isShared: boolean): (() => void) | undefined {
    const usableBytes = this.usableBytes - RELAY_BYTES
    const hasRoom = isShared
      ? hasRoomForProcess(usableBytes, this.totalBytes)
      : !this.isShort && hasRoomForWorker(this.memoryLimitBytes, usableBytes, this.totalBytes)
    if (!hasRoom) return undefined
    const count = (change: number): void => {
      this.relays += change
      this.noteChange()
    }
    count(1)
    return () => count(-1)
  }

  /** Applies a changed `spec.storeLimit`. */
  setLimit(cluster: Applicant): void {
    const account = this.#accounts.get(cluster.stateId)
    const limitBytes = this.resolveLimitBytes(cluster)
    if (account === undefined || account.limitBytes === limitBytes) return
    account.limitBytes = limitBytes
    this.noteChange()
  }

  /** Closes the account of a cluster whose data has left memory. The cluster also stops waiting. */
  release(stateId: string): void {
    this.#waiting.delete(stateId)
    const account = this.#accounts.get(stateId)
    if (account === undefined) return
    account.report(NO_USAGE)
    this.#accounts.delete(stateId)
    this.#count(account.engine, -1)
    if (this.#waiting.size > 0) this.noteChange()
  }

  /** Calls `listener` at once whenever the shares of the accounts have changed noticeably. */
  onSharesChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** For accounts: the totals have changed noticeably. */
  noteChange(): void {
    for (const listener of this.#listeners) listener()
    if (!this.#closed) this.#cancelReview ??= this.#options.clock.after(REVIEW_DELAY_MS, () => this.#review())
  }

  close(): void {
    this.#closed = true
    this.#cancelReview?.()
  }

  #count(engine: Footprint, change: number): void {
    if (engine === 'packed') return
    this.processes += change
    if (engine === 'upstream') this.upstreams += change
    if (this.#others.workers > 0) this.noteChange()
  }

  /** Returns the usable memory after a cluster has got the processes that it lacks. */
  #computeUsableBytes(account: Account | undefined, engine: Footprint): number {
    const before = account?.engine ?? 'packed'
    return computeWorkersUsableBytes(this.memoryLimitBytes, {
      processes: this.processes + Number(engine !== 'packed' && before === 'packed'),
      upstreams: this.upstreams + Number(engine === 'upstream' && before !== 'upstream'),
      relays: this.relays,
      workers: this.#others.workers,
    })
  }

  #review(): void {
    this.#cancelReview = undefined
    for (const account of this.#accounts.values()) if (account.isStatusStale) this.#options.onChange(account)
    for (const [stateId, { cluster, engine, usage }] of this.#waiting) {
      if (this.explainShortage(stateId, engine, usage) !== undefined) continue
      this.#waiting.delete(stateId)
      this.#options.onChange(cluster)
    }
  }
}

/** The share of one virtual cluster in the budget. */
export class Account implements StoreLimits, Applicant {
  readonly #budget: MemoryBudget
  readonly stateId: string
  readonly namespace: string
  readonly name: string
  readonly engine: Footprint
  limitBytes = 0
  storedBytes = 0
  /** What the cluster's data costs in all processes. */
  costBytes = 0
  /** Whether a control plane is running or starting on the data. */
  isInUse = false
  /** That control plane, if it is in another process, which then has the keyspace on loan. */
  borrower: Promise<{ backup(about: BackupMetadata): AsyncIterable<Uint8Array> }> | undefined
  #reviewedBytes = 0
  /** The digest of the status that was last handed out, if the cluster runs. */
  #published: string | undefined

  constructor(budget: MemoryBudget, { stateId, namespace, name }: Applicant, engine: Footprint) {
    this.#budget = budget
    this.stateId = stateId
    this.namespace = namespace
    this.name = name
    this.engine = engine
  }

  get budgetBytes(): number {
    return this.#budget.budgetBytes
  }

  get maxMemoryBytes(): number {
    const { usableBytes, totalBytes, isShort } = this.#budget
    const compute = isShort ? computeSmallBytes : computeWritableBytes
    const ownBytes = compute(usableBytes, totalBytes - this.costBytes) / COPIES[this.engine]
    return Math.min(ownBytes, this.#budget.ceilingBytes ?? Infinity)
  }

  get podBound(): StoreLimits['podBound'] {
    const { ceilingBytes } = this.#budget
    return ceilingBytes === undefined ? undefined : this.maxMemoryBytes < ceilingBytes ? 'pod' : 'manager'
  }

  /** Records the cluster's current size. A report to a closed account is ignored. */
  report({ storedBytes, memoryBytes }: Usage): void {
    const budget = this.#budget
    if (budget.accounts.get(this.stateId) !== this) return
    const costBytes = memoryBytes * COPIES[this.engine]
    budget.totalBytes += costBytes - this.costBytes
    // One copy is in the manager's process.
    budget.dedicatedBytes += (costBytes - this.costBytes) * (1 - 1 / COPIES[this.engine])
    this.costBytes = costBytes
    this.storedBytes = storedBytes
    if (Math.abs(costBytes - this.#reviewedBytes) < Math.min(REVIEW_BYTES, this.limitBytes / 64)) return
    this.#reviewedBytes = costBytes
    budget.noteChange()
  }

  /** Returns the status to be written on the VirtualCluster. */
  publishStatus(): StoreStatus {
    const status = this.#describe()
    this.#published = digest(status)
    return status
  }

  get isStatusStale(): boolean {
    return this.#published !== undefined && this.#published !== digest(this.#describe())
  }

  #describe(): StoreStatus {
    const { usableBytes, totalBytes, budgetBytes, isShort } = this.#budget
    const budgetShare = isShort ? 1 : totalBytes / Math.max(1, budgetBytes)
    // A small cluster is bounded by its own size, not by the budget.
    const smallShare = this.costBytes / computeSmallBytes(usableBytes, totalBytes - this.costBytes)
    // The last write that fits may leave a large object's worth of room.
    const isFull = this.maxMemoryBytes - this.costBytes / COPIES[this.engine] < 1.5 * 2 ** 20 && smallShare > 0.8
    return describeStore({
      storedBytes: this.storedBytes,
      limitBytes: this.limitBytes,
      budgetShare: isFull ? 1 : Math.min(budgetShare, smallShare, 0.9),
    })
  }
}

const digest = ({ store, findings }: StoreStatus): string => `${store.used} ${store.limit} ${findings[0]?.[2] ?? ''}`
