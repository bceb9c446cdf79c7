/**
 * Decides when a virtual cluster has expired. The stored time of expiry becomes a deadline on the monotonic clock, and the
 * cluster expires only when that deadline and the clock of the host's API server agree. Every doubt postpones the expiry.
 */
import { timestamp } from '../../../machinery/codec/times.ts'
import { KEEP_UNTIL_ANNOTATION, parseTtl, type ExpiryStatus } from '../../api/ttl.ts'
import { CLUSTER_NAME_LABEL, type VirtualCluster } from '../../api/virtual-cluster.ts'
import type { Uptime } from './uptime.ts'

/** Smaller differences between clocks are caused by rounding and latency. */
export const CLOCK_TOLERANCE_MS = 5000
/** The host's timestamps are truncated to this unit. */
const HOST_RESOLUTION_MS = 1000
/** The warning precedes the expiry by a quarter of the time to live, and by at most this. */
const MAX_NOTICE_MS = 3_600_000
/** A manager that finds a cluster overdue still warns, and waits for at most this long. */
const MAX_GRACE_MS = 300_000
const RFC_3339 = /^[0-8]\d{3}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[-+]\d\d:\d\d)$/

/** The three clocks at one moment, in milliseconds. */
export interface ClockReading {
  readonly host: number
  readonly local: number
  readonly steady: number
  readonly uptime: Uptime
}

export interface Countdown {
  readonly status: ExpiryStatus
  /** On the host's clock. A clock that is set back never moves the expiry before this time. */
  readonly earliest: number
  /** On the monotonic clock, like `warnedAt`. */
  readonly deadline: number
  readonly warnedAt?: number
}

export interface Decision {
  readonly countdown: Countdown
  readonly action: 'wait' | 'warn' | 'delete'
  /** When to decide again, on the monotonic clock. */
  readonly next: number
}

/** Whether a countdown was computed from the object as it is now. */
export function isUpToDate({ status }: Countdown, object: VirtualCluster, hold: string | undefined): boolean {
  const keepUntil = object.metadata.annotations?.[KEEP_UNTIL_ANNOTATION]
  return (
    status.ttl === object.spec.ttl &&
    status.keepUntil === keepUntil &&
    status.suspended === (hold ?? explainSuspension(object))
  )
}

/**
 * @param object has a `spec.ttl` that is a duration
 * @param hold a reason to suspend the expiry that the object alone does not show
 */
export function decide(
  object: VirtualCluster,
  previous: Countdown | undefined,
  clocks: ClockReading,
  hold?: string,
): Decision {
  const known = previous?.status.ttl === object.spec.ttl ? previous : undefined
  const followed = follow(known ?? start(object, clocks), clocks)
  const countdown = recordUptime(
    applyExtension(followed, object, clocks, hold ?? explainSuspension(object)),
    clocks.uptime,
  )
  const { status, deadline, warnedAt } = countdown
  const { steady, host } = clocks
  if (status.suspended !== undefined) return { countdown, action: 'wait', next: Infinity }
  const noticeMs = Math.min(MAX_NOTICE_MS, parseTtl(status.ttl)! / 4)
  if (steady < deadline - noticeMs) return { countdown, action: 'wait', next: deadline - noticeMs }
  const due = Math.max(deadline, (warnedAt ?? steady) + Math.min(MAX_GRACE_MS, noticeMs))
  if (warnedAt === undefined) return { countdown: { ...countdown, warnedAt: steady }, action: 'warn', next: due }
  if (steady < due) return { countdown, action: 'wait', next: due }
  const action = host < Date.parse(status.time) ? 'wait' : 'delete'
  return { countdown, action, next: steady + HOST_RESOLUTION_MS }
}

/** Continues with the time in the status, or starts to count if `spec.ttl` is new. */
function start({ spec, status, metadata }: VirtualCluster, { host, local, steady, uptime }: ClockReading): Countdown {
  const ttl = spec.ttl!
  const ttlMs = parseTtl(ttl)!
  if (status?.expiry?.ttl !== ttl) {
    const earliest = host + HOST_RESOLUTION_MS + ttlMs
    return { status: { ttl, time: timestamp(earliest) }, earliest, deadline: steady + earliest - host }
  }
  // A backup tool may have restored the status of an older object.
  const earliest = Math.max(Date.parse(status.expiry.time), Date.parse(metadata.creationTimestamp!) + ttlMs)
  const recorded = status.expiry.uptime
  const counted = recorded?.counter === uptime.counter ? recorded.seconds * 1000 - uptime.offsetMs : -Infinity
  const deadline = Math.max(counted, steady + earliest - Math.min(host, local))
  return { status: { ...status.expiry, time: timestamp(earliest) }, earliest, deadline }
}

/** Puts the deadline into the status in a form that the next manager can use without a wall clock. */
function recordUptime(countdown: Countdown, { counter, offsetMs }: Uptime): Countdown {
  const seconds = Math.ceil(Math.round(countdown.deadline + offsetMs) / 1000)
  return { ...countdown, status: { ...countdown.status, uptime: { counter, seconds } } }
}

/** Accounts for a jump of the host's clock. The status follows it, so that the next manager has the same time left. */
function follow(countdown: Countdown, { host, steady }: ClockReading): Countdown {
  const { status, earliest, deadline } = countdown
  const projected = host + deadline - steady
  if (projected < earliest - CLOCK_TOLERANCE_MS)
    return { status: { ...status, time: timestamp(earliest) }, earliest, deadline: steady + earliest - host }
  if (Math.abs(projected - Date.parse(status.time)) <= CLOCK_TOLERANCE_MS) return countdown
  return { ...countdown, status: { ...status, time: timestamp(Math.max(projected, earliest)) } }
}

function applyExtension(
  countdown: Countdown,
  object: VirtualCluster,
  { host, local, steady }: ClockReading,
  suspended: string | undefined,
): Countdown {
  const keepUntil = object.metadata.annotations?.[KEEP_UNTIL_ANNOTATION]
  const { ttl, time } = countdown.status
  const status = { ttl, time, ...(keepUntil !== undefined && { keepUntil }), ...(suspended && { suspended }) }
  const earliest = keepUntil === countdown.status.keepUntil ? undefined : parseTime(keepUntil)
  if (earliest !== undefined && earliest > Date.parse(time)) {
    const deadline = Math.max(countdown.deadline, steady + earliest - Math.min(host, local))
    return { status: { ...status, time: timestamp(earliest) }, earliest, deadline }
  }
  // The end of a suspension needs a new warning.
  if (suspended !== undefined) return { status, earliest: countdown.earliest, deadline: countdown.deadline }
  return { ...countdown, status }
}

function parseTime(text = ''): number | undefined {
  const time = RFC_3339.test(text) ? Date.parse(text) : Number.NaN
  return Number.isNaN(time) ? undefined : time
}

function explainSuspension({ metadata: { labels, annotations } }: VirtualCluster): string | undefined {
  if (labels?.[CLUSTER_NAME_LABEL] !== undefined)
    return 'spec.ttl has no effect on the control plane of a Cluster API Cluster, which would be recreated empty; delete the Cluster instead'
  const keepUntil = annotations?.[KEEP_UNTIL_ANNOTATION]
  if (keepUntil === undefined || parseTime(keepUntil) !== undefined) return undefined
  return `the annotation ${KEEP_UNTIL_ANNOTATION} is not a time such as 2030-01-31T18:00:00Z; correct or remove it`
}
