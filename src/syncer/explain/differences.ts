/** Computes a field-by-field diff of two objects. */
import { equalJson } from '../../machinery/equality.ts'
import { isObject } from '../../machinery/json-value.ts'
import { listMissing } from '../../machinery/lookups.ts'

export interface Difference {
  /** A path such as `spec.containers[web].image`. List items are identified by name if they have one. */
  readonly path: string
  /** Omitted if the field is absent. */
  readonly from?: unknown
  readonly to?: unknown
}

export function diffObjects(from: unknown, to: unknown, path: string): Difference[] {
  if (equalJson(from, to) || (isEmpty(from) && isEmpty(to))) return []
  if (isObject(from) && isObject(to))
    return [...new Set([...Object.keys(from), ...Object.keys(to)])].flatMap((key) =>
      diffObjects(getOwn(from, key), getOwn(to, key), joinFieldPath(path, key)),
    )
  if (Array.isArray(from) && Array.isArray(to)) return diffLists(from, to, path)
  if (Array.isArray(to) && isEmpty(from) && indexByName(to) !== undefined) return diffLists([], to, path)
  return [{ path, ...(from !== undefined && { from }), ...(to !== undefined && { to }) }]
}

/** Appends a key to a field path. */
export function joinFieldPath(path: string, key: string): string {
  return /^[A-Za-z_][\w-]*$/.test(key) ? `${path}.${key}` : `${path}['${key}']`
}

function diffLists(from: readonly unknown[], to: readonly unknown[], path: string): Difference[] {
  const names = [from, to].map(indexByName)
  if (names[0] !== undefined && names[1] !== undefined) {
    const [before, after] = names as [Map<string, unknown>, Map<string, unknown>]
    const renamed = findRenames(before, after)
    const taken = new Set(renamed.values())
    return [...before.keys(), ...[...after.keys()].filter((name) => !before.has(name) && !taken.has(name))].flatMap(
      (name) => diffObjects(before.get(name), after.get(renamed.get(name) ?? name), `${path}[${name}]`),
    )
  }
  if (from.length === to.length) return from.flatMap((one, i) => diffObjects(one, to[i], `${path}[${i}]`))
  const only = (these: readonly unknown[], those: readonly unknown[]): unknown[] =>
    listMissing(
      these.map((one) => [one]),
      those.map((one) => [one]),
    ).map(([one]) => one)
  return [
    ...only(from, to).map((one) => ({ path: `${path}[]`, from: one })),
    ...only(to, from).map((one) => ({ path: `${path}[]`, to: one })),
  ]
}

/** Maps old item names to new ones. Items count as renamed only if as many were removed as added. */
function findRenames(before: ReadonlyMap<string, unknown>, after: ReadonlyMap<string, unknown>): Map<string, string> {
  const gone = [...before.keys()].filter((name) => !after.has(name))
  const added = [...after.keys()].filter((name) => !before.has(name))
  return new Map(gone.length === added.length ? gone.map((name, i) => [name, added[i]!]) : [])
}

/** Indexes items by name. Returns undefined unless every item has a unique name. */
function indexByName(list: readonly unknown[]): Map<string, unknown> | undefined {
  const out = new Map<string, unknown>()
  for (const item of list) {
    const name = isObject(item) ? getOwn(item, 'name') : undefined
    if (typeof name !== 'string' || out.has(name)) return undefined
    out.set(name, item)
  }
  return out
}

const getOwn = (of: Record<string, unknown>, key: string): unknown => (Object.hasOwn(of, key) ? of[key] : undefined)

/** An empty list or map is equivalent to an absent one. */
function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || (typeof value === 'object' && Object.keys(value).length === 0)
}
