/**
 * Fast path for updates that change only values of which the writer is already the sole owner. Most writes of
 * controllers and kubelets qualify, and one walk detects them without building field sets.
 */
import { equalJson } from '../equality.ts'
import { member } from '../json-value.ts'
import type { PathElement } from './element.ts'
import type { FieldNode, FieldSet } from './fieldset/fieldset.ts'
import { isScalar } from './go-format.ts'
import type { ListSchema, MapSchema, Schema } from './schema.ts'
import { UNTYPED, elementOf, fieldSchema } from './schema.ts'
import { hasForms, itemElement, listOf, mapOf } from './walk.ts'

type Members = { readonly [key: string]: unknown }

/** The state of the walk at one path. */
interface Place {
  readonly mine: FieldSet | undefined
  readonly others: readonly FieldSet[]
}

/** Longer lists skip the fast path, because their keys would be compared pairwise. */
const MAX_ITEMS = 16

/**
 * Checks that `now` has the same structure as `old`, and differs only in values that `mine` owns and `others` do not.
 * Returns `same` if nothing differs, and undefined if the check fails or is inconclusive.
 * @param ignored names of metadata members that are not tracked
 */
export function detectValueOnlyUpdate(
  old: Members,
  now: Members,
  schema: Schema,
  mine: FieldSet,
  others: readonly FieldSet[],
  ignored: ReadonlySet<string>,
): 'same' | 'touched' | undefined {
  if (schema.map === undefined || hasForms(schema)) return undefined
  const walk = new Walk(ignored)
  return walk.members(old, now, schema.map, { mine, others }, true) ? walk.result : undefined
}

const NOTHING: ReadonlySet<string> = new Set()

class Walk {
  readonly #ignored: ReadonlySet<string>
  result: 'same' | 'touched' = 'same'

  constructor(ignored: ReadonlySet<string>) {
    this.#ignored = ignored
  }

  /** @param ignored names of members that do not count */
  members(
    old: Members,
    now: Members,
    map: MapSchema,
    place: Place,
    root = false,
    ignored: ReadonlySet<string> = NOTHING,
  ): boolean {
    let count = 0
    for (const key of Object.keys(now)) {
      const b = now[key]
      if (b === undefined || ignored.has(key)) continue
      count++
      const a = member(old, key)
      if (a === b) continue
      if (root && key === 'metadata') {
        if (!this.#metadata(a, b, fieldSchema(map, key), below(place, elementOf(map, key)))) return false
      } else if (a === undefined || !this.#value(a, b, fieldSchema(map, key) ?? UNTYPED, place, elementOf(map, key))) {
        return false
      }
    }
    for (const key of Object.keys(old)) if (old[key] !== undefined && !ignored.has(key)) count--
    return count === 0
  }

  #metadata(old: unknown, now: unknown, schema: Schema | undefined, place: Place): boolean {
    const a = mapOf(old)
    const b = mapOf(now)
    if (a === undefined || b === undefined || schema?.map === undefined) return false
    return this.members(a, b, schema.map, place, false, this.#ignored)
  }

  #value(old: unknown, now: unknown, schema: Schema, place: Place, element: PathElement): boolean {
    if (hasForms(schema) && !(isScalar(old) && isScalar(now))) return equalJson(old, now)
    if (schema.map !== undefined && !schema.map.atomic && !isScalar(old)) {
      const a = mapOf(old)
      const b = mapOf(now)
      if (a === undefined || b === undefined) return equalJson(old, now)
      return this.members(a, b, schema.map, below(place, element))
    }
    if (schema.list !== undefined && !schema.list.atomic && !isScalar(old)) {
      const a = listOf(old)
      const b = listOf(now)
      if (a === undefined || b === undefined) return equalJson(old, now)
      return this.#items(a, b, schema.list, below(place, element))
    }
    return equalJson(old, now) || this.#touch(place, element)
  }

  #items(old: readonly unknown[], now: readonly unknown[], list: ListSchema, place: Place): boolean {
    if (old.length !== now.length || now.length > MAX_ITEMS) return false
    const elements: PathElement[] = []
    for (let i = 0; i < now.length; i++) {
      const element = itemElement(list, now[i])
      if (typeof element === 'string') return false
      if (!hasSameKeys(list, old[i], now[i])) {
        const before = itemElement(list, old[i])
        if (typeof before === 'string' || element.text !== before.text) return false
      }
      for (const other of elements) if (other.text === element.text) return false
      elements.push(element)
    }
    for (let i = 0; i < now.length; i++) {
      if (old[i] !== now[i] && !this.#value(old[i], now[i], list.item, place, elements[i]!)) return false
    }
    return true
  }

  /** A value that differs. */
  #touch({ mine, others }: Place, element: PathElement): boolean {
    if (mine?.node(element)?.member !== true) return false
    for (const other of others) if (other.node(element)?.member === true) return false
    this.result = 'touched'
    return true
  }
}

/** Whether two list items have identical string keys. Items that fail this check may still have equal keys. */
function hasSameKeys({ keys }: ListSchema, old: unknown, now: unknown): boolean {
  const a = mapOf(old)
  const b = mapOf(now)
  if (keys.length === 0 || a === undefined || b === undefined) return false
  return keys.every((key) => typeof a[key] === 'string' && a[key] === b[key])
}

function below({ mine, others }: Place, element: PathElement): Place {
  return {
    mine: mine?.node(element)?.children,
    others: others.length === 0 ? others : others.map((set) => set.node(element)).flatMap(childrenOf),
  }
}

function childrenOf(node: FieldNode | undefined): readonly FieldSet[] {
  return node?.children === undefined ? [] : [node.children]
}
