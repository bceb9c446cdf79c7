/**
 * What becomes of each field that a tenant writes. Every field of every type that an object of a kind can hold stands in one
 * column of the kind's table; `fields.suite.ts` fails for one that does not, so that no release of Kubernetes brings fields
 * which are lost in silence.
 *
 * Tests also hold that what is carried arrives.
 */
import { typeTable } from '../../machinery/types/index.ts'

/** The fields of one type: names with spaces between them. */
export interface Columns {
  /** The host has it as the tenant wrote it, names translated. */
  readonly carried?: string
  /** The host decides it, and its answer stands in the tenant. */
  readonly given?: string
  /** The virtual cluster does itself what it says; the host gets what that takes, or nothing. */
  readonly served?: string
  /** Carried where the host's operator offers what it names (host-rules.ts); refused elsewhere. */
  readonly offered?: string
  /** Not possible on the host, by field: what it would do there, and what to do instead. The tenant is told. */
  readonly refused?: Readonly<Record<string, string>>
}

/**
 * By type, without its group: `PodSpec`. Types that only fields of other columns lead to are not there; what becomes of metadata
 * is the same for all kinds (translate/metadata.ts).
 */
export type Fields = Readonly<Record<string, Columns>>

interface Step {
  readonly field: string
  readonly container: 'none' | 'list' | 'map'
  readonly plan: Plan
}

/** Where refused fields of a type are. */
interface Plan {
  readonly refused: readonly (readonly [field: string, why: string])[]
  readonly inner: Step[]
}

/**
 * Finds refused fields. The answer is a function that is as fast as the table allows: it looks only where some can be.
 *
 * @param type of the type table: `io.k8s.api.core.v1.PodSpec`
 * @returns `spec.hostNetwork would …`, for each that asks for something
 */
export function refusedIn(fields: Fields, type: string): (value: object, path: string) => string[] {
  let plan: Plan | undefined
  return (value, path) => {
    const found: string[] = []
    look((plan ??= planOf(fields, type, new Map())), value as Record<string, unknown>, [path], found)
    return found
  }
}

export function shortName(type: string): string {
  return type.slice(type.lastIndexOf('.') + 1)
}

function planOf(fields: Fields, type: string, known: Map<string, Plan>): Plan {
  const there = known.get(type)
  if (there !== undefined) return there
  const { refused = {}, carried = '' } = fields[shortName(type)] ?? {}
  const plan: Plan = { refused: Object.entries(refused), inner: [] }
  known.set(type, plan)
  const names = new Set(carried.split(' '))
  for (const { name, kind, container, type: inner } of typeTable.type(type).fields) {
    if (kind !== 'object' || !names.has(name)) continue
    const next = planOf(fields, inner!, known)
    if (next.refused.length + next.inner.length > 0) plan.inner.push({ field: name, container, plan: next })
  }
  return plan
}

function look(plan: Plan, value: Record<string, unknown>, path: (string | number)[], found: string[]): void {
  for (const [field, why] of plan.refused) if (asks(value[field])) found.push(`${pathOf([...path, field])} ${why}`)
  for (const { field, container, plan: next } of plan.inner) {
    const inner = value[field]
    if (inner === undefined || inner === null) continue
    path.push(field)
    if (container === 'none') look(next, inner as Record<string, unknown>, path, found)
    else
      for (const [key, one] of container === 'list' ? (inner as object[]).entries() : Object.entries(inner)) {
        path.push(key)
        look(next, one as Record<string, unknown>, path, found)
        path.pop()
      }
    path.pop()
  }
}

/** A field that is off or empty asks for nothing. */
function asks(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : Boolean(value)
}

function pathOf(path: readonly (string | number)[]): string {
  return path.map((part, i) => (typeof part === 'number' ? `[${part}]` : i === 0 ? part : `.${part}`)).join('')
}
