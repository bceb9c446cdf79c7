/**
 * Human-readable ages as `apimachinery/pkg/util/duration` and the printers format them, and the parser of all
 * durations that users write.
 */

/** The larger unit, and the smaller one when it is not zero. */
function pair(large: number, unit: string, small: number, smallUnit: string): string {
  return small === 0 ? `${large}${unit}` : `${large}${unit}${small}${smallUnit}`
}

/** A duration in milliseconds with two or three significant figures: `45s`, `3m10s`, `5d2h`, `2y30d`. */
export function humanDuration(milliseconds: number): string {
  const seconds = Math.trunc(milliseconds / 1000)
  if (seconds < -1) return '<invalid>'
  if (seconds < 0) return '0s'
  if (seconds < 120) return `${seconds}s`
  const minutes = Math.trunc(seconds / 60)
  if (minutes < 10) return pair(minutes, 'm', seconds % 60, 's')
  if (minutes < 180) return `${minutes}m`
  const hours = Math.trunc(minutes / 60)
  if (hours < 8) return pair(hours, 'h', minutes % 60, 'm')
  if (hours < 48) return `${hours}h`
  const days = Math.trunc(hours / 24)
  if (hours < 24 * 8) return pair(days, 'd', hours % 24, 'h')
  if (hours < 24 * 365 * 2) return `${days}d`
  const years = Math.trunc(days / 365)
  return hours < 24 * 365 * 8 ? pair(years, 'y', days % 365, 'd') : `${years}y`
}

/** The age of a moment (RFC 3339) at `now` (milliseconds); `<unknown>` when there is none. */
export function ageOf(timestamp: string | null | undefined, now: number): string {
  if (timestamp === null || timestamp === undefined || timestamp === '') return '<unknown>'
  const then = Date.parse(timestamp)
  return Number.isNaN(then) ? '<unknown>' : humanDuration(now - then)
}

const UNIT_MS: Readonly<Record<string, number>> = {
  d: 86_400_000,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
  ms: 1,
  us: 1e-3,
  µs: 1e-3,
  ns: 1e-6,
}
const MAX_DURATION_LENGTH = 64

/** One or more numbers with a unit each, for the `pattern` of a schema. */
export const DURATION_PATTERN = `([0-9]+([.][0-9]*)?(${Object.keys(UNIT_MS).join('|')}))+`
const DURATION = new RegExp(`^${DURATION_PATTERN}$`)

/** Returns a duration such as `7d`, `1.5h`, `1m30s` or `0` in milliseconds, and undefined for other text. */
export function parseDurationMs(text: string): number | undefined {
  if (text === '0') return 0
  if (text.length > MAX_DURATION_LENGTH || !DURATION.test(text)) return undefined
  let sum = 0
  for (const [, number, unit] of text.matchAll(/([0-9.]+)([^0-9.]+)/g)) sum += Number(number) * UNIT_MS[unit!]!
  // Whole nanoseconds, because 1.1 times an hour is not exact in floating point.
  return Math.round(sum * 1e6) / 1e6
}

/** Parses a duration of the Kubernetes API, which has the units of Go and therefore no days. */
export function goDuration(text: string): number | undefined {
  return text.includes('d') ? undefined : parseDurationMs(text)
}
