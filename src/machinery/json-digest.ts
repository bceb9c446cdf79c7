/** Identifies a JSON value in annotations and stored records. */
import { createHash } from 'node:crypto'
import { isObject } from './json-value.ts'

/** Does not depend on the order of keys. */
export function digestJson(json: object): string {
  const sortKeys = (_: string, value: unknown): unknown =>
    isObject(value) ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1))) : value
  return createHash('sha256').update(JSON.stringify(json, sortKeys)).digest('hex')
}
