/** Tables of custom resources: the name, then the printer columns of the version. */
import { compilePath } from '../../machinery/schema/index.ts'
import type { Path } from '../../machinery/schema/index.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { ageOf } from '../../machinery/duration.ts'
import type { TableDefinition } from '../../machinery/table/contract.ts'
import type { CustomResource } from '../contract.ts'
import { MAX_RESPONSE_BYTES, ResponseSizeError } from '../response-size.ts'
import { WorkBudget } from '../../machinery/work-budget.ts'

const NAME = {
  name: 'Name',
  type: 'string',
  format: 'name',
  description: 'Name of the object, unique among its kind in its namespace.',
  priority: 0,
}

const tables = new WeakMap<CustomResource, TableDefinition>()

/** Returns the cached table definition of a version. */
export function customTable(custom: CustomResource): TableDefinition {
  let table = tables.get(custom)
  if (table === undefined) tables.set(custom, (table = makeTable(custom)))
  return table
}

const nothing: Path = () => []

function pathOf(text: string): Path {
  try {
    return compilePath(text)
  } catch {
    // The CRD passed an older validation rule, so the column stays empty.
    return nothing
  }
}

function makeTable(custom: CustomResource): TableDefinition {
  const columns = custom.printerColumns.map((column) => ({ type: column.type, path: pathOf(column.jsonPath) }))
  return {
    columns: [
      NAME,
      ...custom.printerColumns.map((column) => ({
        name: column.name,
        type: column.type,
        format: column.format ?? '',
        description: column.description ?? `Value at ${column.jsonPath}`,
        priority: column.priority ?? 0,
      })),
    ],
    cells: (object: KubeObject, now: number) => {
      const budget = new WorkBudget('applying the printer columns to the object')
      let characters = 0
      const cells = columns.map(({ type, path }) => {
        const [value] = path(object, budget)
        const result = value === undefined ? null : cell(type, value, now)
        // A cell that shows a list or an object is a new string, so the row cannot wait for the check of the response.
        if (typeof result === 'string') characters += typeof value === 'string' ? value.length : result.length
        if (characters > MAX_RESPONSE_BYTES) throw new ResponseSizeError()
        return result
      })
      return [object.metadata.name ?? '', ...cells]
    },
  }
}

function text(value: unknown): string {
  if (typeof value === 'string') return value
  return value === null ? '<nil>' : JSON.stringify(value)
}

function cell(type: string, value: unknown, now: number): string | number | boolean | null {
  if (type === 'string') return text(value)
  if (value === null) return null
  switch (type) {
    case 'integer':
      return typeof value === 'number' ? Math.trunc(value) : null
    case 'number':
      return typeof value === 'number' ? value : null
    case 'boolean':
      return typeof value === 'boolean' ? value : null
    case 'date':
      return typeof value === 'string' ? date(value, now) : null
    default:
      return null
  }
}

function date(value: string, now: number): string {
  if (Number.isNaN(Date.parse(value))) return '<invalid>'
  return ageOf(value, now)
}
