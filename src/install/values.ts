/** Merges the user's values as Helm does, and validates them as the options of an installation. */
import { isObject } from '../machinery/json-value.ts'
import { parseQuantity, quantityValue } from '../machinery/quantity.ts'
import { computeMinLimitMiB } from '../manager/memory/shares.ts'
import { OPTIONS, optionNames, type OptionName, type OptionSpec } from './options.ts'
import { setInto, type TypeSchema, type Values } from './set.ts'
import type { Json } from './json.ts'

/** An invalid option. The message names the option and the fix. */
export class OptionError extends Error {}

export const REPLICA_ERRORS = {
  noDatabase: 'replicas above 1 needs PostgreSQL: set database.existingSecret, because SQLite has only one manager',
  migrating:
    'database.migrateTo needs the volume of a single manager: migrate with replicas=1, then unset database.migrateTo and scale up',
} as const

/** The chart passes placeholders. */
export const describeLowLimit = (processes: number | string, minMiB: number | string): string =>
  `processes=${processes} needs a memory limit of at least ${minMiB}Mi: raise resources.limits.memory, or lower processes`

export interface ValueSources {
  /** The contents of values files. Later files take precedence. */
  readonly files?: readonly Values[]
  /** The arguments of `--set`. */
  readonly set?: readonly string[]
  /** The arguments of `--set-string`. */
  readonly setString?: readonly string[]
  /** Gives the types of the values of `--set`. */
  readonly schema?: TypeSchema
}

/** Merges the files and arguments into one object. @throws SetError */
export function mergeSources({ files = [], set = [], setString = [], schema }: ValueSources): Values {
  let values: Values = Object.create(null) as Values
  for (const file of files) values = mergeValues(values, file)
  for (const text of set) setInto(values, text, false, schema)
  for (const text of setString) setInto(values, text, true)
  return values
}

const STRING_SCHEMA = { type: 'string' }
const SCHEMAS_BY_TYPE: Readonly<Partial<Record<OptionSpec['type'], TypeSchema>>> = {
  text: STRING_SCHEMA,
  texts: { type: 'array', items: STRING_SCHEMA },
  map: { type: 'object', additionalProperties: STRING_SCHEMA },
  objects: { type: 'array' },
  object: { type: 'object' },
}

/** Returns the types of the options of an installation whose names start with `prefix`. */
export function buildOptionSchema(prefix = ''): TypeSchema {
  const names = optionNames.filter((name) => name.startsWith(prefix))
  const keys = new Set(names.map((name) => name.slice(prefix.length).split('.')[0]!))
  const entries = [...keys].map((key): [string, TypeSchema] => {
    const name = names.find((one) => one === prefix + key)
    return [
      key,
      name === undefined ? buildOptionSchema(`${prefix}${key}.`) : (SCHEMAS_BY_TYPE[OPTIONS[name].type] ?? {}),
    ]
  })
  return { properties: Object.fromEntries(entries) }
}

export type Options = ReadonlyMap<OptionName, Json>

/** The values that a user has chosen, without defaults, by the name of their option. A later release has more names. */
export type ChosenOptions = Readonly<Record<string, Json>>

/** @throws OptionError for an unknown option */
export function toChosenOptions(given: Values): ChosenOptions {
  rejectUnknown(given, '')
  return Object.fromEntries(
    optionNames.flatMap((name) => {
      const value = getAtPath(given, name)
      return value === undefined ? [] : [[name, value]]
    }),
  )
}

export function toValues(chosen: ChosenOptions): Values {
  const nest = ([name, value]: [string, Json]): Json =>
    name.split('.').reduceRight<Json>((inner, key) => ({ [key]: inner }), value)
  return mergeSources({ files: Object.entries(chosen).map(nest) as Values[] })
}

/** Applies the default and validates the value. @throws OptionError */
export function resolveOption(name: OptionName, given: Json | undefined): Json {
  const spec: OptionSpec = OPTIONS[name]
  const value = withDefault(given, spec.default)
  const wrong = validateValue(spec, value)
  if (wrong !== undefined) throw new OptionError(`${name} ${wrong}`)
  return value ?? (spec.type === 'texts' || spec.type === 'objects' ? [] : {})
}

/** Applies the defaults and validates every option. @throws OptionError */
export function resolveOptions(given: Values): Options {
  const chosen = toChosenOptions(given)
  const out = new Map(optionNames.map((name) => [name, resolveOption(name, chosen[name])]))
  if (out.get('database.migrateTo') !== '' && out.get('database.existingSecret') === '')
    throw new OptionError('database.migrateTo needs database.existingSecret')
  if (out.get('replicas') !== 1 && out.get('database.existingSecret') === '')
    throw new OptionError(REPLICA_ERRORS.noDatabase)
  if (out.get('replicas') !== 1 && out.get('database.migrateTo') !== '') throw new OptionError(REPLICA_ERRORS.migrating)
  requireMemory(out.get('processes') as number, getAtPath(out.get('resources') as Values, 'limits.memory'))
  return out
}

