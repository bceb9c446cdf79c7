/**
 * metadata.managedFields: the field managers of an object. An entry is identified by manager, operation and
 * subresource. Its fields are named as in the entry's API version.
 */
import { FIELDS_TEXT } from '../json-text-cache.ts'
import { isObject } from '../json-value.ts'
import type { FieldSet } from './fieldset/fieldset.ts'
import type { FieldsV1 } from './fieldset/fields-v1.ts'
import { decodeFields, encodeFields, fieldsText, sharedFields } from './fieldset/fields-v1.ts'
import { compareText } from './go-format.ts'

export type Operation = 'Apply' | 'Update'

/** metav1.ManagedFieldsEntry, in the order of Go's JSON. */
export interface ManagedFieldsEntry {
  readonly manager?: string
  readonly operation: Operation
  readonly apiVersion: string
  /** RFC 3339 in UTC with seconds. */
  readonly time?: string
  readonly fieldsType: 'FieldsV1'
  readonly fieldsV1: FieldsV1
  readonly subresource?: string
}

/** The identity of an entry. The API version is part of the identity for Update, but not for Apply. */
export interface ManagerName {
  readonly manager: string
  readonly operation: Operation
  readonly apiVersion: string
  readonly subresource: string
}

/** A field manager and the fields that it owns. */
export interface Manager extends ManagerName {
  readonly fields: FieldSet
  readonly time: string | undefined
}

/** Keyed by {@link managerId}. Immutable once passed to other code. */
export type Managers = ReadonlyMap<string, Manager>

export const NO_MANAGERS: Managers = new Map()

/** Each write needs the same few IDs several times, so the most recently built ones are kept. */
const recentIds: { readonly name: ManagerName; readonly id: string }[] = []
const MAX_RECENT_IDS = 8
const MAX_RECENT_ID_LENGTH = 512

/** Entries with the same ID belong to the same manager. */
export function managerId({ manager, operation, apiVersion, subresource }: ManagerName): string {
  const name = { manager, operation, apiVersion, subresource }
  for (const recent of recentIds) if (isSameName(recent.name, name)) return recent.id
  const id = buildId(name)
  if (id.length <= MAX_RECENT_ID_LENGTH && recentIds.unshift({ name, id }) > MAX_RECENT_IDS) recentIds.pop()
  return id
}

function buildId({ manager, operation, apiVersion, subresource }: ManagerName): string {
  let text = manager === '' ? '{' : `{"manager":${JSON.stringify(manager)},`
  text += `"operation":"${operation}"`
  if (operation !== 'Apply') text += `,"apiVersion":${JSON.stringify(apiVersion)}`
  if (subresource !== '') text += `,"subresource":${JSON.stringify(subresource)}`
  return `${text}}`
}

const decoded = new WeakMap<object, Managers>()
const entries = new WeakMap<Manager, ManagedFieldsEntry>()
/** The most recent manager of each field set. */
const latest = new WeakMap<FieldSet, Manager>()
/** The most recently built list that ends with a given manager. */
const lists = new WeakMap<Manager, readonly ManagedFieldsEntry[]>()
/** Immutable entries whose members are in the order of Go's JSON. */
const encodedLists = new WeakSet<object>()

/**
 * Reads metadata.managedFields.
 * @throws SyntaxError for entries that cannot be read, in upstream's wording
 */
export function decodeManagers(list: readonly unknown[] | undefined): Managers {
  if (list === undefined || list === null || list.length === 0) return NO_MANAGERS
  const known = decoded.get(list)
  if (known !== undefined) return known
  const out = new Map<string, Manager>()
  for (let i = 0; i < list.length; i++) {
    const manager = decodeEntry(list[i], i)
    out.set(managerId(manager), manager)
  }
  decoded.set(list, out)
  return out
}

function decodeEntry(entry: unknown, index: number): Manager {
  if (!isObject(entry)) throw new SyntaxError('managed fields entry is not an object')
  const { operation, apiVersion, fieldsType } = entry
  if (operation !== 'Apply' && operation !== 'Update') throw new SyntaxError('operation must be `Apply` or `Update`')
  if (typeof apiVersion !== 'string' || apiVersion === '') throw new SyntaxError('apiVersion must not be empty')
  if (fieldsType === undefined || fieldsType === '') {
    throw new SyntaxError(`missing fieldsType in managed fields entry ${index}`)
  }
  if (fieldsType !== 'FieldsV1') {
    throw new SyntaxError(`invalid fieldsType ${JSON.stringify(fieldsType)} in managed fields entry ${index}`)
  }
  const text = (value: unknown): string => (typeof value === 'string' ? value : '')
  const manager: Manager = {
    manager: text(entry['manager']),
    operation,
    apiVersion,
    subresource: text(entry['subresource']),
    fields: decodeFields(entry['fieldsV1']),
    time: typeof entry['time'] === 'string' ? entry['time'] : undefined,
  }
  return manager
}

/** Writes metadata.managedFields in upstream's order; undefined when there are no managers. */
export function encodeManagers(managers: Managers): readonly ManagedFieldsEntry[] | undefined {
  if (managers.size === 0) return undefined
  const sorted = [...managers.values()].map(shared)
  if (sorted.length > 1) sorted.sort(compareManagers)
  const newest = sorted.at(-1)!
  const last = lists.get(newest)
  if (
    last !== undefined &&
    last.length === sorted.length &&
    last.every((entry, i) => entry === entries.get(sorted[i]!))
  )
    return last
  const list = sorted.map(encodeEntry)
  lists.set(newest, list)
  decoded.set(list, new Map(sorted.map((manager) => [managerId(manager), manager])))
  encodedLists.add(list)
  return list
}

