/** Computes the differences between two values of one type, as field sets. */
import { equalJson } from '../equality.ts'
import { member } from '../json-value.ts'
import { fieldElement } from './element.ts'
import type { PathElement } from './element.ts'
import type { FieldNode } from './fieldset/fieldset.ts'
import { EMPTY, FieldSet, fromUnsorted } from './fieldset/fieldset.ts'
import { isScalar } from './go-format.ts'
import type { ListSchema, MapSchema, Schema } from './schema.ts'
import { UNTYPED, elementOf, fieldSchema } from './schema.ts'
import type { Form } from './walk.ts'
import { elementAt, formOf, hasForms, listOf, mapOf } from './walk.ts'

export interface Difference {
  /** Only in the new value. */
  readonly added: FieldSet
  /** In both, but different. */
  readonly modified: FieldSet
  /** Only in the old value. */
  readonly removed: FieldSet
}

export const SAME: Difference = { added: EMPTY, modified: EMPTY, removed: EMPTY }

/** @throws TypedError when an item of a map list has no key */
export function compare(old: unknown, now: unknown, schema: Schema): Difference {
  if (old === now) return SAME
  const level = new Level()
  visit(level, ROOT, old, now, schema)
  return {
    added: level.added?.[0]!.children ?? EMPTY,
    modified: level.modified?.[0]!.children ?? EMPTY,
    removed: level.removed?.[0]!.children ?? EMPTY,
  }
}

const ROOT: PathElement = fieldElement('')

type Change = 'added' | 'modified' | 'removed'

/** Collects the nodes of one level. All differences of one element are added before those of the next. */
class Level {
  added: FieldNode[] | undefined = undefined
  modified: FieldNode[] | undefined = undefined
  removed: FieldNode[] | undefined = undefined

  /** Adds a member with its descendants. */
  insert(change: Change, element: PathElement, children?: FieldSet): void {
    this[change] = withNode(this[change], { element, member: true, children })
  }

  /** Adds the differences below an element to this level. */
  attach(element: PathElement, { added, modified, removed }: Level): void {
    if (added !== undefined) this.added = withNode(this.added, above(element, added))
    if (modified !== undefined) this.modified = withNode(this.modified, above(element, modified))
    if (removed !== undefined) this.removed = withNode(this.removed, above(element, removed))
  }
}

function above(element: PathElement, nodes: FieldNode[]): FieldNode {
  return { element, member: false, children: fromUnsorted(nodes) }
}

function withNode(nodes: FieldNode[] | undefined, node: FieldNode): FieldNode[] {
  if (nodes === undefined) return [node]
  const last = nodes[nodes.length - 1]!
  if (last.element !== node.element) nodes.push(node)
  else {
    const children = last.children === undefined ? node.children : last.children.union(node.children ?? EMPTY)
    nodes[nodes.length - 1] = { element: node.element, member: node.member || last.member, children }
  }
  return nodes
}

/** `undefined` is absent. */
function visit(level: Level, element: PathElement, old: unknown, now: unknown, schema: Schema): void {
  if (old === now) return
  if (old === undefined || now === undefined) {
    const [change, value] = old === undefined ? (['added', now] as const) : (['removed', old] as const)
    level.insert(change, element, everythingIn(value, schema))
    return
  }
  if (hasForms(schema) && differ(schema, old, now)) handle(level, element, old, now, schema, formOf(schema, old))
  handle(level, element, old, now, schema, formOf(schema, now))
}

/** Whether two values resolve to different forms of their schema. Null resolves to no form. */
function differ(schema: Schema, old: unknown, now: unknown): boolean {
  if ((old === null) !== (now === null)) return true
  return formOf(schema, old) !== formOf(schema, now)
}

function handle(level: Level, element: PathElement, old: unknown, now: unknown, schema: Schema, form: Form): void {
  if (form === 'scalar') {
    // At least one side is a scalar, else the values do not fit the type and differ in nothing that is owned.
    if (fits(old) || fits(now)) leafChange(level, element, old, now)
  } else if (form === 'map') {
    const map = schema.map!
    const a = mapOf(old)
    const b = mapOf(now)
    if (map.atomic || (a === undefined && b === undefined)) leafChange(level, element, old, now)
    else members(level, element, a, b, map)
  } else {
    const list = schema.list!
    const a = listOf(old)
    const b = listOf(now)
    if (list.atomic || (a === undefined && b === undefined)) leafChange(level, element, old, now)
    else items(level, element, a ?? [], b ?? [], list)
  }
}

function fits(value: unknown): boolean {
  return value === undefined || value === null || isScalar(value)
}

function leafChange(level: Level, element: PathElement, old: unknown, now: unknown): void {
  if (!equalJson(old, now)) level.insert('modified', element)
}

