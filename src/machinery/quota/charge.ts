/** Checks whether a write fits a namespace's ResourceQuotas, and computes the new usage. Pure. */
import { put } from '../json-value.ts'
import type { KubeObject } from '../object.ts'
import { quantities, type Quantities } from '../pod-resources.ts'
import type { Quantity } from '../quantity.ts'
import { addQuantities, compareQuantities, formatQuantity, signOf, subtractQuantities } from '../quantity.ts'
import { scopesOf } from './scopes.ts'
import { findNegativeNames, type Evaluator } from './usage.ts'
import { chargeWork, type Cost } from '../work-budget.ts'

const NAMES: Cost = { cause: 'comparing resource names', fix: 'use fewer quotas or fewer names in spec.hard' }

export type Charge =
  /** The reason for the rejection, as a message. */
  | { readonly rejected: string }
  /** Quotas with new `status.used`; those that the write does not touch are left out. */
  | { readonly quotas: readonly KubeObject[] }

/** Whether the quota, by its status, limits something that the object has. */
export function quotaAppliesTo(quota: KubeObject, evaluator: Evaluator, object: KubeObject): boolean {
  const limited = Object.keys((quota['status']?.hard ?? {}) as object)
  chargeWork(10 * limited.length, NAMES)
  return (
    limited.some((name) => evaluator.covers(name)) && scopesOf(quota).every((scope) => evaluator.fits(scope, object))
  )
}

/** `old` is the stored object, for updates. */
export function charge(
  quotas: readonly KubeObject[],
  evaluator: Evaluator,
  object: KubeObject,
  old: KubeObject | undefined,
  now: number,
): Charge {
  const about = quotas.filter((quota) => quotaAppliesTo(quota, evaluator, object))
  if (about.length === 0) return { quotas: [] }
  for (const quota of about) {
    const rejected = unready(quota, evaluator, object)
    if (rejected !== undefined) return { rejected }
  }
  const usage = evaluator.usage(object, now)
  const negative = findNegativeNames(usage)
  if (negative.length > 0) {
    return { rejected: `quota usage is negative for resource(s): ${negative.toSorted().join(',')}` }
  }
  const more = old === undefined ? usage : increase(usage, evaluator.usage(old, now))
  const changed: KubeObject[] = []
  for (const quota of about) {
    // An object that the quota did not cover before is charged in full.
    const delta = old === undefined || quotaAppliesTo(quota, evaluator, old) ? more : usage
    const next = chargeOne(quota, delta)
    if (typeof next === 'string') return { rejected: next }
    if (next !== undefined) changed.push(next)
  }
  return { quotas: changed }
}

/** Why the quota cannot decide about the object. */
function unready(quota: KubeObject, evaluator: Evaluator, object: KubeObject): string | undefined {
  const names = Object.keys((quota['status']?.hard ?? {}) as object).filter((name) => evaluator.covers(name))
  const { name } = quota.metadata
  const missing = evaluator.missing?.(new Set(names), object)
  if (missing !== undefined) return `failed quota: ${name}: ${missing}`
  const used = quota['status']?.used ?? {}
  if (names.every((one) => Object.hasOwn(used, one))) return undefined
  return `status unknown for quota: ${name}, resources: ${names.toSorted().join(',')}`
}

/** Returns the updated quota, undefined if nothing changes, or a message if the quota would be exceeded. */
function chargeOne(quota: KubeObject, delta: Quantities): KubeObject | string | undefined {
  const { status } = quota
  // A quota may have thousands of resource names, but a write affects only a few.
  const hard = named(status?.hard, delta)
  const used = named(status?.used, delta)
  const next = new Map<string, Quantity>()
  const exceeded: string[] = []
  const requested = new Map<string, Quantity>()
  for (const [name, amount] of delta) {
    const limit = hard.get(name)
    if (limit === undefined || signOf(amount) === 0) continue
    requested.set(name, amount)
    const known = used.get(name)
    const sum = known === undefined ? amount : addQuantities(known, amount)
    next.set(name, sum)
    if (compareQuantities(sum, limit) > 0) exceeded.push(name)
  }
  if (exceeded.length > 0) {
    const show = (amounts: Quantities): string =>
      exceeded
        .toSorted()
        .flatMap((name) => (amounts.has(name) ? [`${name}=${formatQuantity(amounts.get(name)!)}`] : []))
        .join(',')
    const { name } = quota.metadata
    return `exceeded quota: ${name}, requested: ${show(requested)}, used: ${show(used)}, limited: ${show(hard)}`
  }
  if (requested.size === 0) return undefined
  return { ...quota, status: { ...status, used: { ...status?.used, ...formatAmounts(next) } } }
}

/** The amounts of those names that are in `of`. */
function named(amounts: Readonly<Record<string, string>> | undefined, of: Quantities): Quantities {
  const found: Record<string, string> = {}
  if (amounts === undefined) return quantities(found)
  chargeWork(of.size, NAMES)
  for (const name of of.keys()) if (Object.hasOwn(amounts, name)) put(found, name, amounts[name]!)
  return quantities(found)
}

/** Returns the amounts that increased, as differences. */
function increase(now: Quantities, before: Quantities): Quantities {
  const out = new Map<string, Quantity>()
  for (const [name, amount] of now) {
    const known = before.get(name)
    const difference = known === undefined ? amount : subtractQuantities(amount, known)
    if (signOf(difference) > 0) out.set(name, difference)
  }
  return out
}

/** Formats amounts for a quota's status. */
export function formatAmounts(amounts: Quantities): Record<string, string> {
  return Object.fromEntries([...amounts].map(([name, amount]) => [name, formatQuantity(amount)]))
}
