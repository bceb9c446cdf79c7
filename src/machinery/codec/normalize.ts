/**
 * Normalizes decoded JSON of a built-in kind as a round trip through Go would: nulls and unknown fields are dropped,
 * absent fields that Go always writes are added, quantities and times are canonical, fields are in the order of the Go
 * struct and map keys are sorted. Lists and maps that are empty count as absent, as they do after upstream's storage
 * (protobuf cannot tell them apart).
 */
import { isObject, put } from '../json-value.ts'
import type { TypeInfo } from '../types/table.ts'
import { DecodeError, childPath } from './error.ts'
import { isRawNumber, jsonTypeOf } from './json.ts'
import { type Plan, type Slot, elementPlan, goTypeOf, planOf } from './plan.ts'
import { canonicalBase64, cutToInt32, isInt32, isInt64, normalQuantity } from './scalars.ts'
import { canonicalMicroTime, canonicalTime } from './times.ts'
import { CONTAINER_BYTES, DecodeBudget, SCALAR_BYTES } from './decoded-size.ts'

/** A JSON object. */
export type JsonObject = { [key: string]: unknown }

/** The result of {@link normalize}. */
export interface Normalized {
  readonly object: JsonObject
  /** Paths of fields that the type does not have, such as `spec.containers[0].foo`. */
  readonly unknown: readonly string[]
  /**
   * The paths of fields that were an empty list or map and are now null or absent. This includes an empty
   * `metadata.managedFields`, which requests a reset. Absent if there are none.
   */
  readonly emptied?: readonly Emptied[]
}

/** A field that was empty: its path and its empty value. */
export interface Emptied {
  readonly path: readonly (string | number)[]
  readonly empty: readonly never[] | Readonly<Record<string, never>>
  /** Whether the field is absent now; otherwise Go always writes it. @default false */
  readonly omitted?: boolean
}

/** Members of the document that are already normalized and are reused as they are. They must not be mutated. */
export interface Kept {
  /** The source object. A member is reused only if it is identical to the source's value. */
  readonly from: Readonly<Record<string, unknown>>
  readonly names: ReadonlySet<string>
  /** Members that get a shallow copy, so that only their contents must not be mutated. */
  readonly copied: ReadonlySet<string>
}

/** More unknown fields than this are not listed, as upstream does. */
const MAX_UNKNOWN = 100
/** Maximum number of recorded empty fields, counted separately for omitted and for always-written fields. */
const MAX_EMPTIED = 100
const OBJECT_META = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'

/**
 * Normalises a decoded document. The result shares nothing with other results; free-form values (RawExtension,
 * FieldsV1, JSON) are shared with the input, and so are members that are `kept`.
 *
 * @param wraps whether an integer that is too large for its field is cut to the field's bits, as upstream does with the
 * result of a strategic patch or an apply
 * @throws DecodeError when a value has a wrong type, in the words of Go's decoder.
 */
export function normalize(value: unknown, type: TypeInfo, kept?: Kept, wraps = false): Normalized {
  const run = new Run(wraps)
  const plan = planOf(type)
  if (value !== null && !isObject(value)) {
    throw new DecodeError(`json: cannot unmarshal ${jsonTypeOf(value)} into Go value of type ${plan.goType}`)
  }
  const object = value === null ? zeroStruct(plan) : run.struct(value, plan, kept)
  return run.emptied === undefined
    ? { object, unknown: run.unknown }
    : { object, unknown: run.unknown, emptied: run.emptied }
}

/** Whether a body resets the managers with an empty `metadata.managedFields`. */
export function resetsManagers(emptied: readonly Emptied[] | undefined): boolean {
  return emptied?.some(({ path }) => path.length === 2 && path[1] === 'managedFields') === true
}

/**
 * Restores the empty lists and maps of an object, except where another value has replaced them. The result shares
 * everything else with `object`, which is not changed. Managed fields need those that Go always writes; error messages
 * also need those that Go omits.
 */
