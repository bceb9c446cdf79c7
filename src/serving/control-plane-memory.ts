/** Keeps a dedicated control plane within its memory, and decides when its manager is notified of its size. */
import type { StoreLimits } from '../apiserver/registry/store-limit.ts'
import type { Cluster } from '../cluster/contract.ts'
import type { Runtime } from '../cluster/runtime/runtime.ts'
import type { ControlPlaneSpec } from '../manager/engines/engine.ts'
import type { StartRequest } from '../manager/engines/remote/protocol.ts'
import type { Account, MemoryBudget } from '../manager/memory/budget.ts'
import type { Grant } from '../manager/memory/grant.ts'
import { measureWithBackup } from '../manager/memory/restore.ts'
import { createBudget } from '../manager/memory/setup.ts'
import { getKeyspaceId } from '../manager/state/keyspaces.ts'
import { limitDecoded } from '../store/decoded.ts'

type GrantChange = Partial<Grant> & Pick<Grant, 'maxMemoryBytes'>

export interface ProcessMemory {
  /** Must be called before the data is loaded. @throws RecoveryRequiredError if the data does not fit */
  admit(spec: ControlPlaneSpec): Promise<StoreLimits>
  /** Calls `report` whenever the size of the data has changed noticeably. */
  follow(range: Cluster['range'], report: () => void): void
  setGrant(grant: GrantChange): void
  configure?(spec: ControlPlaneSpec): void
  close?(): void
}

export function createProcessMemory(runtime: Runtime, request: StartRequest): ProcessMemory {
  return request.local === undefined ? new PodMemory(runtime, request) : new GrantedMemory(runtime, request.local.grant)
}

/** A pod has a memory limit of its own, and so a budget with one account. The manager only sets a ceiling. */
class PodMemory implements ProcessMemory {
  readonly #runtime: Runtime
  readonly #budget: MemoryBudget
  #ceilingBytes: number
  #account: Account | undefined

  constructor(runtime: Runtime, request: StartRequest) {
    this.#runtime = runtime
    this.#ceilingBytes = request.maxMemoryBytes
    this.#budget = createBudget(runtime, { ...request, getCeilingBytes: () => this.#ceilingBytes }, () => undefined)
  }

  async admit(spec: ControlPlaneSpec): Promise<StoreLimits> {
    const stored = await this.#runtime.store.measure(getKeyspaceId(spec.stateId))
    return (this.#account = this.#budget.admit(spec, 'packed', await measureWithBackup(stored, spec.incoming)))
  }

  follow(range: Cluster['range'], report: () => void): void {
    range.observeUsage(() => this.#account!.report(range.usage))
    this.#account!.report(range.usage)
    this.#budget.onSharesChange(report)
  }

  setGrant({ maxMemoryBytes }: GrantChange): void {
    this.#ceilingBytes = maxMemoryBytes
  }

  configure(spec: ControlPlaneSpec): void {
    this.#budget.setLimit(spec)
  }

  close(): void {
    this.#budget.close()
  }
}

/** Usage is reported when it has changed by this much, or by a 128th of a smaller store limit. */
const REPORT_BYTES = 64 << 10
/** Decoded objects take about four times their weight; they may fill a quarter of the working memory. */
const DECODED_SHARE = 1 / 16

/** A child process shares its manager's memory limit, so the manager's budget decides: see manager/memory/grant.ts. */
class GrantedMemory implements ProcessMemory {
  readonly #runtime: Runtime
  /** Changes in place, because the API server holds it. */
  readonly #grant: Grant

  constructor(runtime: Runtime, grant: Grant) {
    this.#runtime = runtime
    this.#grant = { ...grant }
    this.setGrant(grant)
  }

  async admit(): Promise<StoreLimits> {
    return this.#grant
  }

  follow(range: Cluster['range'], report: () => void): void {
    let reportedBytes = range.usage.memoryBytes
    range.observeUsage(() => {
      const { memoryBytes } = range.usage
      if (Math.abs(memoryBytes - reportedBytes) < Math.min(REPORT_BYTES, this.#grant.limitBytes / 128)) return
      reportedBytes = memoryBytes
      report()
    })
    this.#runtime.monitorMemory(() => range.usage.memoryBytes + this.#grant.workingBytes)
  }

  setGrant(grant: GrantChange): void {
    limitDecoded(Object.assign(this.#grant, grant).workingBytes * DECODED_SHARE)
  }
}
