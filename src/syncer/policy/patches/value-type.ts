/** The types of the values that patches read and return, from the type table. */
import type { CelType } from '../../../machinery/cel/contract.ts'
import { isObject } from '../../../machinery/json-value.ts'
import { typeTable } from '../../../machinery/types/index.ts'
import type { FieldInfo, TypeInfo } from '../../../machinery/types/table.ts'
import { formatPath, type Location, type Path } from './path.ts'

export type ValueType = Pick<FieldInfo, 'kind' | 'container' | 'type'>

const METADATA: ValueType = {
  kind: 'object',
  container: 'none',
  type: 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta',
}

/** Returns the type whose fields a single value has, or undefined if the value is a scalar or may be any JSON. */
function findStruct({ kind, type }: ValueType): TypeInfo | undefined {
  const info = kind === 'object' ? typeTable.type(type!) : undefined
  return info?.special === undefined ? info : undefined
}

/**
 * Returns the type at a path of a kind, or undefined if the type table does not describe it.
 *
 * @throws TypeError if the kind has no such path
 */
export function findValueType(group: string, kind: string, path: Path): ValueType | undefined {
  const root = typeTable.kind(group, 'v1', kind)
  if (root === undefined && path[0] !== 'metadata') return undefined
  let type: ValueType = root === undefined ? METADATA : { kind: 'object', container: 'none', type: root.name }
  for (const [at, step] of path.entries()) {
    if (root === undefined && at === 0) continue
    const parent = formatPath(path.slice(0, at)) || kind
    if (type.container === 'list' && typeof step === 'string')
      throw new TypeError(`needs [*] or an index after ${parent}, which is a list`)
    if (type.container === 'map' && typeof step === 'number')
      throw new TypeError(`needs [*] or a quoted key after ${parent}, which is a map`)
    if (type.container !== 'none') {
      type = { ...type, container: 'none' }
      continue
    }
    if (type.kind === 'object' && typeTable.type(type.type!).special === 'RawExtension') return undefined
    const field = typeof step === 'string' ? findStruct(type)?.byName.get(step) : undefined
    if (field === undefined) throw new TypeError(`names no field of ${kind}: ${parent} has no ${formatPath([step])}`)
    type = field
  }
  return type
}

const DYN: CelType = { kind: 'dyn' }
const LIST: CelType = { kind: 'list', item: DYN }
const MAP: CelType = { kind: 'map', key: { kind: 'string' }, value: DYN }

/** Objects are declared as maps, so that an expression can return a map literal in their place. */
export function toCelType(type: ValueType | undefined): CelType {
  if (type === undefined) return DYN
  if (type.container === 'list') return LIST
  if (type.container === 'map' || findStruct(type) !== undefined) return MAP
  if (type.kind === 'string' || type.kind === 'bytes') return { kind: 'string' }
  if (type.kind === 'int32' || type.kind === 'int64') return { kind: 'int' }
  return type.kind === 'object' ? DYN : { kind: type.kind }
}

/** Returns why a value does not have a type, or undefined if it has. The message contains no part of a string. */
export function findTypeError(value: unknown, type: ValueType, location: Location): string | undefined {
  const expect = (holds: boolean, what: string): string | undefined =>
    holds ? undefined : `${formatPath(location)} must be ${what}`
  const struct = findStruct(type)
  if (type.container === 'none' && struct === undefined) {
    if (type.kind === 'bool') return expect(typeof value === 'boolean', 'true or false')
    if (type.kind === 'string' || type.kind === 'bytes') return expect(typeof value === 'string', 'a string')
    if (type.kind !== 'object') return expect(Number.isInteger(value) || JSON.isRawJSON(value), 'an integer')
    const { special } = typeTable.type(type.type!)
    if (special === 'IntOrString')
      return expect(typeof value === 'string' || Number.isInteger(value), 'a string or an integer')
    return special === 'RawExtension' ? undefined : expect(typeof value === 'string', 'a string')
  }
  if (type.container === 'list' ? !Array.isArray(value) : !isObject(value))
    return expect(false, type.container === 'list' ? 'a list' : 'a map')
  for (const [key, item] of Array.isArray(value) ? value.entries() : Object.entries(value as object)) {
    const inner =
      type.container === 'none' ? struct!.byName.get(key as string) : { ...type, container: 'none' as const }
    if (inner === undefined) return `${formatPath([...location, key])} is not a known field`
    // Go writes some unset fields as null.
    const error =
      item === null && type.container === 'none' ? undefined : findTypeError(item, inner, [...location, key])
    if (error !== undefined) return error
  }
  return undefined
}
