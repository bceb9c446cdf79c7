/** Picks the failed alternative that best explains a failure: upstream reports the one with the most checks. */
import { isObject } from '../json-value.ts'
import { own } from './props.ts'
import type { SchemaProps } from './props.ts'
import type { WorkBudget } from '../work-budget.ts'

/** The index of the first alternative that checks the largest part of the value. */
export function bestOf(alternatives: readonly SchemaProps[], value: unknown, budget: WorkBudget): number {
  let best = 0
  let most = -1
  for (const [i, schema] of alternatives.entries()) {
    const count = matchCount(schema, value, budget)
    if (count > most) [best, most] = [i, count]
  }
  return best
}

/** As go-openapi counts: one for each validator that applies, some of which count themselves. */
function matchCount(schema: SchemaProps, value: unknown, budget: WorkBudget): number {
  budget.charge(1)
  if (value === null || value === undefined) return 1
  // The properties' validator, the enumeration's, and the value itself.
  let count = 4
  for (const one of schema.allOf ?? []) count += matchCount(one, value, budget)
  for (const several of [schema.anyOf, schema.oneOf]) {
    if (several !== undefined) count += Math.max(0, ...several.map((one) => matchCount(one, value, budget)))
  }
  const { format = '', items } = schema
  if (typeof value === 'string') return count + (format === '' ? 1 : 4)
  if (format !== '') count++
  if (Array.isArray(value)) {
    count += 2
    if (items !== undefined) for (const item of value) count += matchCount(items, item, budget)
  } else if (isObject(value)) {
    count++
    for (const [name, property] of Object.entries(schema.properties ?? {})) {
      budget.charge(4)
      if (Object.hasOwn(value, name)) count += matchCount(property, own(value, name), budget)
    }
  } else if (typeof value !== 'boolean') count += 2
  return count
}
