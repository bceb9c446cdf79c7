/**
 * Decides whether a fork or a backup may enter a virtual cluster. Both meet the limits of an API write: those on objects
 * (cluster/backup/content-check.ts), the store limit and the memory budget. They also need room on the data volume.
 */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import { EVENT_SHARE, formatBytes, MAX_HEADROOM_SHARE } from '../../apiserver/registry/store-limit.ts'
import { ContentCheck, ContentError, type ContentRules } from '../../cluster/backup/content-check.ts'
import { BackupError } from '../../cluster/backup/format.ts'
import type { Inspection, InspectionRequest } from '../../cluster/backup/inspect.ts'
import { JobLimitError } from '../../cluster/jobs/contract.ts'
import { runJob } from '../../cluster/jobs/run.ts'
import { ownFile } from '../../machinery/own-file.ts'
import { Semaphore } from '../../machinery/semaphore.ts'
import type { Store } from '../../store/contract.ts'
import { readPages, takeRange } from '../../store/copy.ts'
import { GarbageLimit } from '../../store/garbage.ts'
import { NO_USAGE, type Usage } from '../../store/usage.ts'
import { InvalidSpecError } from '../api/errors.ts'
import type { StateId } from '../api/ids.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { computeCostBytes, type Footprint, type MemoryBudget } from '../memory/budget.ts'
import { getKeyspaceId } from '../state/keyspaces.ts'

/** Added to the headroom and to the bound for events, because both have minimum sizes. */
const SLACK_BYTES = 3 << 20
/** A cluster that fails to start keeps other copies out for this long. */
const RESERVATION_MS = 5 * 60_000
const FORK_SUBJECT = 'the source'
const INSPECTION_TIMEOUT_MS = 10 * 60_000

/** The data exceeds a limit of the virtual cluster that would get it. */
export class CopyRejectedError extends InvalidSpecError {}
/** The data is too large at present. */
export class NoRoomError extends CopyRejectedError {}

export interface CopyTarget {
  readonly id: StateId
  /** From the effective spec. */
  readonly spec: Pick<VirtualClusterSpec, 'engine' | 'kubernetes' | 'storeLimit' | 'paused'>
  readonly rules: ContentRules
}

export interface CopyAdmissionOptions {
  readonly store: Store
  readonly budget: MemoryBudget
  /** Whether dedicated control planes run in pods, so that their data is in the manager's memory only once. */
  readonly hasPods: boolean
  /** Ends the jobs. */
  readonly signal: AbortSignal
  /** Resolves to Infinity for a store that is not on the data volume. */
  measureFreeBytes(): Promise<number>
  /** Monotonic milliseconds. */
  steady(): number
}

interface Copy {
  /** Names the data in messages. */
  readonly subject: string
  readonly usage: Usage
  /** The data that the copy replaces. */
  readonly replaced: Usage
  /** Whether the cluster gets its own data back, which includes the headroom that it used when it was full. */
  readonly hasHeadroom: boolean
}

/** What an accepted copy will take, and neither the budget nor the volume shows yet. */
interface Reservation {
  readonly costBytes: number
  readonly diskBytes: number
  readonly expiresAt: number
}

export class CopyAdmission {
  readonly #options: CopyAdmissionOptions
  readonly #reservations = new Map<StateId, Reservation>()
  /** Leaves the other job slots to initial content. */
  readonly #inspecting = new Semaphore(1)
  rejectedCount = 0

  constructor(options: CopyAdmissionOptions) {
    this.#options = options
  }

