/**
 * The taint eviction controller: evicts pods from nodes with `NoExecute` taints, immediately or when their toleration
 * expires.
 */
import { resources } from '../../client/resources.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { keyOf, sameValue, splitKey } from '../meta.ts'
import type { Node, Pod } from '../objects.ts'
import { BY_NODE, indexByNode } from '../pods.ts'
import { createRecorder } from '../recorder.ts'
import { evict } from './evict.ts'
import { noExecuteTaints, toleratedFor } from './toleration.ts'

const DISRUPTION = {
  reason: 'DeletionByTaintManager',
  message: 'Taint manager: deleting due to NoExecute taint',
}

/** Keys: `node/<name>`, `pod/<namespace>/<name>`. */
export function taintEvictionController(context: ControllerContext): Controller {
  const { client } = context
  const pods = client.informer<Pod>(resources.pods)
  const nodes = client.informer<Node>(resources.nodes)
  const recorder = createRecorder(context, 'taint-eviction-controller', { apiVersion: 'v1', kind: 'Pod' })
  /** Since when each pod has tolerated its taints, by uid. Only pods with a time-limited toleration are listed. */
  const since = new Map<string, number>()
  /** The nodes with taints that evict, so that the event of a pod reads no node. */
  const tainted = new Set<string>()

  return {
    name: 'taint-eviction',
    findSubject: (key) => ({
      resource: key.startsWith('node/') ? resources.nodes : resources.pods,
      key: key.slice(key.indexOf('/') + 1),
    }),
    start() {
      indexByNode(pods)
      nodes.onEvent((event) => {
        const name = event.object.metadata.name!
        const taints = event.type === 'delete' ? [] : noExecuteTaints(event.object)
        if (taints.length === 0) tainted.delete(name)
        else tainted.add(name)
        const before = event.type === 'update' ? noExecuteTaints(event.old) : []
        if (!sameValue(before, taints)) context.enqueue(`node/${name}`)
      })
      pods.onEvent((event) => {
        const pod = event.object
        if (event.type === 'delete') {
          if (since.delete(pod.metadata.uid!)) reportCancelledEviction(pod)
          return
        }
        const { nodeName, tolerations } = pod.spec
        if (nodeName === undefined || !tainted.has(nodeName)) return
        const old = event.type === 'update' ? event.old.spec : undefined
        if (old?.nodeName === nodeName && sameValue(old.tolerations, tolerations)) return
        context.enqueue(`pod/${keyOf(pod)}`)
      })
    },
    async reconcile(key) {
      if (!pods.synced || !nodes.synced) await Promise.all([pods.ready(), nodes.ready()])
      if (key.startsWith('node/')) {
        for (const pod of pods.byIndex(BY_NODE, key.slice('node/'.length))) context.enqueue(`pod/${keyOf(pod)}`)
        return
      }
      const { namespace, name } = splitKey(key.slice('pod/'.length))
      const pod = pods.get(namespace, name)
      if (pod?.spec.nodeName === undefined || pod.metadata.deletionTimestamp !== undefined) return
      const uid = pod.metadata.uid!
      const time = toleratedFor(pod.spec.tolerations, noExecuteTaints(nodes.get('', pod.spec.nodeName)))
      if (time === Infinity) {
        if (since.delete(uid)) reportCancelledEviction(pod)
        return
      }
      const now = context.now()
      const start = since.get(uid) ?? now
      if (now < start + time) {
        since.set(uid, start)
        context.enqueue(key, start + time - now)
        return
      }
      recorder.event(pod, 'Normal', 'TaintManagerEviction', `Marking for deletion Pod ${namespace}/${name}`)
      await evict(client, pod, DISRUPTION, now)
      since.delete(uid)
    },
  }

  function reportCancelledEviction(pod: Pod): void {
    recorder.event(pod, 'Normal', 'TaintManagerEviction', `Cancelling deletion of Pod ${keyOf(pod)}`)
  }
}
