/** Matches one label selector with many objects. A match takes time in proportion to the selector or the labels, whichever is smaller. */
import type { StringMap } from '../object.ts'
import { matchesLabels, type LabelRequirement, type LabelSelector } from './labels.ts'

/** Up to this many requirements and values, a selector is evaluated as it is. */
const MAX_PLAIN_PARTS = 16

/** All requirements on one key. */
interface Constraint {
  isRequired: boolean
  /** Undefined allows every value. */
  allowed: ReadonlySet<string> | undefined
  denied: Set<string> | undefined
  gt: LabelRequirement | undefined
  lt: LabelRequirement | undefined
}

const NO_VALUES: ReadonlySet<string> = new Set()

/** Thousands of watches may test one object, and listing many keys is slow. */
const longKeyLists = new WeakMap<StringMap, readonly string[]>()

function listKeys(labels: StringMap): readonly string[] {
  const keys = longKeyLists.get(labels) ?? Object.keys(labels)
  if (keys.length > MAX_PLAIN_PARTS) longKeyLists.set(labels, keys)
  return keys
}

export function compileLabelMatcher(selector: LabelSelector): (labels: StringMap | undefined) => boolean {
  const parts = selector.requirements.reduce((sum, { values }) => sum + 1 + values.length, 0)
  return parts <= MAX_PLAIN_PARTS ? matchesLabels.bind(undefined, selector) : compileByKey(selector.requirements)
}

function compileByKey(requirements: readonly LabelRequirement[]): (labels: StringMap | undefined) => boolean {
  const constraints = new Map<string, Constraint>()
  for (const requirement of requirements) {
    const constraint = constraints.get(requirement.key) ?? {
      isRequired: false,
      allowed: undefined,
      denied: undefined,
      gt: undefined,
      lt: undefined,
    }
    constraints.set(requirement.key, constraint)
    narrow(constraint, requirement)
  }
  const required = constraints.values().reduce((count, { isRequired }) => count + Number(isRequired), 0)
  return (given) => {
    const labels = given ?? {}
    const keys = listKeys(labels)
    let found = 0
    for (const key of keys.length < constraints.size ? keys : constraints.keys()) {
      const constraint = constraints.get(key)
      if (constraint === undefined || !Object.hasOwn(labels, key)) continue
      const { isRequired, allowed, denied, gt, lt } = constraint
      if (allowed?.has(labels[key]!) === false || denied?.has(labels[key]!) === true) return false
      for (const bound of [gt, lt])
        if (bound !== undefined && !matchesLabels({ requirements: [bound] }, labels)) return false
      if (isRequired) found++
    }
    return found === required
  }
}

function narrow(constraint: Constraint, requirement: LabelRequirement): void {
  const { operator, values } = requirement
  if (operator === '!') constraint.allowed = NO_VALUES
  else if (operator === 'notin' || operator === '!=')
    for (const value of values) (constraint.denied ??= new Set()).add(value)
  else {
    constraint.isRequired = true
    if (operator === 'gt' || operator === 'lt') {
      const known = constraint[operator]
      // The stricter bound satisfies the other one.
      const isStricter = known === undefined || matchesLabels({ requirements: [known] }, { [known.key]: values[0]! })
      if (isStricter) constraint[operator] = requirement
    } else if (operator !== 'exists')
      constraint.allowed = new Set(values.filter((value) => constraint.allowed?.has(value) !== false))
  }
}
