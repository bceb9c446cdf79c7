/** Values of expressions as JSON. */
import { ObjectValue } from './library/mutation.ts'
import { CidrValue, IpValue } from './library/net.ts'
import { QuantityValue } from './library/quantity.ts'
import { formatDuration, formatTimestamp } from './time.ts'
import { Bytes, CelMap, Double, Duration, List, Optional, Timestamp, Uint } from './values.ts'
import { CONTAINER_BYTES, DecodeBudget, SCALAR_BYTES, measureString } from '../codec/decoded-size.ts'

/** Deeper values are truncated. No value that is written into an object nests that deep. */
const MAX_DEPTH = 200

/**
 * JSON of a result: ints beyond 2^53 are raw JSON numbers, bytes are base64, timestamps and durations are strings, an
 * absent optional is null, objects of mutations are objects. Undefined for values without a JSON form: types, most
 * values of libraries.
 *
 * @throws DecodedSizeError, because a result can refer to one value many times at no cost
 */
export function toJson(value: unknown, budget = new DecodeBudget('the result of the expression')): unknown {
  return convert(value, budget, 0)
}

function convert(value: unknown, budget: DecodeBudget, depth: number): unknown {
  budget.charge(weigh(value))
  switch (typeof value) {
    case 'string':
    case 'boolean':
    case 'number':
      return value
    case 'bigint':
      return JSON.rawJSON(String(value))
    case 'object':
      return value === null || depth > MAX_DEPTH ? null : boxed(value, budget, depth)
    default:
      return undefined
  }
}

function weigh(value: unknown): number {
  if (typeof value === 'string') return SCALAR_BYTES + measureString(value)
  if (value instanceof Bytes) return SCALAR_BYTES + (value.value.length * 4) / 3
  return typeof value === 'object' ? CONTAINER_BYTES : SCALAR_BYTES
}

function boxed(value: object, budget: DecodeBudget, depth: number): unknown {
  if (value instanceof Double) return Number.isFinite(value.value) ? value.value : String(value.value)
  if (value instanceof Uint) return toJson(value.value <= 9007199254740991n ? Number(value.value) : value.value)
  if (value instanceof Bytes) return Buffer.from(value.value).toString('base64')
  if (value instanceof Timestamp) return formatTimestamp(value)
  if (value instanceof Duration) return formatDuration(value)
  if (value instanceof Optional) return value.present ? convert(value.value, budget, depth + 1) : null
  if (value instanceof List) {
    const items: unknown[] = []
    for (let i = 0; i < value.length; i++) items.push(convert(value.at(i), budget, depth + 1) ?? null)
    return items
  }
  if (value instanceof CelMap) {
    const entries = value
      .keys()
      .map((key) => [keyText(key, budget), convert(value.get(key), budget, depth + 1) ?? null] as const)
    return Object.fromEntries(entries)
  }
  if (value instanceof ObjectValue) {
    return Object.fromEntries(
      Array.from(
        value.fields,
        ([key, one]) => [keyText(key, budget), convert(one, budget, depth + 1) ?? null] as const,
      ),
    )
  }
  return value instanceof IpValue || value instanceof CidrValue || value instanceof QuantityValue
    ? value.toString()
    : undefined
}

function keyText(key: unknown, budget: DecodeBudget): string {
  budget.charge(weigh(key))
  return key instanceof Uint || key instanceof Double ? String(key.value) : String(key)
}
