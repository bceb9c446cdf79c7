/** The built-in resources of every embedded cluster, so that controllers need no discovery request. */
import type { DiscoveredResource } from '../controllers/discovery.ts'
import { typeTable } from '../machinery/types/index.ts'

let cached: readonly DiscoveredResource[] | undefined

/** Returns each resource once, in the version that discovery lists first. All clusters share the array. */
export function builtinResources(): readonly DiscoveredResource[] {
  if (cached !== undefined) return cached
  const found = new Map<string, DiscoveredResource>()
  for (const { group, version, resource, kind, namespaced, verbs } of typeTable.resources) {
    const key = `${group}/${resource}`
    if (!found.has(key)) found.set(key, { group, version, resource, kind, namespaced, verbs })
  }
  return (cached = [...found.values()])
}
