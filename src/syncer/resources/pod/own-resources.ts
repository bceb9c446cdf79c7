/**
 * Handles extended resources that the tenant declared on its nodes. The host does not know them, so host pods do not
 * request them.
 */
import { ownResourcesOf } from '../../../controllers/scheduler/tenant-resources.ts'
import { isExtended } from '../../../machinery/kinds/resources.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { isBoundByTenant } from './binding.ts'

/**
 * Removes tenant-declared resources from a host pod's spec. An existing host pod keeps its set of resources, which is
 * immutable.
 */
export function dropOwnResources(spec: PodSpec, pod: Pod, { ownResources }: TenantView, host?: Pod): void {
  // Includes resources whose declaration was removed after the pod was placed.
  const own = new Set([...ownResourcesOf(pod), ...(isBoundByTenant(pod) ? ownResources : [])])
  for (const list of ['containers', 'initContainers'] as const)
    for (const { name: container, resources } of spec[list] ?? [])
      for (const field of ['requests', 'limits'] as const) {
        const amounts = resources?.[field]
        const extended = Object.keys(amounts ?? {}).filter((name) => isExtended(name))
        if (extended.length === 0) continue
        const hostContainer = (host?.spec[list] ?? []).find((one) => one.name === container)
        for (const name of extended)
          if (hostContainer === undefined ? own.has(name) : hostContainer.resources?.[field]?.[name] === undefined)
            delete amounts![name]
        if (Object.keys(amounts!).length === 0) delete resources[field]
      }
}
