/**
 * Pod garbage collection: finished pods above a threshold, pods of deleted nodes, and terminating pods that no kubelet
 * will finish.
 */
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { isReason } from '../machinery/status.ts'
import { forEachLimited } from './batches.ts'
import type { ControllerFactory } from './contract.ts'
import { withCondition } from './conditions.ts'
import { keyOf, parseTime, splitKey } from './meta.ts'
import type { Node, Pod } from './objects.ts'
import { BY_NODE, indexByNode, isTerminal } from './pods.ts'
import { timestamp } from '../machinery/codec/times.ts'

/** Milliseconds that a node may be missing before its pods count as orphaned. */
const QUARANTINE = 40_000
const FINISHED = 'finished'
const UNSCHEDULED = 'unscheduled/'

export interface PodGcOptions {
  /** Maximum number of finished pods that are kept; 0 means no limit. @default 12500 */
  readonly terminatedPodThreshold?: number
  /** Selects the pods that this controller may delete. @default all */
  readonly only?: (pod: Pod) => boolean
}

/** Keys: `finished`, `unscheduled/<namespace>/<name>`, `node/<name>`. Nothing is polled: changes of pods and nodes cause all work. */
export function podGarbageCollector({
  terminatedPodThreshold = 12_500,
  only = () => true,
}: PodGcOptions = {}): ControllerFactory {
  return (context) => {
    const { client } = context
    const pods = client.informer<Pod>(resources.pods)
    const nodes = client.informer<Node>(resources.nodes)
    /** The creation times of the finished pods, by key. There may be too many to decode at once. */
    const finished = new Map<string, number>()
    const find = (key: string): Pod | undefined => {
      const { namespace, name } = splitKey(key)
      return pods.get(namespace, name)
    }
    const remove = async (pod: Pod): Promise<void> => {
      if (!only(pod)) return
      const { namespace, name, uid } = pod.metadata
      try {
        const preconditions = { uid: uid! }
        await client.delete(resources.pods, name!, { namespace: namespace!, gracePeriodSeconds: 0, preconditions })
      } catch (error) {
        if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
      }
    }
    return {
      name: 'pod-gc',
      start() {
        indexByNode(pods)
        pods.onEvent((event) => {
          const pod = event.object
          if (event.type !== 'delete' && isTerminal(pod) && only(pod))
            finished.set(keyOf(pod), parseTime(pod.metadata.creationTimestamp))
          else if (finished.size > 0) finished.delete(keyOf(pod))
          if (event.type === 'delete') return
          const old = event.type === 'update' ? event.old : undefined
          if (isTerminal(pod) && (old === undefined || !isTerminal(old))) context.enqueue(FINISHED, 1000)
          const { nodeName } = pod.spec
          if (nodeName === undefined && pod.metadata.deletionTimestamp !== undefined)
            context.enqueue(UNSCHEDULED + keyOf(pod))
          if (nodeName === undefined || old?.spec.nodeName === nodeName) return
          if (nodes.get('', nodeName) === undefined) context.enqueue(`node/${nodeName}`, QUARANTINE)
        })
        nodes.onEvent(({ type, object }) => {
          if (type === 'delete') context.enqueue(`node/${object.metadata.name!}`, QUARANTINE)
        })
      },
      async reconcile(key) {
        await Promise.all([pods.ready(), nodes.ready()])
        if (key === FINISHED) {
          await forEachLimited(listSurplus(), async (one) => {
            const pod = find(one)
            if (pod !== undefined && isTerminal(pod)) await remove(pod)
          })
          return
        }
        if (key.startsWith(UNSCHEDULED)) {
          const pod = find(key.slice(UNSCHEDULED.length))
          if (pod?.metadata.deletionTimestamp !== undefined && pod.spec.nodeName === undefined) await remove(pod)
          return
        }
        const name = key.slice('node/'.length)
        if (nodes.get('', name) !== undefined || (await nodeExists(name))) return
        await forEachLimited(pods.byIndex(BY_NODE, name), async (pod) => {
          if (!isTerminal(pod) && only(pod)) await markLost(pod)
          await remove(pod)
        })
      },
    }

    function listSurplus(): string[] {
      const extra = finished.size - terminatedPodThreshold
      if (terminatedPodThreshold <= 0 || extra <= 0) return []
      return [...finished]
        .toSorted(([, a], [, b]) => a - b)
        .slice(0, extra)
        .map(([key]) => key)
    }

    async function nodeExists(name: string): Promise<boolean> {
      try {
        await client.get(resources.nodes, name)
        return true
      } catch (error) {
        if (isReason(error, 'NotFound')) return false
        throw error
      }
    }

    /** This shows watch clients that the pod did not terminate by itself. */
    async function markLost(pod: Pod): Promise<void> {
      const conditions = withCondition(pod.status?.conditions ?? [], {
        type: 'DisruptionTarget',
        status: 'True',
        reason: 'DeletionByPodGC',
        message: 'PodGC: node no longer exists',
        lastTransitionTime: timestamp(context.now()),
      })
      const status = { ...pod.status, phase: 'Failed', conditions }
      const { namespace } = pod.metadata
      await ignoreNotFound(
        client.update(resources.pods, { ...pod, status }, { namespace: namespace!, subresource: 'status' }),
      )
    }
  }
}
