/** Lookups in lists that a tenant can make long. A search for each item of another such list would be quadratic. */
import { equalJson } from './equality.ts'
import { digestJson } from './json-digest.ts'

/** Up to this length, a search costs less than an index. */
const MAX_SEARCHED_ITEMS = 8

/** Returns a function that finds the first item with a key. */
export function createLookup<T>(
  items: readonly T[] | undefined,
  getKey: (item: T) => string | undefined,
): (key: string | undefined) => T | undefined {
  if (items === undefined || items.length <= MAX_SEARCHED_ITEMS)
    return (key) => items?.find((one) => getKey(one) === key)
  let index: ReadonlyMap<string | undefined, T> | undefined
  return (key) => (index ??= new Map(items.toReversed().map((one) => [getKey(one), one]))).get(key)
}

/** Returns a function that tests whether the list includes a string. */
export function createIncludes(items: readonly string[]): (item: string) => boolean {
  if (items.length <= MAX_SEARCHED_ITEMS) return (item) => items.includes(item)
  let index: ReadonlySet<string> | undefined
  return (item) => (index ??= new Set(items)).has(item)
}

export const createNameLookup = <T extends { readonly name?: string }>(items: readonly T[] | undefined) =>
  createLookup(items, ({ name }) => name)

export const createTypeLookup = <T extends { readonly type: string }>(items: readonly T[] | undefined) =>
  createLookup(items, ({ type }) => type)

/** Returns the items of `wanted` that equal no item of `existing`. */
export function listMissing<T extends object>(wanted: readonly T[], existing: readonly T[]): T[] {
  const moved = wanted.filter((item, i) => !equalJson(item, existing[i]))
  if (Math.min(moved.length, existing.length) <= MAX_SEARCHED_ITEMS)
    return moved.filter((item) => !existing.some((other) => equalJson(item, other)))
  const known = new Set(existing.map(digestJson))
  return moved.filter((item) => !known.has(digestJson(item)))
}
