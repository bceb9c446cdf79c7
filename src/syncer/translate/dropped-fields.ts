/**
 * Finds the fields that the host dropped. An API server silently drops fields that it does not know or has disabled.
 */

/** Returns the paths of requested fields that are missing, such as `spec.hostUsers`. Empty values are ignored. */
export function dropped(asked: unknown, got: unknown, path: string): string[] {
  const out: string[] = []
  // Fast path: every pod is checked, and fields are rarely missing.
  if (!isSame(asked, got)) collect(asked, got, path, out)
  return out
}

/** Whether every requested field is present at the same position. */
function isSame(asked: unknown, got: unknown): boolean {
  if (typeof asked !== 'object' || asked === null) return true
  if (typeof got !== 'object' || got === null || Array.isArray(asked) !== Array.isArray(got)) return false
  for (const key in asked) {
    const [value, there] = [(asked as Record<string, unknown>)[key], (got as Record<string, unknown>)[key]]
    if (there === undefined || there === null || !isSame(value, there)) return false
    // List items are identified by name.
    if (key === 'name' && value !== there) return false
  }
  return true
}

function collect(asked: unknown, got: unknown, path: string, out: string[]): void {
  if (asked === undefined || asked === null || isEmpty(asked)) return
  if (got === undefined || got === null) {
    out.push(path)
    return
  }
  if (typeof asked !== 'object' || typeof got !== 'object') return
  if (Array.isArray(asked)) {
    if (Array.isArray(got)) items(asked, got, path, out)
    return
  }
  for (const key of Object.keys(asked)) {
    const value = (asked as Record<string, unknown>)[key]
    const there = (got as Record<string, unknown>)[key]
    if (typeof value === 'object' || there === undefined || there === null) collect(value, there, `${path}.${key}`, out)
  }
}

function items(asked: readonly unknown[], got: readonly unknown[], path: string, out: string[]): void {
  for (const [index, item] of asked.entries()) {
    const name = nameOf(item)
    if (name !== undefined) collect(item, got.find((one) => nameOf(one) === name) ?? item, `${path}[${name}]`, out)
    // Unnamed items are matched by position, unless the host has changed the length of the list.
    else if (got.length === asked.length) collect(item, got[index], `${path}[${index}]`, out)
  }
}

function isEmpty(value: unknown): boolean {
  return value === '' || (typeof value === 'object' && Object.keys(value!).length === 0)
}

function nameOf(item: unknown): string | undefined {
  const name = (item as { readonly name?: unknown } | null)?.name
  return typeof name === 'string' ? name : undefined
}
