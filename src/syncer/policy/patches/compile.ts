/** Validates the rule `patches`, and compiles its paths and expressions. */
import { compile } from '../../../machinery/cel/compile.ts'
import type { CelProgram, CelType } from '../../../machinery/cel/contract.ts'
import { isObject } from '../../../machinery/json-value.ts'
import type { CustomRules } from '../custom-resource-rules.ts'
import { isReservedKey } from '../host-keys.ts'
import { isWithin, parsePath, type Path } from './path.ts'
import { appliesToKind, findBuiltInKind, PATCHABLE_KINDS, type PatchRule } from './rule.ts'
import { findValueType, toCelType, type ValueType } from './value-type.ts'

export const MAX_PATCHES = 100
const MAX_TEXT_CHARS = 4096
/** In CEL cost units: the limit of an expression's estimate, and of all evaluations for one object. */
export const MAX_PATCH_COST = 1_000_000
/** The number of items and characters that the estimate assumes for each list, map and string. */
const ASSUMED_SIZE = 100

export interface CompiledPatch {
  readonly path: Path
  /** Undefined if any JSON is allowed at the path. */
  readonly type: ValueType | undefined
  readonly toHost: CelProgram | undefined
  readonly toTenant: CelProgram | undefined
  /** The paths of the kind that the patch must leave unchanged. */
  readonly fixed: readonly Path[]
  /** The paths of the kind at which the patch must keep every value. */
  readonly names: readonly Path[]
}

const FIELDS: readonly string[] = ['kind', 'apiGroup', 'path', 'expression', 'reverseExpression']
const EXAMPLE = `{kind: Pod, path: "spec.containers[*].imagePullPolicy", expression: "'Always'"}`

/**
 * @param customResources the rule of that name; undefined if it is not known yet
 * @throws TypeError that names the invalid field
 */
export function checkPatches(patches: unknown, customResources?: CustomRules): void {
  if (!Array.isArray(patches)) throw new TypeError(`patches must be a list, such as [${EXAMPLE}]`)
  if (patches.length > MAX_PATCHES)
    throw new TypeError(`patches has ${patches.length} entries; at most ${MAX_PATCHES} are allowed`)
  for (const [index, entry] of patches.entries()) {
    const at = `patches[${index}]`
    const rule = checkFields(entry, at)
    const compiled = compilePatch(rule)
    if (typeof compiled === 'string') throw new TypeError(`${at}.${compiled}`)
    if (customResources === undefined || findBuiltInKind(rule) !== undefined) continue
    const custom = Object.entries(customResources)
    if (custom.some(([name, { kind }]) => appliesToKind(rule, kind, name.slice(name.indexOf('.') + 1)))) continue
    const synced = [...Object.keys(PATCHABLE_KINDS), ...custom.map(([, { kind }]) => kind)].join(', ')
    const group = rule.apiGroup === undefined ? '' : ` of the group ${JSON.stringify(rule.apiGroup)}`
    throw new TypeError(
      `${at}.kind is ${rule.kind}${group}, which is not synced; add it to the rule customResources, or use one of ${synced}`,
    )
  }
}

function checkFields(entry: unknown, at: string): PatchRule {
  if (!isObject(entry)) throw new TypeError(`${at} must be an object, such as ${EXAMPLE}`)
  for (const [field, value] of Object.entries(entry)) {
    if (!FIELDS.includes(field))
      throw new TypeError(`${at} has an unknown field ${field}; the fields are ${FIELDS.join(', ')}`)
    if (typeof value !== 'string' || value.length > MAX_TEXT_CHARS)
      throw new TypeError(`${at}.${field} must be a string of at most ${MAX_TEXT_CHARS} characters`)
  }
  for (const field of ['kind', 'path'])
    if (!entry[field]) throw new TypeError(`${at}.${field} is required, as in ${EXAMPLE}`)
  if (entry['expression'] === undefined && entry['reverseExpression'] === undefined)
    throw new TypeError(`${at} needs an expression, a reverseExpression, or both`)
  return entry as unknown as PatchRule
}

const compiledPatches = new WeakMap<PatchRule, CompiledPatch | string>()

/** Returns the compiled patch, or a message that starts with the name of the invalid field. */
export function compilePatch(rule: PatchRule): CompiledPatch | string {
  let compiled = compiledPatches.get(rule)
  if (compiled === undefined) compiledPatches.set(rule, (compiled = compileNow(rule)))
  return compiled
}

