/** Leaves out the largest classes until a host can store the escalation policy, so that the other classes stay up to date. */
import { sortByName, type ClassTable } from './class-expressions.ts'
import { formatCelLiteral } from './defaults.ts'

/** The limit of the CEL parser. */
export const MAX_EXPRESSION_CHARACTERS = 100_000
/** etcd accepts 1.5 MiB by default, which also has to hold the metadata and the status. */
const MAX_POLICY_BYTES = 1.25 * 2 ** 20

interface Expressions {
  readonly expression: string
  readonly messageExpression?: string
}

export interface Fitted<T> {
  readonly entries: readonly T[]
  /** The names of the classes that the policy treats as unknown, so that only `escalate` allows an override. */
  readonly omitted: readonly string[]
}

/** @param build returns the variables or the validations that hold a table */
export function fitClasses<T extends Expressions>(
  table: ClassTable,
  build: (table: ClassTable) => readonly T[],
): Fitted<T> {
  const largestFirst = sortByName(table.valid)
    .map((entry) => ({ entry, size: formatCelLiteral(entry.defaults).length }))
    .toSorted((a, b) => b.size - a.size)
    .map(({ entry }) => entry)
  // The step grows, because each attempt builds the whole policy.
  for (let count = 0; ; count += 1 + Math.floor(count / 4)) {
    const valid = largestFirst.slice(count)
    const entries = build({ ...table, valid })
    const texts = entries.flatMap(({ expression, messageExpression = '' }) => [expression, messageExpression])
    const fits =
      texts.every(({ length }) => length <= MAX_EXPRESSION_CHARACTERS) &&
      Buffer.byteLength(texts.join('')) <= MAX_POLICY_BYTES
    if (fits || valid.length === 0) return { entries, omitted: largestFirst.slice(0, count).map(({ name }) => name) }
  }
}
