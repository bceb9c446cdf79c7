/**
 * The table of classes for a policy without variables. The time that kube-apiserver takes to type-check an expression grows
 * with the square of its generic calls, and a literal needs a `dyn()` for each member of mixed type. So this table has a
 * column of one type for each field, and its calls grow with the number of fields instead of the number of classes.
 */
import { VARIABLES_UNTYPED, type NamedExpression } from './cel.ts'
import type { ClassTable } from './class-expressions.ts'

/** The values of one field, each with the index of its class. */
type Column = readonly (readonly [index: number, value: unknown])[]

const LABELS = `${VARIABLES_UNTYPED}.namespaceLabels`
const CLASS_NAME = `${VARIABLES_UNTYPED}.newClassName`

/** Leaves out null members of objects, as `formatCelLiteral` does. */
const listMembers = (value: object): [string, unknown][] =>
  Object.entries(value).filter(([, member]) => Array.isArray(value) || (member !== null && member !== undefined))

/** Returns the CEL type of a value whose JSON is a valid literal: each of its lists and maps has members of one type. */
function findUniformType(value: unknown): string | undefined {
  if (typeof value === 'number') return /[.e]/.test(String(value)) ? 'double' : 'int'
  if (value === null || value === undefined) return undefined
  if (typeof value !== 'object') return typeof value
  const [type, ...others] = new Set(Object.values(value).map(findUniformType))
  return type === undefined || others.length > 0 ? undefined : `${Array.isArray(value) ? 'list' : 'map'}(${type})`
}

const findType = (value: unknown): string =>
  value === null ? 'null' : (findUniformType(value) ?? (Array.isArray(value) ? 'list' : 'map'))

const formatMembership = (column: Column): string => `i in [${column.map(([index]) => index).join(',')}]`

/** Returns an expression for the value of the class with the index `i`, which must be in the column. */
function formatLookup(column: Column): string {
  const groups = [...Map.groupBy(column, ([, value]) => findType(value))]
  const branches = groups.map(([type, group], position) => {
    const value = `dyn(${type === 'list' || type === 'map' ? formatMixed(type, group) : formatUniform(group)})`
    return position === groups.length - 1 ? value : `${formatMembership(group)} ? ${value}`
  })
  return branches.join(' : ')
}

function formatUniform(column: Column): string {
  const literals = column.map(([, value]) => JSON.stringify(value))
  if (new Set(literals).size === 1) return literals[0]!
  return `{${column.map(([index], position) => `${index}:${literals[position]!}`).join(',')}}[i]`
}

function formatMixed(type: 'list' | 'map', column: Column): string {
  const cells = column.flatMap(([index, value]) =>
    listMembers(value as object).map(([key, member]) => ({ key, index, member })),
  )
  const members = [...Map.groupBy(cells, ({ key }) => key)].map(([key, group]) => {
    const inner = group.map(({ index, member }) => [index, member] as const)
    const label = type === 'map' ? `${JSON.stringify(key)}: ` : ''
    return inner.length === column.length
      ? label + formatLookup(inner)
      : `?${label}${formatMembership(inner)} ? optional.of(${formatLookup(inner)}) : optional.none()`
  })
  return type === 'map' ? `{${members.join(', ')}}` : `[${members.join(', ')}]`
}

const formatItem = (values: readonly unknown[]): string => `(${formatLookup([...values.entries()])})`

/** Returns an expression that is true if the class with the index `i` selects the namespace. */
function formatSelection(classes: ClassTable['defaultClasses']): string {
  return `${formatItem(classes.map(({ selector }) => selector.requirements))}.all(r, (r.operator in ['!', 'notin']) != (r.key in ${LABELS} && (r.operator in ['!', 'exists'] || ${LABELS}[r.key] in r.values)))`
}

/** Returns the variables that replace those of the empty table. `classes` has only the class of the request. */
export function buildInlineTable({ valid, defaultClasses }: ClassTable): NamedExpression[] {
  const variables: NamedExpression[] = []
  if (valid.length > 0) {
    const indexes = JSON.stringify(Object.fromEntries(valid.map(({ name }, index) => [name, index])))
    const entry = `[dyn(${formatSelection(valid)}), ${formatItem(valid.map(({ defaults }) => defaults))}]`
    const expression = `[${indexes}[?${CLASS_NAME}].orValue(-1)].map(i, i < 0 ? dyn({}) : dyn({${CLASS_NAME}: ${entry}}))[0]`
    variables.push({ name: 'classes', expression })
  }
  if (defaultClasses.length > 0) {
    const names = JSON.stringify([...defaultClasses.map(({ name }) => name), ''])
    const selecting = `${JSON.stringify([...defaultClasses.keys()])}.filter(i, ${formatSelection(defaultClasses)})`
    variables.push({ name: 'defaultClass', expression: `${names}[(${selecting} + [${defaultClasses.length}])[0]]` })
  }
  return variables
}