type Members = { readonly [key: string]: unknown }

function members(
  level: Level,
  element: PathElement,
  a: Members | undefined,
  b: Members | undefined,
  map: MapSchema,
): void {
  let below: Level | undefined
  const one = (key: string, old: unknown, now: unknown): void => {
    if (old === now) return
    visit((below ??= new Level()), elementOf(map, key), old, now, fieldSchema(map, key) ?? UNTYPED)
  }
  if (a !== undefined) for (const key of Object.keys(a)) one(key, a[key], member(b, key))
  if (b !== undefined) {
    for (const key of Object.keys(b)) if (a === undefined || !Object.hasOwn(a, key)) one(key, undefined, b[key])
  }
  if (below !== undefined) level.attach(element, below)
}

function items(
  level: Level,
  element: PathElement,
  a: readonly unknown[],
  b: readonly unknown[],
  list: ListSchema,
): void {
  const below = new Level()
  if (aligned(below, a, b, list)) {
    level.attach(element, below)
    return
  }
  const olds = group(a, list)
  const nows = group(b, list)
  for (const [text, { element: key, values: old }] of olds) {
    compareItems(below, key, old, nows.get(text)?.values ?? [], list)
  }
  for (const [text, { element: key, values: now }] of nows) {
    if (!olds.has(text)) compareItems(below, key, [], now, list)
  }
  level.attach(element, below)
}

function compareItems(
  below: Level,
  key: PathElement,
  old: readonly unknown[],
  now: readonly unknown[],
  list: ListSchema,
): void {
  if (old.length <= 1 && now.length <= 1) {
    visit(below, key, old[0], now[0], list.item)
  } else if (old.length >= 2 && now.length >= 2) {
    // Items with the same key are compared as one value.
    if (!equalJson(old, now)) below.insert('modified', key)
  } else if (old.length >= 2) {
    if (now.length > 0) visit(below, key, undefined, now[0], list.item)
    below.insert('removed', key)
  } else {
    if (old.length > 0) visit(below, key, old[0], undefined, list.item)
    below.insert('added', key)
  }
}

function group(values: readonly unknown[], list: ListSchema): Map<string, { element: PathElement; values: unknown[] }> {
  const out = new Map<string, { element: PathElement; values: unknown[] }>()
  for (let i = 0; i < values.length; i++) {
    const element = elementAt(list, values, i)
    const known = out.get(element.text)
    if (known === undefined) out.set(element.text, { element, values: [values[i]] })
    else known.values.push(values[i])
  }
  return out
}

/** Fast path for lists whose items are unique and in the same order. Returns false for other lists. */
function aligned(below: Level, a: readonly unknown[], b: readonly unknown[], list: ListSchema): boolean {
  if (a.length !== b.length || a.length > MAX_ALIGNED) return false
  const elements: PathElement[] = []
  for (let i = 0; i < a.length; i++) {
    const element = elementAt(list, b, i)
    if (element.text !== elementAt(list, a, i).text) return false
    for (const other of elements) if (other.text === element.text) return false
    elements.push(element)
  }
  for (let i = 0; i < a.length; i++) visit(below, elements[i]!, a[i], b[i], list.item)
  return true
}

const MAX_ALIGNED = 16

/** All fields of a value that exists on only one side. */
function everythingIn(value: unknown, schema: Schema): FieldSet | undefined {
  const form = formOf(schema, value)
  if (form === 'map') {
    const map = schema.map!
    const present = map.atomic ? undefined : mapOf(value)
    return present === undefined ? undefined : everyMember(present, map)
  }
  if (form === 'scalar' || schema.list!.atomic) return undefined
  const present = listOf(value)
  return present === undefined ? undefined : everyItem(present, schema.list!)
}

function everyMember(value: Members, map: MapSchema): FieldSet {
  const nodes: FieldNode[] = []
  for (const key of Object.keys(value)) {
    const item = value[key]
    if (item === undefined) continue
    const field = map.field(key)
    const children = everythingIn(item, field?.schema ?? map.rest ?? UNTYPED)
    nodes.push({ element: field?.element ?? fieldElement(key), member: true, children })
  }
  return fromUnsorted(nodes)
}

function everyItem(values: readonly unknown[], list: ListSchema): FieldSet {
  const nodes = new Map<string, FieldNode>()
  for (let i = 0; i < values.length; i++) {
    const element = elementAt(list, values, i)
    // Items with the same key are compared as one value.
    const children = nodes.has(element.text) ? undefined : everythingIn(values[i], list.item)
    nodes.set(element.text, { element, member: true, children })
  }
  return fromUnsorted([...nodes.values()])
}