/**
 * Returns the manager with an interned field set. A client that writes the same fields of many objects within one
 * second gets a single shared Manager.
 */
function shared(manager: Manager): Manager {
  if (entries.has(manager)) return manager
  const fields = sharedFields(manager.fields)
  const last = latest.get(fields)
  if (last !== undefined && last.time === manager.time && isSameName(last, manager)) return last
  const own = fields === manager.fields ? manager : { ...manager, fields }
  latest.set(fields, own)
  return own
}

function isSameName(a: ManagerName, b: ManagerName): boolean {
  return (
    a.manager === b.manager &&
    a.operation === b.operation &&
    a.apiVersion === b.apiVersion &&
    a.subresource === b.subresource
  )
}

/** The key under which an entry holds its field set. */
const FIELDS = Symbol('fields')

interface Encoded extends ManagedFieldsEntry {
  readonly [FIELDS]: FieldSet
}

/**
 * Computed lazily: a pod's status fields contain its IP, so pods cannot share them, and most readers need only text.
 */
const later: PropertyDescriptor = {
  enumerable: true,
  get(this: Encoded): FieldsV1 {
    return encodeFields(this[FIELDS])
  },
}

function headOf({ manager, operation, apiVersion, time }: Manager): Record<string, string> {
  const head: Record<string, string> = manager === '' ? { operation, apiVersion } : { manager, operation, apiVersion }
  if (time !== undefined) head['time'] = time
  head['fieldsType'] = 'FieldsV1'
  return head
}

function encodeEntry(manager: Manager): ManagedFieldsEntry {
  let entry = entries.get(manager)
  if (entry === undefined) {
    const { fields, subresource } = manager
    const head = headOf(manager)
    const rest = subresource === '' ? '}' : `,"subresource":${JSON.stringify(subresource)}}`
    const text = `${JSON.stringify(head).slice(0, -1)},"fieldsV1":${fieldsText(fields)}${rest}`
    Object.defineProperty(head, FIELDS, { value: fields })
    Object.defineProperty(head, FIELDS_TEXT, { value: fieldsText(fields) })
    Object.defineProperty(head, 'fieldsV1', later)
    if (subresource !== '') head['subresource'] = subresource
    entry = head as unknown as ManagedFieldsEntry
    entries.set(manager, entry)
    texts.set(entry, text)
  }
  return entry
}

/** Cached JSON of lists and of their entries. */
const texts = new WeakMap<object, string>()

/**
 * Returns the JSON of a list that {@link encodeManagers} built, or undefined for any other list. The parts are cached,
 * because field sets make up over half of many objects and rarely change between writes.
 */
export function managersText(list: readonly unknown[]): string | undefined {
  let text = texts.get(list)
  if (text !== undefined) return text
  if (!encodedLists.has(list)) return undefined
  text = '['
  for (const entry of list as readonly ManagedFieldsEntry[]) text += (text.length > 1 ? ',' : '') + texts.get(entry)!
  text += ']'
  texts.set(list, text)
  return text
}

/** Records that `text` is the JSON of an immutable list. */
export function rememberText(list: readonly unknown[], text: string): void {
  texts.set(list, text)
}

const CANONICAL = 'YYYY-MM-DDTHH:MM:SSZ'.length

/** Sorts older entries first, with a resolution of seconds. An entry without a time is the oldest. */
export function compareTimes(a: Manager, b: Manager): number {
  if (a.time === b.time) return 0
  // Times as the server writes them sort as text.
  if (a.time?.length === CANONICAL && b.time?.length === CANONICAL) return a.time < b.time ? -1 : 1
  return secondsOf(a) - secondsOf(b)
}

function secondsOf({ time }: Manager): number {
  const ms = time === undefined ? 0 : Date.parse(time)
  return Number.isNaN(ms) ? 0 : Math.floor(ms / 1000)
}

function compareManagers(a: Manager, b: Manager): number {
  return (
    compareText(a.operation, b.operation) ||
    compareTimes(a, b) ||
    compareText(a.manager, b.manager) ||
    compareText(a.apiVersion, b.apiVersion) ||
    compareText(a.subresource, b.subresource)
  )
}

/**
 * Returns the managers that a write starts from: those in the written object if it has valid ones, otherwise the live
 * object's. A write to a subresource cannot set managers.
 */
export function managersFor(
  live: readonly unknown[] | undefined,
  written: readonly unknown[] | undefined,
  subresource: string,
): Managers {
  if (subresource === '') {
    if (isReset(written)) return NO_MANAGERS
    const named = decodeOrNone(written)
    if (named.size > 0) return named
  }
  return decodeOrNone(live)
}

function decodeOrNone(list: readonly unknown[] | undefined): Managers {
  try {
    return decodeManagers(list)
  } catch (error) {
    if (error instanceof SyntaxError) return NO_MANAGERS
    throw error
  }
}

/** `[]` and `[{}]` reset all managers. */
export function isReset(list: readonly unknown[] | undefined): boolean {
  if (list === undefined || list === null) return false
  if (list.length === 0) return true
  return list.length === 1 && isObject(list[0]) && Object.values(list[0]).every(isNothing)
}

function isNothing(value: unknown): boolean {
  return value === undefined || value === null || value === ''
}
