/** Builds the status of an unschedulable pod. Pure. */
import { findCondition, withoutCondition } from '../conditions.ts'
import type { Pod } from '../objects.ts'
import { timestamp } from '../../machinery/codec/times.ts'

/**
 * A strategic merge patch of its status; undefined: it says so already.
 *
 * @param now milliseconds since the epoch
 * @param nominated the node on which room is being made
 */
export function unschedulable(pod: Pod, message: string, now: number, nominated?: string): object | undefined {
  const conditions = pod.status?.conditions ?? []
  const old = findCondition(conditions, 'PodScheduled')
  const known = nominated === undefined || pod.status?.nominatedNodeName === nominated
  if (known && old?.status === 'False' && old.reason === 'Unschedulable' && old.message === message) return undefined
  const same = old?.status === 'False' && old.lastTransitionTime !== undefined
  const condition = {
    type: 'PodScheduled',
    status: 'False',
    reason: 'Unschedulable',
    message,
    lastProbeTime: null,
    lastTransitionTime: same ? old.lastTransitionTime! : timestamp(now),
    ...(pod.metadata.generation === undefined ? {} : { observedGeneration: pod.metadata.generation }),
  }
  return {
    metadata: { uid: pod.metadata.uid! },
    status: {
      conditions: [...withoutCondition(conditions, 'PodScheduled'), condition],
      ...(nominated === undefined ? {} : { nominatedNodeName: nominated }),
    },
  }
}
