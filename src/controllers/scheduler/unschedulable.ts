/** Builds the status of an unschedulable pod. Pure. */
import { findCondition } from '../conditions.ts'
import type { Pod } from '../objects.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { setCondition } from '../../machinery/conditions.ts'

/**
 * Returns a strategic merge patch for the pod's status, or undefined if the status is up to date.
 * @param now milliseconds since the epoch
 * @param nominated the node on which pods are being preempted
 */
export function unschedulable(pod: Pod, message: string, now: number, nominated?: string): object | undefined {
  const conditions = pod.status?.conditions ?? []
  const old = findCondition(conditions, 'PodScheduled')
  const known = nominated === undefined || pod.status?.nominatedNodeName === nominated
  if (known && old?.status === 'False' && old.reason === 'Unschedulable' && old.message === message) return undefined
  const condition = {
    type: 'PodScheduled',
    status: 'False',
    reason: 'Unschedulable',
    message,
    lastProbeTime: null,
    lastTransitionTime: timestamp(now),
    ...(pod.metadata.generation === undefined ? {} : { observedGeneration: pod.metadata.generation }),
  }
  return {
    metadata: { uid: pod.metadata.uid! },
    status: {
      conditions: setCondition(conditions, condition, { moveToEnd: true, keepNullTime: true }),
      ...(nominated === undefined ? {} : { nominatedNodeName: nominated }),
    },
  }
}
