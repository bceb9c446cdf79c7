/** Warnings for writes of CustomResourceDefinitions. */
import { entriesOf, isSet, listOf, same } from '../json.ts'
import type { Json } from '../json.ts'
import { formatCheck } from '../../schema/formats.ts'
import { createIncludes } from '../../lookups.ts'

interface Findings {
  readonly formats: string[]
  readonly sets: Set<string>
}

const NUMERIC: Readonly<Record<string, readonly string[]>> = {
  integer: ['int32', 'int64'],
  number: ['float', 'double'],
}

function visit(schema: Json, findings: Findings): void {
  if (!isSet(schema) || typeof schema !== 'object') return
  const { format, type } = schema
  if (format && !isKnown(format, type ?? '')) findings.formats.push(format)
  const items: Json = isSet(schema.items) && !Array.isArray(schema.items) ? schema.items : undefined
  if (schema['x-kubernetes-list-type'] === 'set' && (items?.type === 'object' || items?.type === 'array')) {
    const text = `x-kubernetes-list-type: set for items of type ${JSON.stringify(items.type)} is not supported by server-side apply or CEL validation rules`
    findings.sets.add(text)
  }
  visit(items, findings)
  for (const [, property] of entriesOf(schema.properties)) visit(property, findings)
  visit(schema.additionalProperties, findings)
  for (const field of ['allOf', 'oneOf', 'anyOf']) for (const inner of listOf(schema[field])) visit(inner, findings)
  visit(schema.not, findings)
}

function isKnown(format: string, type: string): boolean {
  if (type === '' || type === 'string') return formatCheck(format) !== undefined
  return NUMERIC[type]?.includes(format) === true
}

/** Versions that share one schema are reported once. */
function collectFindings(crd: Json): Findings {
  const findings: Findings = { formats: [], sets: new Set<string>() }
  const versions = listOf(crd?.spec?.versions)
  const shared = versions.every((version) => same(version.schema, versions[0].schema))
  for (const version of shared ? versions.slice(0, 1) : versions) visit(version.schema?.openAPIV3Schema, findings)
  return findings
}

/** Unrecognized formats, and sets that apply cannot merge; on updates only those that are new. */
export function definitionWarnings(crd: Json, old: Json): string[] {
  if (old !== undefined && same(crd.spec?.versions, old.spec?.versions)) return []
  const now = collectFindings(crd)
  const before = collectFindings(old)
  const isOld = createIncludes(before.formats)
  const formats = now.formats.filter((format) => !isOld(format))
  const sets = [...now.sets].toSorted().filter((text) => !before.sets.has(text))
  return [...formats.map((format) => `unrecognized format ${JSON.stringify(format)}`), ...sets]
}
