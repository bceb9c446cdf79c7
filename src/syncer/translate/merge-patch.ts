/** Computes the JSON merge patch (RFC 7386) between two values, or undefined if they are equal. */
import { equalJson } from '../../machinery/equality.ts'
import { isObject, own } from '../../machinery/json-value.ts'

export function mergeDiff(from: unknown, to: unknown): unknown {
  if (equalJson(from, to)) return undefined
  if (!isObject(from) || !isObject(to)) return to ?? null
  const out: Record<string, unknown> = Object.create(null) as Record<string, unknown>
  for (const key of Object.keys(to)) {
    const change = mergeDiff(own(from, key), to[key])
    if (change !== undefined) out[key] = change
  }
  for (const key of Object.keys(from)) if (from[key] !== undefined && own(to, key) === undefined) out[key] = null
  return out
}
