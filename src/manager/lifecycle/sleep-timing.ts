/** Validates `spec.sleep` and computes its times. Pure. */
import { timestamp } from '../../machinery/codec/times.ts'
import { parseDurationMs } from '../../machinery/duration.ts'
import { nextTime, parseSchedule } from '../../machinery/schedule/schedule.ts'
import { isZone } from '../../machinery/schedule/zone.ts'
import { InvalidSpecError } from '../api/errors.ts'
import type { NextSleep, SleepSpec } from '../api/sleep.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'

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
    throw new InvalidSpecError(
      `spec.sleep.afterIdle: "${sleep.afterIdle}" is not a duration; write one such as 30m or 2h`,
    )
  if (sleep.timeZone !== undefined && !isZone(sleep.timeZone))
    throw new InvalidSpecError(
      `spec.sleep.timeZone: "${sleep.timeZone}" is not a time zone; use an IANA name such as Europe/Berlin`,
    )
  computeNextSleep(sleep, undefined, now)
  if (nodes !== 'shared' && maySleep(sleep))
    throw new InvalidSpecError(
      `spec.sleep cannot be used with spec.nodes: ${nodes}, because the cluster's own nodes need its API server; remove it, or set afterIdle to "0" and schedule to "" if a class supplies it`,
    )
}

/** Keeps a time that was computed from the same schedule, even if it has passed. @throws InvalidSpecError */
export function computeNextSleep(
  { schedule = '', timeZone = 'UTC' }: SleepSpec = {},
  previous: NextSleep | undefined,
  now: number,
): NextSleep | undefined {
  if (schedule === '') return undefined
  if (previous?.schedule === schedule && previous.timeZone === timeZone) return previous
  const parsed = parseSchedule(schedule)
  const time = 'problem' in parsed ? undefined : nextTime(parsed.schedule, now, timeZone)
  if (time !== undefined) return { time: timestamp(time), schedule, timeZone }
  const problem = 'problem' in parsed ? parsed.problem : 'it names no date that exists'
  throw new InvalidSpecError(
    `spec.sleep.schedule: "${schedule}" is invalid: ${problem}; write a cron schedule such as "0 20 * * 1-5"`,
  )
}
