/**
 * Explains why a field of the host object differs from the tenant's. Specific reasons take precedence over those from
 * the field tables.
 */
import { formatDocsLink } from '../../build/links.ts'
import { findFieldType, shortName, type Columns, type FieldTable } from '../policy/fields.ts'
import { RENAMED_REASON } from '../policy/kind-explanation.ts'
import type { Descriptor } from '../types.ts'

/** Fallback reasons, by the field's column in its table. */
const COLUMN_REASONS: Readonly<Record<Exclude<keyof Columns, 'rejected'>, string>> = {
  copied: RENAMED_REASON,
  hostAssigned: 'the host assigns this field',
  served: 'the virtual cluster implements this field itself',
  allowedByRules: `the host administrator decides which values are allowed; see ${formatDocsLink('reference/host-rules.md')}`,
}

/** Returns why the syncer changes the field at a path. */
export function getChangeReason({ explanation, fieldTable }: Descriptor, path: string): string {
  const specific = explanation?.changeReasons?.find(([pattern]) => pattern.test(path))?.[1]
  return specific ?? (fieldTable && findTableReason(fieldTable, path)) ?? RENAMED_REASON
}

/** Returns the names of the host-assigned fields of a kind, or of its spec. */
export function getHostAssignedFields({ fieldTable: table }: Descriptor): readonly string[] {
  return table?.fields[shortName(table.type)]?.hostAssigned?.split(' ') ?? []
}

function findTableReason(table: FieldTable, path: string): string | undefined {
  const steps = path.replaceAll(/\[[^\]]*\]/g, '').split('.')
  if (table.at !== '' && steps.shift() !== table.at) return undefined
  let why: string | undefined
  let type: string | undefined = table.type
  for (const step of steps) {
    const columns: Columns | undefined = type === undefined ? undefined : table.fields[shortName(type)]
    if (columns === undefined) break
    why = getFieldReason(columns, step) ?? why
    type = findFieldType(table, type!, step)
  }
  return why
}

function getFieldReason(columns: Columns, field: string): string | undefined {
  const rejected = columns.rejected?.[field]
  if (rejected !== undefined) return `the field ${rejected}`
  for (const column of Object.keys(COLUMN_REASONS) as (keyof typeof COLUMN_REASONS)[])
    if (columns[column]?.split(' ').includes(field) === true) return COLUMN_REASONS[column]
  return undefined
}
