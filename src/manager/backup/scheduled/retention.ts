/** Delays the deletions of a lowered retention by a day. The record is in the status, so every manager continues the wait. Pure. */
import { timestamp } from '../../../machinery/codec/times.ts'
import { DEFAULT_RETENTION_COUNT, type BackupRetention, type BackupStatus } from '../../api/backup.ts'
import { parseTtl } from '../../api/ttl.ts'
import { parseFileNames, selectExpired, type BackupFile } from '../storage/file-names.ts'

const DELAY_MS = 24 * 3_600_000
/** The clocks of replicas may differ by this much. */
const CLOCK_TOLERANCE_MS = 10 * 60_000

type RetentionRecord = Pick<BackupStatus, 'retention' | 'pendingRetention'>
type PendingRetention = NonNullable<BackupStatus['pendingRetention']>

export interface RetentionFacts {
  readonly last: RetentionRecord | undefined
  /** The effective `spec.backup.retention`. */
  readonly wanted: BackupRetention | undefined
  readonly names: readonly string[]
  /** The backup that has the current state. */
  readonly file: BackupFile
  readonly now: number
}

export interface RetentionPlan {
  readonly record: RetentionRecord
  /** The names to delete now. */
  readonly expired: readonly string[]
  /** Present if a delay starts. */
  readonly warning?: string
}

const complete = ({ count = DEFAULT_RETENTION_COUNT, maxAge = 'never' }: BackupRetention = {}) => ({ count, maxAge })

/** Whether `next` may delete a backup that `before` keeps. */
function isLower(next: BackupRetention | undefined, before: BackupRetention | undefined): boolean {
  const [a, b] = [complete(next), complete(before)]
  return a.count < b.count || (parseTtl(a.maxAge) ?? Infinity) < (parseTtl(b.maxAge) ?? Infinity)
}

/** Whether a delay must start, or has become outdated. Neither waits for the schedule. */
export function needsRetentionReview(last: RetentionRecord | undefined, wanted: BackupRetention | undefined): boolean {
  const { retention, pendingRetention: pending } = last ?? {}
  if (pending !== undefined) return isLower(wanted, pending) || isLower(pending, wanted)
  return retention !== undefined && isLower(wanted, retention)
}

/** Returns the record for a storage that cannot be listed. A raised retention counts at once, because files accumulate. */
export function recordRaise(last: RetentionRecord | undefined, wanted: BackupRetention | undefined): RetentionRecord {
  return last?.retention === undefined || isLower(wanted, last.retention)
    ? { ...last }
    : { retention: complete(wanted) }
}

export function planRetention({ last = {}, wanted, names, file, now }: RetentionFacts): RetentionPlan {
  const { retention: before, pendingRetention: pending } = last
  const retention = complete(wanted)
  const applied = { record: { retention }, expired: selectExpired(names, file, retention, now) }
  // An earlier release or a recreated VirtualCluster has no record, so any deletion may be due to a lower retention.
  if (before === undefined ? pending === undefined && applied.expired.length === 0 : !isLower(retention, before))
    return applied
  const delay = (next: PendingRetention): RetentionPlan => ({
    record: { ...(before && { retention: before }), pendingRetention: next },
    expired: [],
  })
  const remainingMs = Date.parse(pending?.notBefore ?? '') - now
  // A later time is from a wrong clock, and would suspend the retention for as long.
  if (remainingMs <= DELAY_MS + CLOCK_TOLERANCE_MS && !isLower(retention, pending))
    return remainingMs <= 0 ? applied : delay({ ...retention, notBefore: pending!.notBefore })

  const next = { ...retention, notBefore: timestamp(now + DELAY_MS) }
  const change = before
    ? `spec.backup.retention was lowered from ${formatRetention(before)}`
    : 'the earlier spec.backup.retention is unknown'
  const loss = describeLoss(selectExpired(names, file, retention, now + DELAY_MS))
  return { ...delay(next), warning: `${change}; ${describeDelay(next)}. ${loss}` }
}

/** Replaces the record in a status. */
export function withRetention(status: BackupStatus, { retention, pendingRetention }: RetentionRecord): BackupStatus {
  const { retention: _retention, pendingRetention: _pending, ...backup } = status
  return { ...backup, ...(retention && { retention }), ...(pendingRetention && { pendingRetention }) }
}

function formatRetention(retention: BackupRetention): string {
  const { count, maxAge } = complete(retention)
  return `count ${count}${maxAge === 'never' ? '' : ` and maxAge ${maxAge}`}`
}

export const describeDelay = (pending: PendingRetention): string =>
  `no backup is deleted until ${pending.notBefore}, when the retention with ${formatRetention(pending)} takes effect`

function describeLoss(expired: readonly string[]): string {
  const files = parseFileNames(expired)
  if (files.length === 0) return 'It deletes none of the present backups, unless new ones displace them'
  const [newest, oldest] = [files[0]!.name, files.at(-1)!.name]
  const range = files.length === 1 ? oldest : `from ${oldest} to ${newest}`
  return `It then deletes ${files.length} of the present backups (${range}), and those that new ones displace. To keep them, raise the retention in the spec or its class, or copy the files`
}
