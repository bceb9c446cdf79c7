/**
 * Limits on the size of a CRD, which kube-apiserver does not have. They bound the time and memory of validating and serving
 * one CRD in a shared process, and they are checked before anything is compiled.
 */
import { forbidden, type FieldError } from '../../field.ts'
import { MAX_WEIGHT, patternWeight } from '../../pattern-weight.ts'
import { MAX_LENGTH } from '../../schema/pattern.ts'
import { entriesOf, isSet, listOf, type Json } from '../json.ts'

export const CRD_LIMITS = {
  /** Several checks and each served version take time or memory in proportion to the number of versions. */
  versions: 128,
  /** A compiled expression takes about 70 bytes for each character. */
  ruleCharacters: 524_288,
  rules: 10_000,
  /** The estimated microseconds for compiling all distinct patterns. */
  patternWeight: 2_000_000,
  /** Each field may have an error with its path, so long names above many fields multiply. */
  pathCharacters: 16_777_216,
  /** Each error about a key quotes all keys of its list. */
  listMapKeys: 64,
  /** Discovery repeats the short names and categories for each version. */
  names: 128,
} as const

type Measures = Record<keyof typeof CRD_LIMITS, number>

const MESSAGES: Readonly<Record<keyof Measures, (found: number, limit: number) => string>> = {
  versions: (found, limit) => `${found} served or stored versions exceed the limit of ${limit}; remove old versions`,
  ruleCharacters: (found, limit) =>
    `the rules and message expressions of x-kubernetes-validations have ${found} characters in all versions, and the limit is ${limit}; shorten them or remove old versions`,
  rules: (found, limit) =>
    `x-kubernetes-validations has ${found} rules in all versions, and the limit is ${limit}; remove rules or old versions`,
  patternWeight: (found, limit) =>
    `the patterns of all schemas exceed the limit on their compilation cost by a factor of ${(found / limit).toFixed(1)}; use fewer or simpler patterns`,
  pathCharacters: (found, limit) =>
    `the paths of all fields in all versions have ${found} characters, and the limit is ${limit}; use shorter names or less nesting`,
  listMapKeys: (found, limit) => `x-kubernetes-list-map-keys has ${found} keys, and the limit is ${limit}; remove keys`,
  names: (found, limit) => `${found} short names and categories exceed the limit of ${limit}; remove some`,
}

/** Returns an error for each limit that a CRD exceeds. A stored CRD that exceeds a limit may be updated, but not grow. */
export function findExceededLimits(crd: Json, old: Json): FieldError[] {
  const found = measure(crd)
  const exceeded = (Object.keys(CRD_LIMITS) as (keyof Measures)[]).filter((name) => found[name] > CRD_LIMITS[name])
  const before = exceeded.length === 0 || old === undefined ? undefined : measure(old)
  return exceeded
    .filter((name) => found[name] > (before?.[name] ?? 0))
    .map((name) =>
      forbidden(name === 'names' ? 'spec.names' : 'spec.versions', MESSAGES[name](found[name], CRD_LIMITS[name])),
    )
}

const NAMED_SUBSCHEMAS = ['properties', 'definitions', 'dependencies']
const UNNAMED_SUBSCHEMAS = ['not', 'additionalProperties', 'items', 'allOf', 'oneOf', 'anyOf']

function measure(crd: Json): Measures {
  const versions = listOf(crd.spec?.versions)
  const found: Measures = {
    versions: Math.max(versions.length, listOf(crd.status?.storedVersions).length),
    ruleCharacters: 0,
    rules: 0,
    patternWeight: 0,
    pathCharacters: 0,
    listMapKeys: 0,
    names: listOf(crd.spec?.names?.shortNames).length + listOf(crd.spec?.names?.categories).length,
  }
  const patterns = new Set<string>()
  const pending = versions.map((version): [schema: Json, pathLength: number] => [version.schema?.openAPIV3Schema, 0])
  for (let next; (next = pending.pop()) !== undefined;) {
    const [schema, pathLength] = next
    if (!isSet(schema) || typeof schema !== 'object') continue
    found.pathCharacters += pathLength
    for (const { rule, messageExpression } of listOf(schema['x-kubernetes-validations'])) {
      found.rules++
      found.ruleCharacters += String(rule ?? '').length + String(messageExpression ?? '').length
    }
    if (typeof schema.pattern === 'string') patterns.add(schema.pattern)
    found.listMapKeys = Math.max(found.listMapKeys, listOf(schema['x-kubernetes-list-map-keys']).length)
    for (const field of NAMED_SUBSCHEMAS)
      for (const [name, inner] of entriesOf(schema[field])) pending.push([inner, pathLength + name.length + 1])
    for (const field of UNNAMED_SUBSCHEMAS)
      if (isSet(schema[field])) for (const inner of [schema[field]].flat()) pending.push([inner, pathLength + 1])
  }
  for (const pattern of patterns) found.patternWeight += weighPattern(pattern)
  return found
}

/** A pattern that is too long or too heavy by itself is rejected without being compiled. */
function weighPattern(pattern: string): number {
  return pattern.length > MAX_LENGTH ? 0 : Math.min(patternWeight(pattern), MAX_WEIGHT)
}
