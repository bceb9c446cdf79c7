/** Computes the JSON merge patch (RFC 7386) between two values, or undefined if they are equal. */
import { equalJson } from '../../machinery/equality.ts'

export function mergeDiff(from: unknown, to: unknown): unknown {
  if (equalJson(from, to)) return undefined
  if (!isPlainObject(from) || !isPlainObject(to)) return to ?? null
  const out: Record<string, unknown> = Object.create(null) as Record<string, unknown>
  for (const key of Object.keys(to)) {
    const change = mergeDiff(getOwnProperty(from, key), to[key])
    if (change !== undefined) out[key] = change
  }
  for (const key of Object.keys(from))
    if (from[key] !== undefined && getOwnProperty(to, key) === undefined) out[key] = null
  return out
}

/** Reads own properties only, because a key such as `toString` is ordinary data. */
function getOwnProperty(of: Record<string, unknown>, key: string): unknown {
  return Object.hasOwn(of, key) ? of[key] : undefined
}

function isPlainObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
