/**
 * Extended resources that a tenant has added to mirrored nodes. The host's scheduler does not know them, so pods that
 * request one are scheduled in the virtual cluster.
 */
import type { KubeObject } from '../../machinery/object.ts'

/**
 * A comma-separated list of resource names. On a Node, the resources that the tenant declared there. On a pod, those
 * that it was assigned when the virtual cluster scheduled it.
 */
export const OWN_RESOURCES = 'tenantry.dev/own-resources'

export function ownResourcesOf({ metadata }: KubeObject): readonly string[] {
  return metadata.annotations?.[OWN_RESOURCES]?.split(',') ?? []
}

/** The subset of the resources that a pod requests. */
export function requestedOwnResources({ spec }: KubeObject, names: ReadonlySet<string>): string[] {
  if (names.size === 0) return []
  const requested = new Set<string>()
  for (const { resources } of [...(spec.initContainers ?? []), ...spec.containers])
    for (const name of Object.keys(resources?.requests ?? {})) if (names.has(name)) requested.add(name)
  return [...requested]
}
