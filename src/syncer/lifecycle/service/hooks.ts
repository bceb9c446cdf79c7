/** The lifecycle hooks of Services. */
import { EXEMPT_ACTOR, exemptIf, toControllerActor } from '../../../client/actors.ts'
import type { ServiceRequests } from './requests.ts'
import type { HookContext, LifecycleHooks } from '../hooks.ts'
import type { LegacyPods } from '../pod/legacy-pods.ts'

export function createServiceHooks(
  { queues }: HookContext,
  legacyPods: LegacyPods,
  requests: ServiceRequests,
): LifecycleHooks {
  /** Uids of the host Services whose selector change has been deferred once. */
  const deferred = new Set<string>()
  return {
    getSyncDelay: (session, namespace, name) => requests.pause(session, namespace, name),

    // In Kubernetes, no component has to update a Service to give it its cluster IPs and node ports. A fork needs
    // new load balancer addresses too.
    getActor: (_service, _host, subresource) =>
      subresource === 'status' ? exemptIf(true, toControllerActor('service-controller')) : EXEMPT_ACTOR,

    // A new selector waits until legacy pods have the labels that it selects by.
    async beforePatch({ session, object }, host, body) {
      const { selector } = (body['spec'] ?? {}) as { selector?: unknown }
      if (selector === undefined || deferred.has(host.metadata.uid!)) return undefined
      if ((await legacyPods.relabel(session, object.metadata.namespace!)) === 0) return undefined
      deferred.add(host.metadata.uid!)
      queues.addEdited(session, 'Service', object.metadata.namespace!, object.metadata.name!)
      return 'defer'
    },

    onHostDeleted({ metadata }) {
      deferred.delete(metadata.uid!)
    },
  }
}
