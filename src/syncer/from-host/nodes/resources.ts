/**
 * Extended resources that a tenant has declared on its views of nodes. As a kubelet has it, what stands in the capacity counts. They
 * last, and pods that ask for them are placed in the virtual cluster. A name that any node of the host has is the host's on all.
 */
import { OWN_RESOURCES } from '../../../controllers/scheduler/own-resources.ts'
import { isExtended } from '../../../machinery/kinds/resources.ts'
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import { DOMAIN } from '../../identity.ts'

/** Names of the extended resources that a view has of the host, with commas between them. */
export const HOST_RESOURCES = `${DOMAIN}/host-resources`

export function extendedOf({ status }: KubeObject): string[] {
  return Object.keys(status?.capacity ?? {}).filter((name) => isExtended(name))
}

/** Names of what the tenant has declared on a view. */
export function declaredOn(view: KubeObject): string[] {
  const names = extendedOf(view)
  if (names.length === 0) return names
  const given = new Set(view.metadata.annotations?.[HOST_RESOURCES]?.split(','))
  return names.filter((name) => !given.has(name))
}

/** What a view is to be, with what the tenant has declared there. */
export function withDeclared(desired: KubeObject, view: KubeObject, hosts: ReadonlySet<string>): KubeObject {
  const names = declaredOn(view).filter((name) => !hosts.has(name))
  if (names.length === 0) return desired
  const { capacity, allocatable, ...status } = desired['status']
  const own: StringMap = Object.fromEntries(names.map((name) => [name, view['status'].capacity[name]]))
  return {
    ...desired,
    metadata: {
      ...desired.metadata,
      annotations: { ...desired.metadata.annotations, [OWN_RESOURCES]: names.sort().join() },
    },
    status: { capacity: { ...capacity, ...own }, allocatable: { ...allocatable, ...own }, ...status },
  }
}
