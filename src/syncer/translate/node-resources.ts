/**
 * Extended resources that a tenant declares in the capacity of mirrored nodes. As with a kubelet, the capacity is
 * authoritative. The declarations survive syncs, and the virtual cluster schedules the pods that request them. A
 * resource name that any host node has belongs to the host on all nodes.
 */
import { OWN_RESOURCES } from '../../controllers/scheduler/tenant-resources.ts'
import { isExtended } from '../../machinery/kinds/resources.ts'
import type { StringMap } from '../../machinery/object.ts'
import { DOMAIN } from '../identity.ts'
import type { NodeObject } from '../policy/partial-object.ts'

/** Comma-separated names of the extended resources that came from the host. */
export const HOST_RESOURCES_ANNOTATION = `${DOMAIN}/host-resources`

export function listExtendedResources({ status }: NodeObject): string[] {
  return Object.keys(status?.capacity ?? {}).filter((name) => isExtended(name))
}

/** Returns the names of the resources that the tenant declared on a mirrored node. */
export function listDeclaredResources(mirrored: NodeObject): string[] {
  const names = listExtendedResources(mirrored)
  if (names.length === 0) return names
  const fromHost = new Set(mirrored.metadata.annotations?.[HOST_RESOURCES_ANNOTATION]?.split(','))
  return names.filter((name) => !fromHost.has(name))
}

/** Merges the tenant's declared resources into the desired state of a mirrored node. */
export function mergeDeclaredResources(
  desired: NodeObject,
  mirrored: NodeObject,
  hosts: ReadonlySet<string>,
): NodeObject {
  const names = listDeclaredResources(mirrored).filter((name) => !hosts.has(name))
  if (names.length === 0) return desired
  const { capacity, allocatable, ...status } = desired.status!
  const own: StringMap = Object.fromEntries(names.map((name) => [name, mirrored.status!.capacity![name]!]))
  return {
    ...desired,
    metadata: {
      ...desired.metadata,
      annotations: { ...desired.metadata.annotations, [OWN_RESOURCES]: names.sort().join() },
    },
    status: { capacity: { ...capacity, ...own }, allocatable: { ...allocatable, ...own }, ...status },
  }
}
