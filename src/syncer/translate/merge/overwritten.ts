/** Finds the values that the host replaced when it accepted a write. */

/** Returns the paths of scalars in `sent` that have another value in `stored`, such as `spec.containers[web].image`. */
export function findOverwritten(sent: unknown, stored: unknown): string[] {
  return collect(sent, stored)?.map((path) => path.slice(1)) ?? []
}

/** Every write passes through here, so paths are built only for differences. */
function collect(sent: unknown, stored: unknown): string[] | undefined {
  if (sent === stored || sent === undefined || sent === null || stored === undefined || stored === null)
    return undefined
  if (typeof sent !== 'object' || typeof stored !== 'object') return ['']
  let paths: string[] | undefined
  if (Array.isArray(sent)) {
    if (!Array.isArray(stored)) return undefined
    let byName: ReadonlyMap<string | undefined, readonly unknown[]> | undefined
    for (let i = 0; i < sent.length; i++) {
      const name = nameOf(sent[i])
      // Items without a name are known by their position, unless the host has added items.
      const isInPlace = sent.length === stored.length && nameOf(stored[i]) === name
      const named = isInPlace || name === undefined ? undefined : (byName ??= Map.groupBy(stored, nameOf)).get(name)
      const inner = collect(sent[i], isInPlace ? stored[i] : named?.length === 1 ? named[0] : undefined)
      if (inner !== undefined) paths = addPaths(paths, `[${name ?? i}]`, inner)
    }
  } else
    for (const key in sent) {
      const inner = collect((sent as Record<string, unknown>)[key], fieldOf(stored, key))
      if (inner !== undefined) paths = addPaths(paths, `.${key}`, inner)
    }
  return paths
}

function addPaths(known: string[] | undefined, step: string, inner: readonly string[]): string[] {
  const paths = known ?? []
  for (const path of inner) paths.push(step + path)
  return paths
}

const fieldOf = (map: object, key: string): unknown =>
  Object.hasOwn(map, key) ? (map as Record<string, unknown>)[key] : undefined

function nameOf(item: unknown): string | undefined {
  const name = (item as { readonly name?: unknown } | null | undefined)?.name
  return typeof name === 'string' ? name : undefined
}
