/**
 * Starts the backups of the virtual clusters that this replica serves, and reports them in the status. It has one timer for
 * all virtual clusters, and none while no cluster has a schedule. The due time follows from the status, so a backup that
 * was missed during a restart is taken once afterwards.
 */
import type { Clock } from '../../../client/clock.ts'
import type { InformerEvent } from '../../../client/contract.ts'
import type { Log } from '../../../controllers/contract.ts'
import { computeBackoffMs } from '../../../machinery/backoff.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { isReason } from '../../../machinery/status.ts'
import type { BackupSpec, BackupStatus } from '../../api/backup.ts'
import { hasNeverHadData } from '../../api/data-history.ts'
import { getEffectiveSpec } from '../../api/effective-spec.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import { keyOf } from '../../state/registry.ts'
import type { BackupResult } from './job.ts'
import { describeDelay, needsRetentionReview } from './retention.ts'
import { computeDueTime } from './settings.ts'
import { timestamp } from '../../../machinery/codec/times.ts'

/** How soon a jump of the wall clock is noticed. */
const MAX_SLEEP_MS = 30_000
const FIRST_RETRY_MS = 5000
const MAX_RETRY_MS = 10 * 60_000
const POSTPONE_MS = 1000
/** How long a due backup may take until the condition BackedUp reports it. */
const OVERDUE_AFTER_MS = 30_000
/** A namespace has one backup in progress at most, so its slow endpoints cannot occupy all slots. */
const MAX_RUNNING = 4
const MAX_MESSAGE_LENGTH = 600

export interface BackupReport {
  readonly backup: BackupStatus | undefined
  /** Undefined removes the condition BackedUp. */
  readonly condition: ConditionUpdate | undefined
}

export interface BackupSchedulerOptions {
  readonly clock: Clock
  readonly log: Log
  /** Whether this process serves the virtual cluster. */
  isOwn(object: VirtualCluster): boolean
  /** Resolves with undefined if the cluster is starting or moving to another replica. */
  takeBackup(object: VirtualCluster, backup: BackupSpec): Promise<BackupResult | undefined>
  /** @throws StatusError Conflict if the object has changed */
  writeStatus(object: VirtualCluster, report: BackupReport): Promise<void>
}

interface Entry {
  object: VirtualCluster
  /** The effective `spec.backup`. */
  backup: BackupSpec
  /** What the status should show. Undefined until the first attempt of this process. */
  report: BackupReport | undefined
  /** Attempts that have failed since the last success or change of the spec. */
  failures: number
  /** When the next backup is or became due, on the wall clock. */
  dueAt: number
  /** No attempt starts earlier, on the monotonic clock. */
  notBefore: number
}

export interface BackupState {
  /** `namespace/name` */
  readonly cluster: string
  readonly last: BackupStatus | undefined
  readonly isFailing: boolean
}

const findCondition = ({ status }: VirtualCluster) => status?.conditions?.find(({ type }) => type === 'BackedUp')
const getLast = ({ report, object }: Entry): BackupStatus | undefined => report?.backup ?? object.status?.backup

/** The reconciler replaces the list of conditions, and may not have seen the newest report. */
function isReported({ object, report }: Entry): boolean {
  if (report === undefined) return true
  const found = findCondition(object)
  const shown = found && [found.type, found.status, found.reason, found.message]
  return equalJson(shown, report.condition) && equalJson(object.status?.backup, report.backup)
}

export class BackupScheduler {
  readonly #options: BackupSchedulerOptions
  /** By uid. */
  readonly #entries = new Map<string, Entry>()
  /** By namespace. */
  readonly #running = new Map<string, Promise<void>>()
  readonly #writing = new Map<Entry, Promise<void>>()
  #cancelTimer: (() => void) | undefined
  #isStopped = false

  constructor(options: BackupSchedulerOptions) {
    this.#options = options
  }

