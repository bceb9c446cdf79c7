/**
 * Finds the fields that the host dropped. An API server silently drops fields that it does not know or has disabled.
 */
import { createLookup } from '../../machinery/lookups.ts'

/** Returns the paths of requested fields that are missing, such as `spec.hostUsers`. Empty values are ignored. */
export function findDroppedFields(requested: unknown, stored: unknown, path: string): string[] {
  const out: string[] = []
  // Fast path: every pod is checked, and fields are rarely missing.
  if (!containsAll(requested, stored)) collect(requested, stored, path, out)
  return out
}

/** Whether every requested field is present at the same position. */
function containsAll(requested: unknown, stored: unknown): boolean {
  if (typeof requested !== 'object' || requested === null) return true
  if (typeof stored !== 'object' || stored === null || Array.isArray(requested) !== Array.isArray(stored)) return false
  if (Array.isArray(requested)) {
    // Indexes and plain reads allocate nothing, unlike for-in on a list and destructuring.
    for (let i = 0; i < requested.length; i++) {
      const item = (stored as readonly unknown[])[i]
      if (item === undefined || item === null || !containsAll(requested[i], item)) return false
    }
    return true
  }
  for (const key in requested) {
    const value = (requested as Record<string, unknown>)[key]
    const storedValue = (stored as Record<string, unknown>)[key]
    if (storedValue === undefined || storedValue === null || !containsAll(value, storedValue)) return false
    // List items are identified by name.
    if (key === 'name' && value !== storedValue) return false
  }
  return true
}

function collect(requested: unknown, stored: unknown, path: string, out: string[]): void {
  if (requested === undefined || requested === null || isEmpty(requested)) return
  if (stored === undefined || stored === null) {
    out.push(path)
    return
  }
  if (typeof requested !== 'object' || typeof stored !== 'object') return
  if (Array.isArray(requested)) {
    if (Array.isArray(stored)) collectItems(requested, stored, path, out)
    return
  }
  for (const key of Object.keys(requested)) {
    const value = (requested as Record<string, unknown>)[key]
    const storedValue = (stored as Record<string, unknown>)[key]
    if (typeof value === 'object' || storedValue === undefined || storedValue === null)
      collect(value, storedValue, `${path}.${key}`, out)
  }
}

/** Requested items with the same name are all compared with one stored item, and so with its lists. */
const lookups = new WeakMap<readonly unknown[], (name: string) => unknown>()

function collectItems(requested: readonly unknown[], stored: readonly unknown[], path: string, out: string[]): void {
  const findStored = lookups.get(stored) ?? createLookup(stored, nameOf)
  lookups.set(stored, findStored)
  for (const [index, item] of requested.entries()) {
    const name = nameOf(item)
    if (name !== undefined) collect(item, findStored(name) ?? item, `${path}[${name}]`, out)
    // Unnamed items are matched by position, unless the host has changed the length of the list.
    else if (stored.length === requested.length) collect(item, stored[index], `${path}[${index}]`, out)
  }
}

function isEmpty(value: unknown): boolean {
  return value === '' || (typeof value === 'object' && Object.keys(value!).length === 0)
}

function nameOf(item: unknown): string | undefined {
  const name = (item as { readonly name?: unknown } | null)?.name
  return typeof name === 'string' ? name : undefined
}