  /** Reserves room for a fork before the store copies its source. @throws NoRoomError */
  admitSource(target: CopyTarget, source: StateId): Promise<void> {
    return this.#decide(target, async () => {
      const usage = await this.#options.store.measure(getKeyspaceId(source))
      this.#reserve(target, describeFork(usage), await this.#options.measureFreeBytes())
    })
  }

  /**
   * Checks the objects of a fork before they become its state. Only the copy can be read at one revision while another
   * process holds the source.
   * @throws CopyRejectedError
   */
  admitFork(target: CopyTarget): Promise<void> {
    return this.#decide(target, async () => {
      const id = getKeyspaceId(target.id)
      const check = new ContentCheck(target.rules)
      const garbage = new GarbageLimit()
      const backend = await this.#options.store.lend(id, id)
      try {
        for await (const rows of readPages(backend, await takeRange(backend, id))) {
          for (const { key, value } of rows) {
            if (typeof value === 'number') continue
            garbage.makeRoom(value.length)
            check.add(key.toString(), value)
          }
          await yieldToOthers()
        }
      } finally {
        await backend.close()
      }
      check.finish()
      this.#reserve(target, describeFork(check.usage), Infinity)
    })
  }

  /** Checks an uploaded file in a job, and reserves room for its restore. @throws CopyRejectedError, BackupError */
  admitBackup(
    target: CopyTarget,
    upload: Omit<InspectionRequest, 'rules'>,
    stopped: AbortSignal,
  ): Promise<Exclude<Inspection, { readonly rejection: string }>> {
    const { store, budget, measureFreeBytes } = this.#options
    const signal = AbortSignal.any([this.#options.signal, stopped])
    return this.#decide(target, async () => {
      const replaced = await store.measure(getKeyspaceId(target.id))
      const subject = 'the first part of the backup'
      const result = await this.#inspecting.take(
        () =>
          runJob<Inspection, Usage>(budget.jobs, {
            activity: 'parsing the backup',
            worker: ownFile(import.meta.url, 'cluster/backup/worker'),
            input: { ...upload, rules: target.rules } satisfies InspectionRequest,
            signal,
            timeoutMs: INSPECTION_TIMEOUT_MS,
            onItem: (usage) => this.#checkRoom(target, { subject, usage, replaced, hasHeadroom: true }),
          }),
        signal,
      )
      if ('rejection' in result)
        throw result.hint
          ? new BackupError(result.rejection, result.hint)
          : new ContentError(result.rejection, result.field)
      const copy = { subject: 'the backup', usage: result.usage, replaced, hasHeadroom: !result.isCopy }
      this.#reserve(target, copy, await measureFreeBytes())
      return result
    })
  }

  /** Reserves memory for the first start of an accepted copy, or returns why the budget has no room any more. */
  reserveStart(target: Omit<CopyTarget, 'rules'>, copy: Omit<Copy, 'subject'>): string | undefined {
    this.release(target.id)
    const shortage = this.#explainShortage(target, { ...copy, subject: 'the copied data' })
    if (shortage === undefined) this.#record(target, copy.usage, 0)
    return shortage
  }

  /** Must be called when the budget counts the data of a state, or the data will not be loaded. */
  release(id: StateId): void {
    this.#reservations.delete(id)
  }

  async #decide<T>({ id }: CopyTarget, check: () => Promise<T>): Promise<T> {
    try {
      return await check()
    } catch (error) {
      this.release(id)
      this.rejectedCount++
      if (error instanceof JobLimitError) throw new CopyRejectedError(error.message)
      if (!(error instanceof ContentError)) throw error
      throw new CopyRejectedError(error.message, { fields: error.field === undefined ? [] : [error.field] })
    }
  }

  /** The check and the record share one tick, so concurrent copies see each other. @param freeBytes Infinity needs no space */
  #reserve(target: CopyTarget, copy: Copy, freeBytes: number): void {
    this.#checkRoom(target, copy)
    const diskBytes = freeBytes === Infinity ? 0 : copy.usage.storedBytes + copy.usage.eventBytes
    if (diskBytes + this.#sumOthers(target.id).diskBytes > freeBytes)
      throw new NoRoomError(
        `the manager's data volume has too little free space for ${copy.subject}, which holds ${formatBytes(diskBytes)}; enlarge the volume`,
      )
    this.#record(target, copy.usage, diskBytes)
  }

  #record({ id, spec }: Omit<CopyTarget, 'rules'>, usage: Usage, diskBytes: number): void {
    const costBytes = spec.paused === true ? 0 : computeCostBytes(this.#getEngine(spec), usage)
    this.#reservations.set(id, { costBytes, diskBytes, expiresAt: this.#options.steady() + RESERVATION_MS })
  }

  #checkRoom(target: CopyTarget, copy: Copy): void {
    const limitBytes = this.#options.budget.resolveLimitBytes(target.spec)
    const oversize = explainOversize(copy, limitBytes)
    if (oversize !== undefined) throw new NoRoomError(oversize, { fields: ['storeLimit'] })
    const shortage = this.#explainShortage(target, copy)
    if (shortage !== undefined) throw new NoRoomError(shortage)
  }

  #explainShortage({ id, spec }: Omit<CopyTarget, 'rules'>, copy: Copy): string | undefined {
    const { budget } = this.#options
    const engine = this.#getEngine(spec)
    const costBytes = computeCostBytes(engine, copy.usage)
    const roomBytes = budget.computeRoomBytes(id, engine, this.#sumOthers(id).costBytes)
    const allowedBytes = Math.max(
      roomBytes * (copy.hasHeadroom ? 1 + MAX_HEADROOM_SHARE : 1),
      computeCostBytes(engine, copy.replaced),
    )
    if (costBytes <= allowedBytes) return budget.explainShortage(id, engine, copy.usage)
    return `${copy.subject} needs ${formatBytes(costBytes)} of memory, and the manager's memory budget has ${formatBytes(roomBytes)} left for it. Raise the manager's memory limit, or pause or delete other virtual clusters`
  }

  #sumOthers(own: StateId): Omit<Reservation, 'expiresAt'> {
    const { budget, steady } = this.#options
    const sum = { costBytes: 0, diskBytes: 0 }
    for (const [id, { costBytes, diskBytes, expiresAt }] of this.#reservations) {
      if (expiresAt <= steady()) this.release(id)
      else if (id !== own) {
        sum.costBytes += Math.max(0, costBytes - (budget.accounts.get(id)?.costBytes ?? 0))
        sum.diskBytes += diskBytes
      }
    }
    return sum
  }

  #getEngine({ engine, kubernetes }: CopyTarget['spec']): Footprint {
    if (this.#options.hasPods) return 'packed'
    if (kubernetes?.version) return 'upstream'
    // `auto` falls back to the packed engine.
    return engine === 'dedicated' ? engine : 'packed'
  }
}

const describeFork = (usage: Usage): Copy => ({ subject: FORK_SUBJECT, usage, replaced: NO_USAGE, hasHeadroom: false })

/** Only a cluster that gets its own data back may use the headroom of a full cluster. */
function explainOversize(
  { subject, hasHeadroom, usage: { storedBytes, eventBytes } }: Copy,
  limitBytes: number,
): string | undefined {
  const remedy =
    subject === FORK_SUBJECT
      ? `the store limit of the fork is ${formatBytes(limitBytes)}; raise spec.storeLimit`
      : `the store limit of the virtual cluster is ${formatBytes(limitBytes)}. Raise spec.storeLimit and restore again`
  const maxBytes = hasHeadroom ? limitBytes * (1 + MAX_HEADROOM_SHARE) + SLACK_BYTES : limitBytes
  if (storedBytes > maxBytes) return `${subject} holds ${formatBytes(storedBytes)}, and ${remedy}`
  if (storedBytes + eventBytes > maxBytes + limitBytes * EVENT_SHARE + SLACK_BYTES)
    return `${subject} holds ${formatBytes(storedBytes + eventBytes)} with its events, and ${remedy}`
  return undefined
}
