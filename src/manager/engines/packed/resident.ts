/** Connects a packed cluster that may leave memory to its account in the budget and to the rest of the manager. */
import type { Cluster, LoadHooks } from '../../../cluster/contract.ts'
import type { Log } from '../../../controllers/contract.ts'
import { NO_USAGE } from '../../../store/usage.ts'
import type { StateId } from '../../api/ids.ts'
import type { Account, MemoryBudget } from '../../memory/budget.ts'
import { UNLOADED_BYTES, type Resident, type Unloader } from '../../memory/unloader.ts'

export interface UnloadingOptions {
  readonly unloader: Unloader
  /** Whether the syncer has neither running nor delayed work for the cluster. */
  isSyncIdle(stateId: StateId): boolean
}

export interface ResidentParts extends UnloadingOptions {
  readonly stateId: StateId
  readonly budget: MemoryBudget
  readonly account: Account
  readonly log: Log
  /** Releases the users of the syncer's client at once, and closes it. */
  closeClient(): Promise<void>
  /** Reports that the control plane must be replaced. */
  fail(reason: string): void
}

/** See `EngineTraits.leadMs`. */
export const PACKED_LEAD_MS = 5000

export class PackedResident implements Resident, LoadHooks {
  readonly leadMs = PACKED_LEAD_MS
  readonly #parts: ResidentParts
  /** The size of the data while it is not in memory. */
  #usage = NO_USAGE
  /** Assigned once the cluster listens, which needs these hooks. */
  cluster!: Cluster
  isCurrent = false
  /** Whether the cluster's settings need it in memory. */
  isPinned = false

  constructor(parts: ResidentParts) {
    this.#parts = parts
  }

  get isLoaded(): boolean {
    return this.cluster.isLoaded
  }

  get revision(): number {
    return this.cluster.revision
  }

  get usedAt(): number {
    return this.cluster.usedAt
  }

  get costBytes(): number {
    return this.#parts.account.costBytes
  }

  /** Makes an unloaded cluster start soon, to apply a change. */
  markOutdated(): void {
    if (this.isLoaded) return
    this.isCurrent = false
    this.#parts.unloader.checkSoon()
  }

  computeWorkDelayMs(): number {
    return this.isPinned || !this.#parts.isSyncIdle(this.#parts.stateId) ? 0 : this.cluster.computeWorkDelayMs()
  }

  async unload(): Promise<void> {
    const { stateId, account, log } = this.#parts
    this.isCurrent = this.cluster.isStarted
    this.#usage = this.cluster.range.usage
    const unloaded = Promise.all([this.#parts.closeClient(), this.cluster.unload()])
    account.report({ ...this.#usage, memoryBytes: Math.min(this.#usage.memoryBytes, UNLOADED_BYTES) })
    await unloaded.catch((error: unknown) =>
      log.warn('cannot unload a cluster', { uid: stateId, error: String(error) }),
    )
  }

  load(): Promise<void> {
    // `onLoadFailure` reports the error.
    return this.cluster.load().catch(() => undefined)
  }

  beforeLoad(): void {
    const { stateId, budget, account, unloader } = this.#parts
    const explain = () => budget.explainShortage(stateId, 'packed', this.#usage)
    unloader.makeRoom(() => explain() === undefined)
    const shortage = explain()
    if (shortage !== undefined) throw new Error(shortage)
    account.report(this.#usage)
  }

  /** The reconciler starts the cluster again, or reports in its status why it cannot. */
  onLoadFailure(error: unknown): void {
    this.#parts.fail(`its data cannot be loaded: ${String(error)}`)
  }
}