  /** The caller must abort the backups in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTimer?.()
    await Promise.all([...this.#running.values(), ...this.#writing.values()])
  }

  listStates(): BackupState[] {
    const scheduled = [...this.#entries.values()].filter(({ backup }) => backup.schedule)
    return scheduled.map((entry) => ({
      cluster: keyOf(entry.object),
      last: getLast(entry),
      isFailing: findCondition(entry.object)?.status === 'False',
    }))
  }

  /** Must be called for each informer event. */
  observe({ type, object }: Pick<InformerEvent<VirtualCluster>, 'type' | 'object'>): void {
    const { metadata, spec, status } = object
    const uid = metadata.uid!
    const backup = (spec.backup ?? status?.class?.defaults.backup) && getEffectiveSpec(object).backup
    const isTracked =
      (Boolean(backup?.schedule) || findCondition(object) !== undefined) &&
      type !== 'delete' &&
      // The first status must be the reconciler's, because only a VirtualCluster without a phase gets the default class.
      status?.phase !== undefined &&
      (metadata.deletionTimestamp === undefined || status.deletionBlocked !== undefined) &&
      this.#options.isOwn(object)
    if (!isTracked) return void this.#entries.delete(uid)
    const known = this.#entries.get(uid)
    const entry = known ?? { object, backup: {}, report: undefined, failures: 0, dueAt: Infinity, notBefore: 0 }
    this.#entries.set(uid, entry)
    const hasChanged = known === undefined || !equalJson(entry.backup, backup ?? {})
    const hasMoved =
      entry.object.status?.phase !== status.phase || hasNeverHadData(entry.object) !== hasNeverHadData(object)
    entry.object = object
    entry.backup = backup ?? {}
    if (hasChanged) entry.failures = 0
    if (hasChanged || hasMoved) {
      entry.notBefore = 0
      this.#plan(entry)
    }
    this.#report(entry)
    if (hasChanged || hasMoved) this.#schedule(0)
  }

