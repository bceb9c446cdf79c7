/** Computes when a CronJob's next Job is due. Pure. */
import { nextTime, parseSchedule, type Schedule } from '../../machinery/schedule/schedule.ts'
import { offsetAt } from '../../machinery/schedule/zone.ts'
import type * as api from '../../machinery/types/kinds.ts'
import type { SparseObject, Sparse } from '../../machinery/types/sparse.ts'
import { parseTime } from '../meta.ts'
import { timestamp } from '../../machinery/codec/times.ts'

export type CronJob = SparseObject<api.CronJob>
export type CronJobStatus = Sparse<api.CronJobStatus>

/** Milliseconds added to the due time, so that the reconcile never runs early. */
const AFTER_DUE = 100
/** Number of missed schedules above which a warning is recorded. */
const MANY = 100

export interface Due {
  /** The last due time that has no job yet, in milliseconds. */
  readonly time?: number
  /** Whether too many schedules were missed. */
  readonly many: boolean
  /** Milliseconds until the next reconcile. */
  readonly next: number
}

/** `problem` reports a schedule that is valid but never fires. */
export type Timing = Due | { readonly problem: string }

/** The schedule of a CronJob. */
export function scheduleOf(cron: CronJob): ReturnType<typeof parseSchedule> {
  return parseSchedule(cron.spec.schedule)
}

export function timingOf(cron: CronJob, schedule: Schedule, now: number): Timing {
  const recent = mostRecent(cron, schedule, now, true)
  if ('problem' in recent) return recent
  const { time, missed } = recent
  const next = untilNext(cron, schedule, now)
  return { ...(time === undefined ? {} : { time }), many: missed > MANY, next }
}

interface Recent {
  readonly earliest: number
  readonly time?: number
  /** The approximate number of missed schedules. */
  readonly missed: number
}

function mostRecent(
  cron: CronJob,
  schedule: Schedule,
  now: number,
  withDeadline: boolean,
): Recent | { readonly problem: string } {
  const { startingDeadlineSeconds, timeZone } = cron.spec
  let earliest = parseTime(cron.status?.lastScheduleTime ?? cron.metadata.creationTimestamp)
  if (withDeadline && startingDeadlineSeconds !== undefined) {
    earliest = Math.max(earliest, now - startingDeadlineSeconds * 1000)
  }
  const after = (time: number): number | undefined => nextTime(schedule, time, timeZone)
  const first = after(earliest)
  const second = first === undefined ? undefined : after(first)
  if (first === undefined || second === undefined) {
    return { problem: 'spec.schedule matches no date in a period of five years; correct its day and month' }
  }
  if (now < first) return { earliest, missed: 0 }
  if (now < second) return { earliest, time: first, missed: 0 }
  const interval = second - first
  const missed = Math.floor((now - first) / interval) + 1
  const time = findLatest(after, first + (missed - 2) * interval, now)
  return { earliest, missed, ...(time === undefined ? {} : { time }) }
}

/** Returns the last due time in an interval. It bisects, because an irregular schedule can be due every minute for months. */
function findLatest(after: (time: number) => number | undefined, from: number, until: number): number | undefined {
  const findDue = (time: number): number | undefined => {
    const next = after(time)
    return next !== undefined && next <= until ? next : undefined
  }
  let latest = findDue(from)
  // No due time lies between `high` and `until`.
  let high = until
  while (latest !== undefined) {
    const next = findDue(latest)
    if (next === undefined) break
    const middle = (next + high) / 2
    const later = findDue(middle)
    if (later === undefined) high = middle
    latest = later ?? next
  }
  return latest
}

function untilNext(cron: CronJob, schedule: Schedule, now: number): number {
  const recent = mostRecent(cron, schedule, now, false)
  let from = now
  if (!('problem' in recent)) from = recent.time ?? (recent.missed === 0 ? recent.earliest : now)
  return Math.max(0, (nextTime(schedule, from, cron.spec.timeZone) ?? now) - now) + AFTER_DUE
}

/** Whether the starting deadline of a due time has passed. */
export function isTooLate({ spec }: CronJob, due: number, now: number): boolean {
  return spec.startingDeadlineSeconds !== undefined && due + spec.startingDeadlineSeconds * 1000 < now
}

/** The same due time always gives the same name, so that no job is created twice. */
export function jobName(cron: CronJob, due: number): string {
  return `${cron.metadata.name!}-${Math.floor(due / 60_000)}`
}

/** RFC 3339 in the zone of the CronJob. */
export function zonedTimestamp(due: number, zone: string | undefined): string {
  const offset = offsetAt(zone ?? 'UTC', due)
  if (offset === 0) return timestamp(due)
  const minutes = Math.abs(Math.trunc(offset / 60_000))
  const two = (value: number): string => String(value).padStart(2, '0')
  const text = timestamp(due + offset).slice(0, -1)
  return `${text}${offset < 0 ? '-' : '+'}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`
}
