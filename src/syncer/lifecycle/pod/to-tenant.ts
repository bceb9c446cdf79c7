/** What the sync to the tenant does for pods beyond copying their status. */
import { exemptIf, SCHEDULER_ACTOR, toNodeActor } from '../../../client/actors.ts'
import { isMirroredNode } from '../../../apiserver/mixed-nodes.ts'
import { resources } from '../../../client/resources.ts'
import { isRecoveringStatus } from '../../../controllers/restored-pods.ts'
import { isEarlyTokenMount } from '../../resources/projected/token-use.ts'
import type { Event, Pod } from '../../../machinery/types/generated/kinds.ts'
import type { NodeWriter } from '../node-writer.ts'
import { identityOf } from '../../identity.ts'
import { checkScaleUp } from '../../resources/pod/affinity.ts'
import { waitsForPredecessor, wasOnHost } from '../../resources/pod/binding.ts'
import type { PodBindings } from './bindings.ts'
import type { PodDepartures } from './departure.ts'
import type { Session } from '../../tenant/session.ts'
import type { HookContext, ToTenantHooks } from '../hooks.ts'

export function createToTenantHooks(
  { host, recordWarning }: HookContext,
  departures: PodDepartures,
  bindings: PodBindings,
  nodes: NodeWriter,
): ToTenantHooks<Pod> {
  async function finish(session: Session, pod: Pod): Promise<undefined> {
    await departures.finish(session, pod)
    // A deletion that was remembered during the call above has queued this key again, and finds the pod finished.
    departures.forget(session, pod.metadata.namespace!, pod.metadata.name!)
  }

  return {
    getActor(pod, hostPod) {
      const node = hostPod?.spec.nodeName
      const isExempt = hostPod !== undefined && isRecoveringStatus(pod, hostPod)
      return exemptIf(isExempt, node === undefined ? SCHEDULER_ACTOR : toNodeActor(node))
    },

    interceptStatusSync(session, namespace, name, pod, hostPod) {
      if (
        hostPod === undefined &&
        pod !== undefined &&
        (pod.metadata.deletionTimestamp !== undefined || wasOnHost(pod))
      )
        return finish(session, pod)
      departures.forget(session, namespace, name)
      const isOwn = pod !== undefined && hostPod !== undefined && identityOf(hostPod)!.uid === pod.metadata.uid
      if (isOwn && bindings.isRejected(session, pod, hostPod)) return bindings.withdraw(hostPod)
      return isOwn && waitsForPredecessor(pod, hostPod) ? Promise.resolve(undefined) : undefined
    },

    // An unscheduled host pod has not run and is created again. The syncer itself replaces such pods, and kube-apiserver sets
    // a deletionTimestamp first even when it deletes a pod at once.
    async onHostDeleting(session, pod, hostPod) {
      if (hostPod.spec.nodeName !== undefined) await departures.evict(session, pod, hostPod)
    },

    async bind(session, pod, hostPod, nodeName) {
      const node = session.nodes.get(nodeName)
      if (session.tenant.mixed === true && node !== undefined && !isMirroredNode(node)) {
        // A private node has just joined under the name of the host's node, and its kubelet would run the pod too.
        await host.delete(resources.pods, hostPod, { gracePeriodSeconds: 0 })
        return false
      }
      // A mirrored node that already exists is kept up to date by node events.
      if (node === undefined) await nodes.sync(session, nodeName, true)
      return bindings.bind(session, pod, hostPod, nodeName)
    },

    isExpectedEvent: (event) => isEarlyTokenMount(event as Event),

    beforeEventCopy(session, event, hostPod) {
      if (event['reason'] !== 'FailedScheduling') return undefined
      const { namespace, name } = identityOf(hostPod)!
      const pod = session.get('Pod', namespace, name)
      const warning = pod && checkScaleUp(pod, session)
      return warning === undefined ? undefined : recordWarning(session, pod!, 'NotCarried', warning)
    },
  }
}
