/** Computes the JSON merge patch (RFC 7386) between two values, or undefined if they are equal. */
import { equalJson } from '../../machinery/equality.ts'
import { isObject, own } from '../../machinery/json-value.ts'

export const mergeDiff = (from: unknown, to: unknown): unknown => diff(from, to, 0)

/** Comparing first saves allocations. At every level, it would cost the size of a value times its depth. */
const MAX_COMPARED_DEPTH = 4

function diff(from: unknown, to: unknown, depth: number): unknown {
  if (!isObject(from) || !isObject(to)) return equalJson(from, to) ? undefined : (to ?? null)
  if (depth < MAX_COMPARED_DEPTH && equalJson(from, to)) return undefined
  const out: Record<string, unknown> = Object.create(null) as Record<string, unknown>
  for (const key of Object.keys(to)) {
    const change = diff(own(from, key), to[key], depth + 1)
    if (change !== undefined) out[key] = change
  }
  for (const key of Object.keys(from)) if (from[key] !== undefined && own(to, key) === undefined) out[key] = null
  return Object.keys(out).length === 0 ? undefined : out
}
