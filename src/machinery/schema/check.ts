/** Validates values against a structural schema, with upstream's messages (go-openapi's, mapped to field errors). */
import { goFloat } from '../cel/go-format.ts'
import { equalJson } from '../equality.ts'
import type { FieldError } from '../field.ts'
import { invalid, notSupported, required, tooLong, tooMany, typeInvalid } from '../field.ts'
import { isObject } from '../json-value.ts'
import { countRunes } from '../text.ts'
import { correlation, isValueUnchanged } from './correlate.ts'
import { formatCheck, formatOf } from './formats.ts'
import { bestOf } from './match-count.ts'
import { compilePattern } from './pattern.ts'
import { boundOf, own } from './props.ts'
import type { Data, SchemaProps } from './props.ts'
import { Report } from './report.ts'

/**
 * Reports the errors of `value` at `path`. `old` is the value at the same path before an update, if there was one.
 * Errors in unchanged values are ignored (validation ratcheting).
 */
export type Check = (value: unknown, old: unknown, path: string, errors: Report) => void

/** The work of checking one value against one schema, and of trying one alternative. */
const VALUE_STEPS = 4
const ALTERNATIVE_STEPS = 16

const body = (path: string, text: string): string => (path === '' ? ` in body ${text}` : `${path} in body ${text}`)
const trim = (path: string): string => (path.startsWith('.') ? path.slice(1) : path)
const join = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`)

type JsonType = 'null' | 'boolean' | 'string' | 'integer' | 'number' | 'array' | 'object'

function typeOf(value: unknown): JsonType {
  if (value === null || value === undefined) return 'null'
  switch (typeof value) {
    case 'string':
      return 'string'
    case 'boolean':
      return 'boolean'
    case 'number':
      return Number.isInteger(value) ? 'integer' : 'number'
    default:
      if (Array.isArray(value)) return 'array'
      return JSON.isRawJSON(value) ? 'integer' : 'object'
  }
}

const numeric = (value: unknown): number => (typeof value === 'number' ? value : Number(JSON.stringify(value)))

/** The value being checked: a written object, or a schema default, which upstream validates with different rules. */
export type Use = 'written' | 'default'

/** The check for one type of value. Undefined if the schema has no constraints for that type. */
type Part = Check | undefined

function typeCheck(schema: SchemaProps, use: Use): Part {
  // For a default, upstream skips the int-or-string type check and applies formats that it otherwise ignores.
  const either = schema['x-kubernetes-int-or-string'] === true
  const wanted = !either ? schema.type : use === 'default' ? undefined : 'integer,string'
  if (wanted === undefined || wanted === '') return undefined
  const allowed = new Set(wanted.split(','))
  if (allowed.has('number')) allowed.add('integer')
  const nullable = schema.nullable === true
  // The format is checked first. If one is set, strings and lists pass the type check for non-numeric types.
  const format = (use === 'default' ? schema.format : formatOf(schema)) || undefined
  const numeric = allowed.has('integer')
  return (value, _old, path, errors) => {
    const type = typeOf(value)
    if (allowed.has(type) || (type === 'null' && nullable)) return
    if (format !== undefined && type !== 'null') {
      if (type !== 'string' && type !== 'array') {
        const found = type === 'integer' ? 'int64' : type === 'number' ? 'float64' : ''
        errors.push(typeInvalid(trim(path), found, body(path, `must be of type ${format}: "${found}"`)))
        return
      }
      if (!numeric) return
    }
    errors.push(typeInvalid(trim(path), type, body(path, `must be of type ${wanted}: "${type}"`)))
  }
}

function stringCheck(schema: SchemaProps): Part {
  const { pattern, format } = schema
  const minLength = boundOf(schema.minLength)
  const maxLength = boundOf(schema.maxLength)
  const known = format === undefined || format === '' ? undefined : formatCheck(format)
  const textual = schema.type === undefined || schema.type === 'string'
  const formatted = textual ? known : undefined
  const patterned = pattern !== undefined && pattern !== ''
  if (minLength === undefined && maxLength === undefined && !patterned && formatted === undefined) return undefined
  return (value, old, path, errors) => {
    const text = value as string
    errors.budget.charge(text.length >> 2)
    const field = trim(path)
    if (maxLength !== undefined && text.length > maxLength && countRunes(text) > maxLength) {
      errors.push(tooLong(field, maxLength))
    } else if (minLength !== undefined && text.length < 2 * minLength && countRunes(text) < minLength) {
      errors.push(invalid(field, text, body(path, `should be at least ${minLength} chars long`)))
    } else if (patterned) {
      const wrong = (): FieldError => invalid(field, text, body(path, `should match '${pattern}'`))
      errors.match(compilePattern(pattern), text, field, text === old, wrong)
    }
    if (formatted !== undefined && !formatted(text)) {
      errors.push(typeInvalid(field, text, body(path, `must be of type ${format}: ${JSON.stringify(text)}`)))
    }
  }
}

/** An error that upstream's validator reports without a field path. */
const placeless = (message: string): FieldError => invalid('<nil>', '', message)

/** The range of numbers that the schema's type and format allow. */
function rangeOf(schema: SchemaProps): { holds(n: number): boolean; name: string } | undefined {
  const { type, format } = schema
  if (type === 'integer') {
    const bound = format === 'int32' ? 2 ** 31 : 2 ** 63
    const name = format === 'int32' || format === 'int64' ? `with format ${format}` : '(default format)'
    return { holds: (n) => Number.isInteger(n) && n >= -bound && n < bound, name }
  }
  if (type === 'number' && format === 'float')
    return { holds: (n) => Math.abs(n) <= 3.4028234663852886e38, name: `with format ${format}` }
  return undefined
}

/** Formats a bound for a message: as an integer if both the bound and the value are integers. */
const formatBound = (bound: number, n: number): string =>
  Number.isInteger(bound) && Number.isInteger(n) ? String(BigInt(bound)) : goFloat(bound)

function numberCheck(schema: SchemaProps): Part {
  const { minimum, maximum, multipleOf } = schema
  const inRange = rangeOf(schema)
  if (minimum === undefined && maximum === undefined && multipleOf === undefined && inRange === undefined)
    return undefined
  const over = schema.exclusiveMaximum === true
  const under = schema.exclusiveMinimum === true
  return (value, _old, path, errors) => {
    const n = numeric(value)
    const addError = (text: string) => errors.push(invalid(trim(path), value, body(path, text)))
    // A bound outside the format's range is reported for every value.
    const range = (what: string, one: number) => {
      if (inRange === undefined || inRange.holds(one)) return
      errors.push(placeless(`${what} value must be of type ${schema.type} ${inRange.name} in ${path}`))
    }
    range('Checked', n)
    if (multipleOf !== undefined) {
      range('MultipleOf', multipleOf)
      if (!Number.isInteger(multipleOf < 1 ? (1 / multipleOf) * n : n / multipleOf))
        addError(`should be a multiple of ${formatBound(multipleOf, n)}`)
    }
    if (minimum !== undefined) {
      range('Minimum boundary', minimum)
      if (under ? n <= minimum : n < minimum)
        addError(`should be greater than ${under ? '' : 'or equal to '}${formatBound(minimum, n)}`)
    }
    if (maximum !== undefined) {
      range('Maximum boundary', maximum)
      if (over ? n >= maximum : n > maximum)
        addError(`should be less than ${over ? '' : 'or equal to '}${formatBound(maximum, n)}`)
    }
  }
}

function enumCheck(schema: SchemaProps): Part {
  const values = schema.enum
  if (values === undefined || values.length === 0) return undefined
  const scalars = new Set(values.filter((v) => typeof v !== 'object'))
  const objects = values.filter((v) => typeof v === 'object')
  const formatted = values.map((v) => (typeof v === 'string' ? v : JSON.stringify(v)))
  const steps = JSON.stringify(objects).length >> 2
  return (value, _old, path, errors) => {
    errors.budget.charge(steps + (isObject(value) ? objects.length * Object.keys(value).length : 0))
    // Upstream never matches null against an enum, even if the enum lists null.
    if (value !== null && (scalars.has(value) || objects.some((v) => equalJson(v, value)))) return
    errors.push(notSupported(trim(path), value, formatted))
  }
}

function listCheck(schema: SchemaProps, use: Use): Part {
  const items = schema.items === undefined ? undefined : compileCheck(schema.items, use)
  const minItems = boundOf(schema.minItems)
  const maxItems = boundOf(schema.maxItems)
  const correlate = correlation(schema)
  if (items === undefined && minItems === undefined && maxItems === undefined) return undefined
  return (value, old, path, errors) => {
    const list = value as unknown[]
    if (items !== undefined) {
      const before = Array.isArray(old) ? correlate?.(old) : undefined
      for (let i = 0; i < list.length && !errors.full; i++) items(list[i], before?.(list[i]), `${path}[${i}]`, errors)
    }
    if (minItems !== undefined && list.length < minItems)
      errors.push(invalid(trim(path), list.length, body(path, `should have at least ${minItems} items`)))
    if (maxItems !== undefined && list.length > maxItems) errors.push(tooMany(trim(path), list.length, maxItems))
  }
}

const TYPE: ReadonlySet<string> = new Set(['apiVersion', 'kind'])

function objectCheck(schema: SchemaProps, root: boolean, use: Use): Part {
  const properties = Object.entries(schema.properties ?? {}).map(([name, s]) => ({
    name,
    check: compileCheck(s, use),
  }))
  const checked = properties.filter((p) => p.check !== undefined)
  const known = new Set(properties.map((p) => p.name))
  const { additionalProperties } = schema
  const minProperties = boundOf(schema.minProperties)
  const maxProperties = boundOf(schema.maxProperties)
  const wanted = schema.required ?? []
  const additional = typeof additionalProperties === 'object' ? compileCheck(additionalProperties, use) : undefined
  const closed = additionalProperties === false
  return (value, old, path, errors) => {
    const data = value as Data
    errors.budget.charge(checked.length + wanted.length)
    const before = isObject(old) ? old : undefined
    if (minProperties !== undefined || maxProperties !== undefined) {
      const count = Object.keys(data).length
      errors.budget.charge(count * VALUE_STEPS)
      if (minProperties !== undefined && count < minProperties)
        errors.push(invalid(trim(path), count, body(path, `should have at least ${minProperties} properties`)))
      if (maxProperties !== undefined && count > maxProperties) errors.push(tooMany(trim(path), count, maxProperties))
    }
    if (closed || additional !== undefined) {
      for (const name of Object.keys(data)) {
        if (errors.full) break
        if (known.has(name)) continue
        if (closed) errors.push(invalid(trim(path), '', `${path}.${name} in body is a forbidden property`))
        else additional!(data[name], before === undefined ? undefined : own(before, name), `${path}.${name}`, errors)
      }
    }
    for (const { name, check } of checked) {
      if (!Object.hasOwn(data, name)) continue
      // The apiVersion and kind of a written object have no old value to correlate with.
      const was = before === undefined || (root && TYPE.has(name)) ? undefined : own(before, name)
      check!(data[name], was, join(path, name), errors)
    }
    for (const name of wanted) if (!Object.hasOwn(data, name)) errors.push(required(join(trim(path), name)))
  }
}

function junctionCheck(schema: SchemaProps, use: Use): Part {
  const compile = (list: readonly SchemaProps[] | undefined) => (list ?? []).map((s) => compileCheck(s, use) ?? pass)
  const anyOf = compile(schema.anyOf)
  const oneOf = compile(schema.oneOf)
  const allOf = compile(schema.allOf)
  const not = schema.not === undefined ? undefined : (compileCheck(schema.not, use) ?? pass)
  if (anyOf.length + oneOf.length + allOf.length === 0 && not === undefined) return undefined
  return (value, _old, path, errors) => {
    errors.budget.charge(path.length >> 4)
    const place = JSON.stringify(path)
    const results = (checks: readonly Check[]) => {
      return checks.map((check) => {
        errors.budget.charge(ALTERNATIVE_STEPS)
        const found = new Report(errors)
        check(value, undefined, path, found)
        return found.list
      })
    }
    if (anyOf.length > 0) {
      const found = results(anyOf)
      if (found.every((f) => f.length > 0))
        errors.push(
          placeless(`${place} must validate at least one schema (anyOf)`),
          ...best(schema.anyOf!, value, found, errors),
        )
    }
    if (oneOf.length > 0) {
      const found = results(oneOf)
      const valid = found.filter((f) => f.length === 0).length
      const text = `${place} must validate one and only one schema (oneOf).`
      if (valid === 0) errors.push(placeless(`${text} Found none valid`), ...best(schema.oneOf!, value, found, errors))
      else if (valid > 1) errors.push(placeless(`${text} Found ${valid} valid alternatives`))
    }
    if (allOf.length > 0) {
      const found = results(allOf)
      const valid = found.filter((f) => f.length === 0).length
      if (valid < allOf.length) {
        for (const list of found) errors.push(...list)
        const none = valid === 0 ? '. None validated' : ''
        errors.push(placeless(`${place} must validate all the schemas (allOf)${none}`))
      }
    }
    if (not !== undefined && results([not])[0]!.length === 0)
      errors.push(placeless(`${place} must not validate the schema (not)`))
  }
}

/** Returns the errors of the alternative that best explains why none matches. */
function best(
  alternatives: readonly SchemaProps[],
  value: unknown,
  found: readonly FieldError[][],
  { budget }: Report,
): FieldError[] {
  return found[bestOf(alternatives, value, budget)]!
}

const pass: Check = () => undefined

/**
 * Compiles a schema's check. Returns undefined if every value is valid, and throws for an invalid pattern.
 *
 * @param root whether the checked value is a whole object
 */
export function compileCheck(schema: SchemaProps, use: Use, root = false): Check | undefined {
  const type = typeCheck(schema, use)
  const string = stringCheck(schema)
  const number = numberCheck(schema)
  const enumeration = enumCheck(schema)
  const junction = junctionCheck(schema, use)
  const can = (t: string) => schema.type === undefined || schema.type === t
  const list = can('array') ? listCheck(schema, use) : undefined
  const object = can('object') ? objectCheck(schema, root, use) : undefined
  if ([type, string, number, enumeration, junction, list, object].every((part) => part === undefined)) return undefined
  const check: Check = (value, old, path, errors) => {
    type?.(value, old, path, errors)
    if (value !== null) junction?.(value, old, path, errors)
    if (typeof value === 'string') string?.(value, old, path, errors)
    else if (Array.isArray(value)) list?.(value, old, path, errors)
    else if (isObject(value)) object?.(value, old, path, errors)
    else if (typeof value === 'number' || JSON.isRawJSON(value)) number?.(value, old, path, errors)
    enumeration?.(value, old, path, errors)
  }
  return (value, old, path, errors) => {
    errors.budget.charge(VALUE_STEPS)
    const { list } = errors
    const before = list.length
    check(value, old, path, errors)
    if (junction !== undefined) errors.deduplicate(before)
    // An invalid but unchanged value passes, because a schema may be tightened after objects exist.
    if (list.length > before && old !== undefined && isValueUnchanged(schema, value, old, errors.same))
      list.length = before
  }
}