  #plan(entry: Entry): void {
    const { backup, object, dueAt: before } = entry
    entry.dueAt = Infinity
    if (!backup.schedule) return void (entry.report = { backup: getLast(entry), condition: undefined })
    const now = this.#options.clock.now()
    try {
      const dueAt = computeDueTime(backup, getLast(entry), now)
      // Nothing is due until the cluster has data.
      if (hasNeverHadData(object)) return void (entry.report = { backup: getLast(entry), condition: undefined })
      const reason = entry.report === undefined ? findCondition(object)?.reason : entry.report.condition?.[2]
      // After a failure, only another attempt can clear the condition. A storage that cannot be listed allows no review.
      const isSettled =
        reason === 'RetentionFailed' ||
        (reason === 'Succeeded' && !needsRetentionReview(getLast(entry), backup.retention))
      entry.dueAt = isSettled ? dueAt : Math.min(dueAt, now)
      if (entry.dueAt <= now) entry.dueAt = Math.min(entry.dueAt, before)
    } catch (error) {
      this.#recordFailure(entry, error)
    }
  }

  #schedule(delayMs: number): void {
    if (this.#isStopped) return
    this.#cancelTimer?.()
    this.#cancelTimer = this.#options.clock.after(delayMs, () => this.#startDue())
  }

  #startDue(): void {
    const { clock } = this.#options
    const [now, steady] = [clock.now(), clock.steady()]
    const getDelayMs = ({ dueAt, notBefore }: Entry): number => Math.max(dueAt - now, notBefore - steady)
    const entries = [...this.#entries.values()]
    // The one that has waited longest goes first.
    const due = entries.filter((entry) => getDelayMs(entry) <= 0).sort((a, b) => getDelayMs(a) - getDelayMs(b))
    for (const entry of due) {
      const namespace = entry.object.metadata.namespace!
      if (this.#running.size >= MAX_RUNNING || this.#running.has(namespace)) continue
      const attempt = this.#attempt(entry).then(() => {
        this.#running.delete(namespace)
        this.#schedule(0)
      })
      this.#running.set(namespace, attempt)
    }
    for (const entry of entries) this.#report(entry)
    if (entries.length === 0) return
    const delays = entries
      .flatMap((entry) => [getDelayMs(entry), entry.dueAt + OVERDUE_AFTER_MS - now])
      .filter((delayMs) => delayMs > 0)
    this.#schedule(Math.ceil(delays.reduce((soonest, delayMs) => Math.min(soonest, delayMs), MAX_SLEEP_MS)))
  }

  /** Never rejects. */
  async #attempt(entry: Entry): Promise<void> {
    const { clock, log } = this.#options
    const { object, backup } = entry
    let delayMs = POSTPONE_MS
    try {
      const result = await this.#options.takeBackup(object, backup)
      if (result !== undefined) {
        entry.failures = delayMs = 0
        entry.dueAt = Infinity
        entry.report = { backup: result.status, condition: describeSuccess(result) }
      }
    } catch (error) {
      if (this.#isStopped) return
      delayMs = computeBackoffMs(entry.failures++, FIRST_RETRY_MS, MAX_RETRY_MS)
      this.#recordFailure(entry, error)
      log.warn(`the scheduled backup of virtual cluster ${keyOf(object)} failed`, { error: String(error) })
    }
    entry.notBefore = equalJson(backup, entry.backup) ? clock.steady() + delayMs : 0
    this.#plan(entry)
    this.#report(entry)
  }

  #recordFailure(entry: Entry, error: unknown): void {
    const cause = (error instanceof Error ? error.message : String(error)).slice(0, MAX_MESSAGE_LENGTH)
    const condition: ConditionUpdate =
      error instanceof InvalidSpecError
        ? ['BackedUp', 'False', 'Invalid', cause]
        : ['BackedUp', 'False', 'Failed', `the backup failed and will be retried: ${cause}`]
    entry.report = { backup: getLast(entry), condition }
  }

  /** Depends only on the time, so it covers every cause of a delay. The message of a failure is more useful, and stays. */
  #recordOverdue(entry: Entry): void {
    const { object, report, dueAt } = entry
    if (this.#options.clock.now() < dueAt + OVERDUE_AFTER_MS) return
    if ((report === undefined ? findCondition(object)?.status : report.condition?.[1]) === 'False') return
    const message = `the backup that was due at ${timestamp(dueAt)} is not stored yet: it waits for the virtual cluster, for other backups or for the storage; check the condition Ready and spec.backup.storage`
    entry.report = { backup: getLast(entry), condition: ['BackedUp', 'False', 'Overdue', message] }
  }

  /** After a conflict, the event of the newer object leads here again. After another error, the timer does. */
  #report(entry: Entry): void {
    this.#recordOverdue(entry)
    const { object, report } = entry
    if (this.#isStopped || this.#writing.has(entry) || isReported(entry)) return
    const written = this.#options.writeStatus(object, report!).catch((error: unknown) => {
      if (isReason(error, 'Conflict') || isReason(error, 'NotFound')) return
      this.#options.log.warn(`cannot report the backup of virtual cluster ${keyOf(object)}`, { error: String(error) })
    })
    const next = (): void => {
      this.#writing.delete(entry)
      const isTracked = this.#entries.get(object.metadata.uid!) === entry
      if (isTracked && (entry.object !== object || entry.report !== report)) this.#report(entry)
    }
    this.#writing.set(entry, written.then(next))
  }
}

function describeSuccess({ status, retentionProblem }: BackupResult): ConditionUpdate {
  const stored = `the last backup is ${status.location}`
  if (retentionProblem === undefined) {
    const delay = status.pendingRetention === undefined ? '' : `; ${describeDelay(status.pendingRetention)}`
    return ['BackedUp', 'True', 'Succeeded', stored + delay]
  }
  const cause = retentionProblem.slice(0, MAX_MESSAGE_LENGTH)
  return ['BackedUp', 'False', 'RetentionFailed', `${stored}, but earlier ones cannot be deleted: ${cause}`]
}
