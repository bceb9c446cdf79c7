/** List and map literals, and constants. */
import { Context } from '../context.ts'
import { goValue } from '../go-format.ts'
import { MutableList, MutableMap } from '../mutable.ts'
import { CelMap, Double, Failure, List, Optional, Uint, ValueMap, normalizeInt } from '../values.ts'
import { PlanError, quietContext } from './steps.ts'
import type { Eval, Node } from './steps.ts'

export function mutable(value: unknown): unknown {
  if (value instanceof List && value.length === 0) return new MutableList()
  if (value instanceof CelMap && value.size === 0) return new MutableMap()
  return value
}

export function immutable(value: unknown): unknown {
  if (value instanceof MutableList) return value.freeze()
  if (value instanceof MutableMap) return value.freeze()
  return value
}

export function constantOf(run: Eval): Node {
  const value = run(quietContext())
  if (value instanceof Failure) throw new PlanError(value.message)
  return { kind: 'constant', value }
}

/** Evaluates elements into a list; a failure ends it. */
export function fill(
  c: Context,
  runs: readonly Eval[],
  optionals: readonly boolean[] | undefined,
  items: unknown[],
): Failure | undefined {
  for (let i = 0; i < runs.length; i++) {
    let value = runs[i]!(c)
    if (value instanceof Failure) return value
    if (optionals?.[i] === true) {
      if (!(value instanceof Optional)) {
        return new Failure(`cannot initialize optional list element from non-optional value ${goValue(value)}`)
      }
      if (!value.present) continue
      value = value.value
    }
    items.push(value)
  }
  return undefined
}

export function makeMap(
  c: Context,
  runs: readonly { readonly key: Eval; readonly value: Eval; readonly optional: boolean }[],
): ValueMap | Failure {
  const map = new ValueMap()
  for (const { key: readKey, value: readValue, optional } of runs) {
    const key = readKey(c)
    if (key instanceof Failure) return key
    let value = readValue(c)
    if (value instanceof Failure) return value
    if (optional) {
      if (!(value instanceof Optional)) return notOptionalEntry(key, value)
      if (!value.present) {
        map.delete(key)
        continue
      }
      value = value.value
    }
    map.set(key, value)
  }
  return map
}

export function notOptionalEntry(key: unknown, value: unknown): Failure {
  return new Failure(`cannot initialize optional entry '${goValue(key)}' from non-optional value ${goValue(value)}`)
}

/** Elements of constant lists that `in` can look up. */
export function membershipKey(value: unknown): unknown {
  switch (typeof value) {
    case 'string':
      return `s${value}`
    case 'boolean':
    case 'number':
    case 'bigint':
      return value
    default:
      if (value instanceof Uint) return normalizeInt(value.value)
      if (!(value instanceof Double) || Number.isNaN(value.value)) return undefined
      return Number.isInteger(value.value) ? normalizeInt(BigInt(value.value)) : `d${value.value}`
  }
}
