/** What the sync to the tenant does for pods beyond copying their status. */
import { exemptIf, SCHEDULER_ACTOR, toNodeActor } from '../../../client/actors.ts'
import { isMirroredNode } from '../../../apiserver/mixed-nodes.ts'
import { resources } from '../../../client/resources.ts'
import { isTerminal } from '../../../controllers/pods.ts'
import { isRestored } from '../../../controllers/restored-pods.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { isReason } from '../../../machinery/status.ts'
import type { NodeWriter } from '../node-writer.ts'
import { identityOf } from '../../identity.ts'
import { checkScaleUp } from '../../resources/pod/affinity.ts'
import { waitsForPredecessor, wasOnHost } from '../../resources/pod/binding.ts'
import type { PodDepartures } from './departure.ts'
import type { Session } from '../../tenant/session.ts'
import type { HookContext, ToTenantHooks } from '../hooks.ts'

export function createToTenantHooks(
  { host, recordWarning }: HookContext,
  departures: PodDepartures,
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
      return exemptIf(isRestoring(pod), node === undefined ? SCHEDULER_ACTOR : toNodeActor(node))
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
      await createBinding(session, pod, nodeName)
      return true
    },

    beforeEventCopy(session, event, hostPod) {
      if (event['reason'] !== 'FailedScheduling') return undefined
      const { namespace, name } = identityOf(hostPod)!
      const pod = session.get('Pod', namespace, name)
      const warning = pod && checkScaleUp(pod, session)
      return warning === undefined ? undefined : recordWarning(session, pod!, 'NotCarried', warning)
    },
  }
}

/** A finished pod keeps its status in a resume or a restore, and loses only its node. */
const isRestoring = (pod: Pod): boolean => isRestored(pod) || (pod.spec.nodeName === undefined && isTerminal(pod))

async function createBinding(session: Session, pod: Pod, node: string): Promise<void> {
  const binding: KubeObject = {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { name: pod.metadata.name!, namespace: pod.metadata.namespace!, uid: pod.metadata.uid! },
    target: { apiVersion: 'v1', kind: 'Node', name: node },
  }
  try {
    await session.tenant.client.create(resources.pods, binding, {
      namespace: pod.metadata.namespace!,
      subresource: 'binding',
      actor: exemptIf(isRestoring(pod), SCHEDULER_ACTOR),
      name: pod.metadata.name!,
    })
  } catch (error) {
    // The pod is bound already, and the cache was stale.
    if (!isReason(error, 'Conflict')) throw error
  }
}
