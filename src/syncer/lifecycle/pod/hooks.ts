/** The lifecycle hooks of pods. */
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import type { Projected } from '../projected/projected.ts'
import { PodBindings } from './bindings.ts'
import { PodDepartures } from './departure.ts'
import type { NodeWriter } from '../node-writer.ts'
import type { HookContext, LifecycleHooks } from '../hooks.ts'
import { createPodPurge } from './shutdown.ts'
import { createToHostHooks } from './to-host.ts'
import { createToTenantHooks } from './to-tenant.ts'
import { createWatchHooks } from './watch.ts'

export function createPodHooks(context: HookContext, nodes: NodeWriter, projected: Projected): LifecycleHooks<Pod> {
  const departures = new PodDepartures(context.host, () => context.now())
  const bindings = new PodBindings(context.host)
  return {
    ...createToHostHooks(context, departures, bindings),
    ...createToTenantHooks(context, departures, bindings, nodes),
    ...createWatchHooks(context, departures, projected),
    gracefulPurge: createPodPurge(context.host),
  }
}