function compileNow(rule: PatchRule): CompiledPatch | string {
  const builtIn = findBuiltInKind(rule)
  const [fixed, names] = [(builtIn?.fixed ?? []).map(parsePath), (builtIn?.names ?? []).map(parsePath)]
  let field = `path ${rule.path}`
  try {
    const path = parsePath(rule.path)
    checkTarget(rule, path, [...fixed, ...names])
    const type = findValueType(builtIn?.group ?? rule.apiGroup ?? '?', rule.kind, path)
    field = 'expression'
    const toHost = rule.expression === undefined ? undefined : compileExpression(rule.expression, type)
    field = 'reverseExpression'
    const toTenant = rule.reverseExpression === undefined ? undefined : compileExpression(rule.reverseExpression, type)
    return { path, type, toHost, toTenant, fixed, names }
  } catch (error) {
    if (!(error instanceof TypeError)) throw error
    return `${field} ${error.message}`
  }
}

/** Returns the key if a path names one label or annotation. */
export function getNamedKey(path: Path, section: 'labels' | 'annotations'): string | undefined {
  return path[0] === 'metadata' && path[1] === section && typeof path[2] === 'string' ? path[2] : undefined
}

/** @throws TypeError if the patch cannot have an effect at its path, or must not have one */
function checkTarget(rule: PatchRule, path: Path, fixed: readonly Path[]): void {
  const [root, section, key] = path
  const isMetadata = root === 'metadata' && (section === 'labels' || section === 'annotations')
  if (typeof root !== 'string') throw new TypeError('must start with a field, such as spec')
  if (root === 'apiVersion' || root === 'kind' || (root === 'metadata' && !isMetadata))
    throw new TypeError(
      'is part of the identity of the object; of the metadata, only labels and annotations can be patched',
    )
  if (isMetadata && path.length > 3)
    throw new TypeError(`goes past a key; quote a key with dots, as in metadata.${section}["example.com/team"]`)
  if (isMetadata && typeof key === 'string' && isReservedKey(key))
    throw new TypeError('is reserved for the syncer; use a key in another domain')
  if (fixed.some((one) => isWithin(path, one)))
    throw new TypeError(`cannot be patched, because the syncer needs the same value in both clusters`)
  if (root === 'status' && rule.expression !== undefined)
    throw new TypeError('is copied from the host to the tenant; use reverseExpression instead of expression')
  if (rule.expression !== undefined) return
  const builtIn = findBuiltInKind(rule)
  if (builtIn !== undefined && builtIn.hasStatus !== true)
    throw new TypeError(`needs an expression, because nothing of a ${rule.kind} is copied back to the tenant`)
  if (root !== 'status' && getNamedKey(path, 'annotations') === undefined)
    throw new TypeError(
      'needs an expression; a reverseExpression alone applies to the status or to one named annotation',
    )
}

const STRING: CelType = { kind: 'string' }
const NAMED: CelType = {
  kind: 'object',
  name: 'NamespacedName',
  field: (name) => (name === 'name' || name === 'namespace' ? STRING : undefined),
}

/** @throws TypeError */
function compileExpression(expression: string, type: ValueType | undefined): CelProgram {
  const value = toCelType(type)
  const variables = new Map<string, CelType>([
    ['value', value],
    ['valueExists', { kind: 'bool' }],
    ['cluster', NAMED],
    ['object', NAMED],
  ])
  const compiled = compile(expression, { profile: 'admission', variables, assumedSize: ASSUMED_SIZE })
  if (!compiled.ok)
    throw new TypeError(`is not valid CEL over the variables ${[...variables.keys()].join(', ')}: ${compiled.issues}`)
  const { program } = compiled
  const result = program.type.kind === 'optional' ? program.type.value : program.type
  if (value.kind !== 'dyn' && ![value.kind, 'dyn', 'null'].includes(result.kind))
    throw new TypeError(`returns ${result.kind}, but the field has the type ${value.kind}`)
  if (program.worstCost > MAX_PATCH_COST)
    throw new TypeError(
      `has an estimated cost above the limit of ${MAX_PATCH_COST}; use fewer nested loops, and [*] in the path instead`,
    )
  return program
}
