/** Defaulting by a structural schema. */
import { isObject } from '../json-value.ts'
import { copyJson, own, setOwn } from './props.ts'
import type { Data, SchemaProps } from './props.ts'
import type { WorkBudget } from '../work-budget.ts'
import { SCALAR_BYTES, measureJson } from '../codec/decoded-size.ts'

/** The decoded size that defaults may add to one object. Nested defaults multiply, so a small schema can add gigabytes. */
export const MAX_DEFAULTED_BYTES = 4 << 20

/** The state of defaulting one object. */
export interface Defaulting {
  readonly keepNulls: boolean
  readonly budget: WorkBudget
  /** Negative once a default did not fit. No further defaults are added then. */
  bytesLeft: number
}

/** Fills in defaults in place. */
export type Default = (value: unknown, run: Defaulting) => void

interface Property {
  readonly name: string
  /** Absent: no default of its own. */
  readonly value?: unknown
  /** The decoded size of the default with its key. */
  readonly bytes: number
  readonly nullable: boolean
  readonly inner: Default | undefined
}

const META = new Set(['apiVersion', 'kind', 'metadata'])

function property(name: string, schema: SchemaProps): Property {
  const inner = compileDefaults(schema, false)
  const nullable = schema.nullable === true
  if (schema.default === undefined) return { name, nullable, inner, bytes: 0 }
  const bytes = SCALAR_BYTES + name.length + measureJson(JSON.stringify(schema.default))
  return { name, nullable, inner, bytes, value: schema.default }
}

/** Charges for a default and returns whether it fits. */
const fits = (p: Property, run: Defaulting): boolean => (run.bytesLeft -= p.bytes) >= 0

/**
 * The defaulter of a schema, undefined when it never has anything to do. A null that is not nullable is replaced by the
 * default, or dropped when there is none, unless nulls are kept.
 */
export function compileDefaults(schema: SchemaProps, root: boolean): Default | undefined {
  const properties = Object.entries(schema.properties ?? {})
    .filter(([name]) => !(root && META.has(name)))
    .map(([name, props]) => property(name, props))
  const known = new Set(Object.keys(schema.properties ?? {}))
  const additional =
    typeof schema.additionalProperties === 'object' ? property('', schema.additionalProperties) : undefined
  const items = schema.items === undefined ? undefined : property('', schema.items)
  if (properties.length === 0 && additional === undefined && items === undefined) return undefined
  return (value, run) => {
    if (Array.isArray(value)) {
      if (items !== undefined) defaultItems(items, value, run)
    } else if (isObject(value)) {
      if (run.bytesLeft < 0) return
      run.budget.charge(properties.length)
      for (const p of properties) defaultProperty(p, value, run)
      if (additional === undefined) return
      for (const name of Object.keys(value)) {
        if (!known.has(name)) defaultMember(additional, value, name, run)
      }
    }
  }
}

function defaultItems(items: Property, list: unknown[], run: Defaulting): void {
  for (let i = 0; i < list.length; i++) {
    if (list[i] === null && !items.nullable && items.value !== undefined && fits(items, run))
      list[i] = copyJson(items.value)
    items.inner?.(list[i], run)
  }
}

function defaultProperty(p: Property, value: Data, run: Defaulting): void {
  const now = own(value, p.name)
  if (now === undefined) {
    if (p.value === undefined || !fits(p, run)) return
    setOwn(value, p.name, copyJson(p.value))
  } else if (now === null && !p.nullable) {
    if (p.value === undefined) {
      if (!run.keepNulls) delete value[p.name]
      return
    }
    if (!fits(p, run)) return
    setOwn(value, p.name, copyJson(p.value))
  }
  p.inner?.(own(value, p.name), run)
}

function defaultMember(p: Property, value: Data, name: string, run: Defaulting): void {
  if (value[name] === null && !p.nullable) {
    if (p.value !== undefined && fits(p, run)) setOwn(value, name, copyJson(p.value))
    else if (!run.keepNulls) delete value[name]
  }
  p.inner?.(own(value, name), run)
}