export function withEmptied<T extends object>(
  object: T,
  emptied: readonly Emptied[] | undefined,
  which: 'written' | 'all',
): T {
  if (emptied === undefined) return object
  const copies = new Set<unknown>()
  let result: unknown = object
  for (const { path, empty, omitted = false } of emptied) {
    if (omitted && which === 'written') continue
    const holder = path.slice(0, -1).reduce(member, result)
    const there = isObject(holder) ? member(holder, path.at(-1)!) : empty
    if (there === (omitted ? undefined : null)) result = replaced(result as JsonObject, path, 0, empty, copies)
  }
  return result as T
}

/** Reads an own property, never an inherited one. */
function member(value: unknown, name: string | number): unknown {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined
  return (value as JsonObject)[name]
}

/**
 * Returns `holder` with the value at `path` replaced. All parents on the path must exist. Objects in `copies` are
 * mutated in place.
 */
function replaced(holder: object, path: Emptied['path'], at: number, value: unknown, copies: Set<unknown>): object {
  const copy: object = copies.has(holder) ? holder : Array.isArray(holder) ? holder.slice() : { ...holder }
  copies.add(copy)
  const name = path[at]!
  const own = at === path.length - 1 ? value : replaced(member(holder, name) as object, path, at + 1, value, copies)
  put(copy as JsonObject, name as string, own)
  return copy
}

/** A fresh zero value of a struct: what Go always writes. */
export function zeroStruct(plan: Plan): JsonObject {
  const out: JsonObject = {}
  for (const slot of plan.always) out[slot.name] = zeroValue(slot)
  return out
}

/** Returns the least decoded size of a struct, which has the fields that Go always writes even if the input has none. */
export function weighStruct(plan: Plan): number {
  return CONTAINER_BYTES + 2 * SCALAR_BYTES * plan.always.length
}

function zeroValue(slot: Slot): unknown {
  return slot.zero === undefined ? zeroStruct(elementPlan(slot)) : slot.zero
}

class Run {
  readonly unknown: string[] = []
  emptied: Emptied[] | undefined
  private omitted = 0
  private readonly budget = new DecodeBudget('the object')
  /** The current path: fields, list indexes and map keys. */
  private readonly path: (Slot | number | string)[] = []
  /** Within schema unions upstream decodes without strictness. */
  private lenient = 0
  private readonly wraps: boolean

  constructor(wraps: boolean) {
    this.wraps = wraps
  }

