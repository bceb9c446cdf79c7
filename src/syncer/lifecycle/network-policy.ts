/** The tenant hooks of NetworkPolicies, including the generated ones that isolate a tenant's pods. */
import { listKeys } from '../../controllers/affected.ts'
import { splitKey } from '../../controllers/meta.ts'
import type { NetworkPolicy } from '../../machinery/types/generated/kinds.ts'
import { ISOLATION_POLICIES, usesNamespaceSelector } from '../resources/network-policy.ts'
import { queueObjects, type Session, type SessionEvents } from '../tenant/session.ts'
import type { TenantHooks } from './hooks.ts'

/** Index of policies whose translation names namespaces. */
const SELECTS_NAMESPACES_INDEX = 'selects-namespaces'

export const networkPolicyHooks: TenantHooks<NetworkPolicy> = {
  indexes: { [SELECTS_NAMESPACES_INDEX]: (policy) => (usesNamespaceSelector(policy) ? ['yes'] : []) },

  // An isolated host pod has a label with the directions in which the tenant's policies select it.
  afterChange(session, { metadata: { namespace } }, events) {
    if (session.isolation.networkPolicy !== undefined && session.isReplayDone)
      events.coalesce(`pods/${namespace!}`, () => queueObjects(events, 'Pod', session.informers.Pod.list(namespace)))
  },

  onNamespaceDeleted: queueIsolationPolicies,

  onNamespaceLabelsChange: (session, events) =>
    queueObjects(events, 'NetworkPolicy', session.informers.NetworkPolicy.byIndex(SELECTS_NAMESPACES_INDEX, 'yes')),

  onAddressesChange(session, events) {
    if (session.isolation.networkPolicy === undefined) return
    const namespaces = new Set(listKeys(session.informers.Pod, '').map((key) => splitKey(key).namespace))
    for (const namespace of namespaces) queueIsolationPolicies(session, namespace, events)
    queueObjects(events, 'NetworkPolicy', session.informers.NetworkPolicy.list())
  },
}

function queueIsolationPolicies(session: Session, namespace: string, events: SessionEvents): void {
  if (session.isolation.networkPolicy === undefined) return
  for (const name of Object.keys(ISOLATION_POLICIES)) events.down('NetworkPolicy', namespace, name)
}