/** The manager would refuse to start, after its previous pod has stopped. The host rejects a limit that is no quantity. */
function requireMemory(processes: number, limit: Json | undefined): void {
  const quantity = typeof limit === 'string' || typeof limit === 'number' ? parseQuantity(String(limit)) : undefined
  const limitMiB = quantity === undefined ? 0 : Number(quantityValue(quantity)) / 2 ** 20
  if (processes > 1 && limitMiB > 0 && limitMiB < computeMinLimitMiB(processes))
    throw new OptionError(describeLowLimit(processes, computeMinLimitMiB(processes)))
}

/** Merges objects recursively. `values` takes precedence. */
function mergeValues(base: Values, values: Values): Values {
  const out = Object.assign(Object.create(null) as Values, base)
  for (const [key, value] of Object.entries(values)) {
    const there = out[key]
    out[key] = isObject(there) && isObject(value) ? mergeValues(there, value) : value
  }
  return out
}

/** Merges a value with its default. As in Helm, null removes a member. */
function withDefault(given: Json | undefined, standard: Json | undefined): Json | undefined {
  if (given === undefined) return standard
  if (given === null) return undefined
  if (!isObject(given) || !isObject(standard)) return given
  const out: Values = {}
  for (const [key, value] of Object.entries({ ...standard, ...given })) {
    const merged = Object.hasOwn(standard, key) ? withDefault(given[key], standard[key]) : value
    if (merged !== undefined) out[key] = merged
  }
  return out
}

function getAtPath(values: Values, name: string): Json | undefined {
  let value: Json | undefined = values
  for (const part of name.split('.')) {
    if (value === null) return null
    value = isObject(value) ? value[part] : undefined
  }
  return value
}

/** Rejects unknown keys, so that a misspelt option is not silently ignored. */
function rejectUnknown(values: Values, prefix: string): void {
  for (const [key, value] of Object.entries(values)) {
    const name = prefix + key
    if (Object.hasOwn(OPTIONS, name)) continue
    const inside = optionNames.filter((known) => known.startsWith(`${name}.`))
    if (inside.length === 0) {
      const whole = findLeafKey(name, value)
      throw new OptionError(`there is no option ${whole}${suggestOption(whole)}`)
    }
    if (isObject(value)) rejectUnknown(value, `${name}.`)
    else if (value !== null) throw new OptionError(`${name} is not an option, but ${formatList(inside)} are`)
  }
}

/** Returns the full dotted key of the first value below `name`. */
function findLeafKey(name: string, value: Json): string {
  const [first] = isObject(value) ? Object.entries(value) : []
  return first === undefined ? name : findLeafKey(`${name}.${first[0]}`, first[1])
}

/** Suggests a known option with the same last segment. */
export function suggestOption(name: string): string {
  const last = (text: string) => text.split('.').at(-1)!.toLowerCase()
  const near = optionNames.find((known) => last(known) === last(name))
  return near === undefined ? '' : `; did you mean ${near}?`
}

const STRING = 'a string: put it in quotes in a values file, or use --set-string'

/** Returns why a value is invalid, as the rest of a sentence that starts with the option's name. */
function validateValue(spec: OptionSpec, value: Json | undefined): string | undefined {
  const is = `is ${JSON.stringify(value)}, it must be`
  switch (spec.type) {
    case 'text':
      if (typeof value === 'number' || typeof value === 'boolean') return `${is} ${STRING}`
      if (value === undefined) return 'has no value'
      if (typeof value !== 'string') return `${is} a string`
      if (spec.choices !== undefined && !spec.choices.includes(value)) return `${is} one of ${spec.choices.join(', ')}`
      if (spec.pattern !== undefined && !new RegExp(spec.pattern).test(value)) return `${is} ${spec.like}`
      return undefined
    case 'integer': {
      const { least = 0, most = Number.MAX_SAFE_INTEGER } = spec
      const fits = typeof value === 'number' && Number.isInteger(value) && value >= least && value <= most
      return fits ? undefined : `${is} a whole number from ${least} to ${most}`
    }
    case 'boolean':
      return typeof value === 'boolean' ? undefined : `${is} true or false`
    case 'texts':
      return value === undefined ||
        (isList(value) && value.every((one) => typeof one === 'string' && new RegExp(spec.pattern ?? '').test(one)))
        ? undefined
        : `${is} ${spec.like ?? 'a list of strings'}`
    case 'objects':
      return value === undefined || (isList(value) && value.every(isObject)) ? undefined : `${is} a list of objects`
    case 'object':
      return value === undefined || isObject(value) ? undefined : `${is} an object`
    case 'map': {
      if (value === undefined) return undefined
      if (!isObject(value)) return `${is} a map of strings`
      for (const [key, text] of Object.entries(value)) {
        if (spec.reserved?.includes(key) === true) return `has ${key}, which is reserved for the installation`
        if (typeof text !== 'string') return `has ${JSON.stringify(text)} for ${key}, it must be ${STRING}`
      }
      return undefined
    }
  }
}

function isList(value: Json): value is readonly Json[] {
  return Array.isArray(value)
}

const formatList = (names: readonly string[]): string =>
  names.length === 1 ? names[0]! : `${names.slice(0, -1).join(', ')} and ${names.at(-1)!}`