  struct(input: JsonObject, plan: Plan, kept?: Kept): JsonObject {
    this.budget.charge(weighStruct(plan))
    const out: JsonObject = {}
    const { slots } = plan
    let found = 0
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i]!
      // No field in the table has the name of an Object.prototype member.
      const value = input[slot.name]
      if (value === undefined || value === null) {
        if (value === null) found++
        if (slot.always) out[slot.name] = zeroValue(slot)
        continue
      }
      found++
      if (kept !== undefined && value === kept.from[slot.name]) {
        if (kept.names.has(slot.name)) {
          out[slot.name] = value
          continue
        }
        if (kept.copied.has(slot.name)) {
          out[slot.name] = { ...(value as JsonObject) }
          continue
        }
      }
      const result = this.field(value, slot)
      if (result !== undefined) out[slot.name] = result
    }
    let keys = 0
    for (const _ in input) keys++
    if (keys !== found && this.lenient === 0) this.collectUnknown(input, plan)
    return out
  }

  /** `undefined` when the field is left out. */
  private field(value: unknown, slot: Slot): unknown {
    switch (slot.info.container) {
      case 'none': {
        if (slot.info.kind !== 'object') {
          const scalar = this.scalar(value, slot)
          return slot.dropZero && isZero(scalar) ? undefined : scalar
        }
        const result = this.object(value, slot)
        return result === null && slot.info.omit === 'zero' ? undefined : result
      }
      case 'list': {
        if (!Array.isArray(value)) throw this.wrongType(value, slot, false)
        if (value.length === 0) return this.empty(slot, [])
        return this.list(value, slot)
      }
      default:
        return this.map(value, slot)
    }
  }

  /** An empty list or map of a field. */
  private empty(slot: Slot, empty: Emptied['empty']): unknown {
    const { owner, name } = slot
    const never = slot.info.omit === 'never'
    if (never && owner.keepsEmpty) return empty
    const omitted = !never && !(name === 'managedFields' && this.isOwnMetadata(owner))
    const emptied = (this.emptied ??= [])
    if ((omitted ? this.omitted : emptied.length - this.omitted) < MAX_EMPTIED) {
      const path = this.path.map((part) => (typeof part === 'object' ? part.name : part))
      emptied.push({ path: [...path, name], empty, ...(omitted && { omitted }) })
      if (omitted) this.omitted++
    }
    return never ? null : undefined
  }

  /** Whether this is the top-level metadata, where an empty list resets the managers, rather than a template's. */
  private isOwnMetadata({ info }: Plan): boolean {
    return info.name === OBJECT_META && this.path.length <= 1
  }

  private list(values: readonly unknown[], slot: Slot): unknown[] {
    const out: unknown[] = []
    if (slot.info.kind !== 'object') {
      for (let i = 0; i < values.length; i++) out.push(this.element(values[i], slot))
      return out
    }
    this.path.push(slot)
    for (let i = 0; i < values.length; i++) {
      this.path.push(i)
      out.push(this.element(values[i], slot))
      this.path.pop()
    }
    this.path.pop()
    return out
  }

  private map(value: unknown, slot: Slot): unknown {
    if (!isObject(value)) throw this.wrongType(value, slot, false)
    const keys = Object.keys(value)
    if (keys.length === 0) return this.empty(slot, {})
    sortKeys(keys)
    const out: JsonObject = {}
    const structs = slot.info.kind === 'object'
    if (structs) this.path.push(slot)
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i]!
      if (structs) this.path.push(key)
      put(out, key, slot.info.wrapped ? this.wrapped(value[key], slot) : this.element(value[key], slot))
      if (structs) this.path.pop()
    }
    if (structs) this.path.pop()
    return out
  }

  /** A list within a map. */
  private wrapped(value: unknown, slot: Slot): unknown {
    if (value === null) return null
    if (!Array.isArray(value)) throw this.wrongType(value, slot, true)
    const out: unknown[] = []
    for (const item of value) out.push(this.element(item, slot))
    return out
  }

  /** A value in a list or map; null is the zero value. */
  private element(value: unknown, slot: Slot): unknown {
    const { kind } = slot.info
    if (kind === 'object') {
      const plan = elementPlan(slot)
      if (value !== null) return this.structure(value, plan, slot)
      this.budget.charge(weighStruct(plan))
      return elementZero(plan)
    }
    if (value === null) return kind === 'string' ? '' : kind === 'bool' ? false : kind === 'bytes' ? null : 0
    return this.scalar(value, slot)
  }

  private object(value: unknown, slot: Slot): unknown {
    this.path.push(slot)
    const result = this.structure(value, elementPlan(slot), slot)
    this.path.pop()
    return result
  }

  private structure(value: unknown, plan: Plan, slot: Slot): unknown {
    if (plan.special !== undefined) return this.special(value, plan, slot)
    if (!isObject(value)) throw this.wrongType(value, slot, true)
    return this.struct(value, plan)
  }

  private scalar(value: unknown, slot: Slot): unknown {
    switch (slot.info.kind) {
      case 'string':
        if (typeof value === 'string') return value
        break
      case 'bool':
        if (typeof value === 'boolean') return value
        break
      case 'int32':
        if (typeof value === 'number' && isInt32(value)) return value
        if (this.wraps && isInt64(value)) return cutToInt32(value)
        break
      case 'int64':
        if (isInt64(value)) return value
        break
      case 'double':
        if (typeof value === 'number') return value
        if (isRawNumber(value)) return Number(value.rawJSON)
        break
      default:
        if (typeof value === 'string') return this.bytes(value)
    }
    throw this.wrongType(value, slot, true)
  }

  private bytes(text: string): string {
    if (!this.wraps) return canonicalBase64(text)
    try {
      return canonicalBase64(text)
    } catch (error) {
      throw error instanceof DecodeError ? new DecodeError(`error decoding from json: ${error.message}`) : error
    }
  }

  private special(value: unknown, plan: Plan, slot: Slot): unknown {
    switch (plan.special) {
      case 'Quantity':
        return normalQuantity(value)
      case 'IntOrString':
        if (typeof value === 'string' || (typeof value === 'number' && isInt32(value))) return value
        throw this.wrongType(value, slot, true)
      case 'Time':
        if (typeof value !== 'string') throw this.wrongType(value, slot, true)
        return canonicalTime(value)
      case 'MicroTime':
        if (typeof value !== 'string') throw this.wrongType(value, slot, true)
        return canonicalMicroTime(value)
      case 'Duration':
        if (typeof value !== 'string') throw this.wrongType(value, slot, true)
        return value
      case 'JSONSchemaPropsOrBool':
        if (typeof value === 'boolean') return value
        if (!isObject(value)) throw new DecodeError('boolean or JSON schema expected')
        return this.schema(value, slot)
      case 'JSONSchemaPropsOrArray':
        if (Array.isArray(value)) {
          return value.length === 0 ? null : value.map((item) => this.schema(isObject(item) ? item : {}, slot))
        }
        return isObject(value) ? this.schema(value, slot) : null
      case 'JSONSchemaPropsOrStringArray':
        if (Array.isArray(value)) return value.length === 0 ? null : value.map((item) => this.text(item, slot))
        return isObject(value) ? this.schema(value, slot) : null
      default:
        return value
    }
  }

  private schema(value: JsonObject, slot: Slot): JsonObject {
    this.lenient++
    // These unions occur only within JSONSchemaProps.
    const out = this.struct(value, slot.owner)
    this.lenient--
    return out
  }

  private text(value: unknown, slot: Slot): string {
    if (value === null) return ''
    if (typeof value !== 'string') throw this.wrongType(value, slot, true)
    return value
  }

  private wrongType(value: unknown, slot: Slot, element: boolean): DecodeError {
    const stack = this.path.filter((part) => typeof part === 'object').map((part) => part.name)
    if (this.path.findLast((part) => typeof part === 'object') !== slot) stack.push(slot.name)
    let what = jsonTypeOf(value)
    let type = goTypeOf(slot, element)
    const number = slot.info.kind === 'int32' || slot.info.kind === 'int64' || type === 'int32'
    if (what === 'number' && number) what = `number ${JSON.stringify(value)}`
    if (what === 'array' && slot.info.kind === 'bytes') type = 'uint8'
    const field = `${slot.owner.goName}.${stack.join('.')}`
    return new DecodeError(`json: cannot unmarshal ${what} into Go struct field ${field} of type ${type}`)
  }

  private collectUnknown(input: JsonObject, plan: Plan): void {
    let parent = ''
    for (const part of this.path) {
      if (typeof part === 'number') parent = `${parent}[${part}]`
      else parent = childPath(parent, typeof part === 'string' ? part : part.name)
    }
    for (const key of Object.keys(input)) {
      if (this.unknown.length >= MAX_UNKNOWN) return
      if (!plan.info.byName.has(key) && input[key] !== undefined) this.unknown.push(childPath(parent, key))
    }
  }
}

function isZero(value: unknown): boolean {
  return value === '' || value === 0 || value === false
}

function elementZero(plan: Plan): unknown {
  switch (plan.special) {
    case undefined:
      return zeroStruct(plan)
    case 'Quantity':
      return '0'
    case 'IntOrString':
      return 0
    default:
      return null
  }
}

/** Sorts in place; most maps are already sorted. JavaScript objects always list integer-like keys first. */
function sortKeys(keys: string[]): void {
  for (let i = 1; i < keys.length; i++) {
    if (keys[i - 1]! > keys[i]!) {
      keys.sort()
      return
    }
  }
}
