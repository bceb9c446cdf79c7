/** Validates `spec.sleep` and computes its times. Pure. */
import { timestamp } from '../../machinery/codec/times.ts'
import { parseDurationMs } from '../../machinery/duration.ts'
import { nextTime, parseSchedule, type Schedule } from '../../machinery/schedule/schedule.ts'
import { isZone } from '../../machinery/schedule/zone.ts'
import { InvalidFieldError } from '../api/errors.ts'
import type { NextSleep, SleepSpec } from '../api/sleep.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'

type ScheduleField = 'schedule' | 'wakeSchedule'

const EXAMPLES = { schedule: '0 20 * * 1-5', wakeSchedule: '0 8 * * 1-5' }
const MINUTE_MS = 60_000

/** Returns Infinity if the cluster never sleeps for being idle. */
export function getIdleLimitMs({ afterIdle = '0' }: SleepSpec = {}): number {
  return parseDurationMs(afterIdle) || Infinity
}

export function maySleep(sleep: SleepSpec | undefined): boolean {
  return getIdleLimitMs(sleep) !== Infinity || Boolean(sleep?.schedule)
}

/** @throws InvalidSpecError */
export function validateSleep({ sleep, nodes = 'shared' }: Partial<VirtualClusterSpec>, now: number): void {
  if (sleep === undefined) return
  if (sleep.afterIdle !== undefined && parseDurationMs(sleep.afterIdle) === undefined)
    throw new InvalidFieldError(
      'sleep.afterIdle',
      (field) => `${field}: "${sleep.afterIdle}" is negative or not a duration; write one such as 30m or 2h`,
    )
  if (sleep.timeZone !== undefined && !isZone(sleep.timeZone))
    throw new InvalidFieldError(
      'sleep.timeZone',
      (field) => `${field}: "${sleep.timeZone}" is not a time zone; use an IANA name such as Europe/Berlin`,
    )
  computeNextSleep(sleep, undefined, now)
  computeNextWake(sleep, undefined, now)
  if (nodes !== 'shared' && maySleep(sleep))
    throw new InvalidFieldError(
      'sleep',
      (field) =>
        `${field} cannot be used with spec.nodes: ${nodes}, because the cluster's own nodes need its API server; remove it, or set afterIdle to "0" and schedule to "" if a class supplies it`,
      ['nodes'],
    )
}

/** Returns `status.nextSleep`. @throws InvalidSpecError */
export const computeNextSleep = (
  sleep: SleepSpec | undefined,
  previous: NextSleep | undefined,
  now: number,
): NextSleep | undefined => computeNext(sleep ?? {}, 'schedule', previous, now)

/** Returns `status.nextWake`. @throws InvalidSpecError */
export const computeNextWake = (
  sleep: SleepSpec | undefined,
  previous: NextSleep | undefined,
  now: number,
): NextSleep | undefined => computeNext(sleep ?? {}, 'wakeSchedule', previous, now)

/** Keeps a time that was computed from the same schedule, even if it has passed, unless the other schedule overrules it. */
function computeNext(
  sleep: SleepSpec,
  field: ScheduleField,
  previous: NextSleep | undefined,
  now: number,
): NextSleep | undefined {
  const { [field]: schedule = '', timeZone = 'UTC' } = sleep
  if (schedule === '') return undefined
  const isKnown = previous?.schedule === schedule && previous.timeZone === timeZone
  if (isKnown && !isOverruled(sleep, field, Date.parse(previous.time), now)) return previous
  const parsed = parseSchedule(schedule)
  const time = 'problem' in parsed ? undefined : nextTime(parsed.schedule, now, timeZone)
  if (time !== undefined) return { time: timestamp(time), schedule, timeZone }
  const problem = 'problem' in parsed ? parsed.problem : 'it names no date that exists'
  throw new InvalidFieldError(
    `sleep.${field}`,
    (name) => `${name}: "${schedule}" is invalid: ${problem}; write a cron schedule such as "${EXAMPLES[field]}"`,
  )
}

/** If times of both schedules have passed, as while the manager was down, the latest one counts. A wake wins a tie. */
function isOverruled(sleep: SleepSpec, field: ScheduleField, dueAt: number, now: number): boolean {
  if (dueAt > now) return false
  const isWake = field === 'wakeSchedule'
  const other = parseCalendar(isWake ? sleep.schedule : sleep.wakeSchedule)
  if (other === undefined) return false
  const own = parseCalendar(sleep[field])
  const latest = own === undefined ? dueAt : findLatest(own, dueAt, now, sleep.timeZone)
  return (nextTime(other, isWake ? latest : latest - 1, sleep.timeZone) ?? Infinity) <= now
}

/** Returns undefined for `@every`, which counts from the last sleep or wake and so has no missed times. */
function parseCalendar(text = ''): Schedule | undefined {
  const parsed = parseSchedule(text)
  return 'problem' in parsed || 'every' in parsed.schedule ? undefined : parsed.schedule
}

/** Returns the last time of a schedule up to `now`, or `first`. A bisection bounds the work after a long outage. */
function findLatest(schedule: Schedule, first: number, now: number, zone: string | undefined): number {
  let latest = first
  for (let end = now; end - latest >= MINUTE_MS;) {
    const middle = Math.floor((latest + end) / 2)
    const next = nextTime(schedule, middle, zone) ?? Infinity
    if (next <= now) latest = next
    else end = middle
  }
  return latest
}
