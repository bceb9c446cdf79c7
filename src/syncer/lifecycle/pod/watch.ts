/** The work that changes of host pods and nodes cause for other objects. */
import type { InformerEvent } from '../../../client/contract.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { Node, Pod } from '../../../machinery/types/generated/kinds.ts'
import { listLegacyReferences } from '../../resources/pod/legacy.ts'
import { identityOf } from '../../identity.ts'
import { getPodAddresses } from '../../policy/endpoint-addresses.ts'
import type { PodDepartures } from './departure.ts'
import type { Session } from '../../tenant/session.ts'
import { TOLERATES_ALL_INDEX } from './tenant-watch.ts'
import { isProcessedByScheduler } from '../../throttle/pending-pods.ts'
import { isLegacyFormat } from '../../translate/last-applied.ts'
import type { HookContext, WatchHooks } from '../hooks.ts'
import { releasePendingSlot } from './pending-slots.ts'
import { queueRenewals, type Projected } from '../projected/projected.ts'
import type { UnsyncedEndpoints } from '../unsynced-endpoints.ts'

export function createWatchHooks(
  context: HookContext,
  departures: PodDepartures,
  projected: Projected,
): WatchHooks<Pod> {
  const { host, queues, sessions } = context
  return {
    ignoresHostEdits: true,

    onHostDeleted(hostPod) {
      const session = sessions.get(identityOf(hostPod)?.tenant ?? '')
      if (session !== undefined) departures.remember(session, hostPod)
    },

    onHostChange(session, hostPod, { namespace, name }, lost) {
      if (lost || isProcessedByScheduler(hostPod)) releasePendingSlot(queues, session, `${namespace}/${name}`)
      if (lost && isLegacyFormat(hostPod)) requeueLegacyReferences(context, session, hostPod)
    },

    // A host pod lists each taint that it tolerates, so a pod that tolerates all taints needs an update for a new one.
    onHostNodeEvent(event) {
      const taints = (event.object as Node).spec?.taints ?? []
      const before = event.type === 'update' ? ((event.old as Node).spec?.taints ?? []) : []
      if (event.type === 'delete' || taints.length === 0 || equalJson(taints, before)) return
      for (const session of sessions.values())
        for (const { metadata } of session.informers.Pod.byIndex(TOLERATES_ALL_INDEX, 'yes'))
          queues.addObject('down', session, 'Pod', metadata.namespace!, metadata.name!)
    },

    onResync(session) {
      for (const key of session.pendingPods.open) {
        const slash = key.indexOf('/')
        const pod = host.find('Pod', session.tenant, key.slice(0, slash), key.slice(slash + 1))
        if (pod === undefined || isProcessedByScheduler(pod)) releasePendingSlot(queues, session, key)
      }
      queueRenewals(projected, queues, session)
    },
  }
}

/** The owner of a pod address decides which EndpointSlices may list it, so these are synced when the owner changes. */
export function requeueEndpointSlices(
  { host, queues, sessions }: HookContext,
  unsynced: UnsyncedEndpoints,
  event: InformerEvent<Pod>,
): void {
  const now = event.type === 'delete' ? [] : getPodAddresses(event.object)
  const before = event.type === 'add' ? [] : getPodAddresses(event.type === 'update' ? event.old : event.object)
  if (equalJson(now, before)) return
  const requeue = (session: Session | undefined, namespace: string, name: string): void => {
    if (session !== undefined) queues.addObject('down', session, 'EndpointSlice', namespace, name)
  }
  const own = sessions.get(identityOf(event.object)?.tenant ?? '')
  for (const address of new Set([...now, ...before])) {
    for (const { metadata } of own?.caches.listByAddress('EndpointSlice', address) ?? [])
      requeue(own, metadata.namespace!, metadata.name!)
    for (const slice of host.listByAddress('EndpointSlice', address)) {
      const { tenant, namespace, name } = identityOf(slice) ?? { tenant: '', namespace: '', name: '' }
      requeue(sessions.get(tenant), namespace, name)
      void unsynced.check(slice)
    }
  }
}

/** ConfigMaps and Secrets keep a copy under their readable name only while a legacy pod refers to it. */
function requeueLegacyReferences({ host, queues }: HookContext, session: Session, pod: Pod): void {
  for (const reference of listLegacyReferences(pod)) {
    const [kind, namespace, name] = reference.split('/') as ['ConfigMap' | 'Secret', string, string]
    const identity = identityOf(host.informers[kind].get(namespace, name) ?? { metadata: {} })
    if (identity !== undefined) queues.addObject('down', session, kind, identity.namespace, identity.name)
  }
}
