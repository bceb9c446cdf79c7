/** Computes the status of a StatefulSet and the pods that a rollout replaces next. Pure. */
import { scaledValue } from '../deployment/replica-math.ts'
import type { Pod } from '../objects.ts'
import { isAvailable, isReady } from '../pods.ts'
import type { StatefulSet, StatefulSetStatus } from './objects.ts'
import {
  isCreated,
  isParallel,
  isTerminating,
  isUnavailable,
  replicasOf,
  revisionOf,
  ordinalOf,
  startOf,
} from './pods.ts'

export interface Revisions {
  readonly current: string
  readonly update: string
  readonly collisionCount: number
}

export function statusOf(set: StatefulSet, pods: readonly Pod[], revisions: Revisions, now: number): StatefulSetStatus {
  const minReady = set.spec.minReadySeconds ?? 0
  let [replicas, ready, available, current, updated] = [0, 0, 0, 0, 0]
  for (const pod of pods) {
    if (isCreated(pod)) replicas++
    if (pod.status?.phase === 'Running' && isReady(pod)) {
      ready++
      if (isAvailable(pod, minReady, now)) available++
    }
    if (!isCreated(pod) || isTerminating(pod)) continue
    if (revisionOf(pod) === revisions.current) current++
    if (revisionOf(pod) === revisions.update) updated++
  }
  return {
    observedGeneration: set.metadata.generation ?? 0,
    replicas,
    readyReplicas: ready,
    availableReplicas: available,
    currentReplicas: current,
    updatedReplicas: updated,
    currentRevision: revisions.current,
    updateRevision: revisions.update,
    collisionCount: revisions.collisionCount,
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  }
}

/** Builds the API status: a completed rollout makes the update revision current, and zeros are omitted. */
export function completeRollout(set: StatefulSet, status: StatefulSetStatus): StatefulSetStatus {
  const wanted = replicasOf(set)
  const done = status.updatedReplicas === wanted && status.readyReplicas === wanted && status.replicas === wanted
  const next: StatefulSetStatus = { ...status }
  if (done) {
    next.currentReplicas = status.updatedReplicas!
    next.currentRevision = status.updateRevision!
  }
  for (const field of ['readyReplicas', 'currentReplicas', 'updatedReplicas'] as const) {
    if ((next[field] ?? 0) <= 0) delete next[field]
  }
  return next
}

/** The pods of the old revision that may be deleted now without exceeding `maxUnavailable`, highest ordinal first. */
export function selectOutdatedPods(set: StatefulSet, replicas: readonly Pod[], update: string, now: number): Pod[] {
  const { type = 'RollingUpdate', rollingUpdate } = set.spec.updateStrategy ?? {}
  if (type !== 'RollingUpdate') return []
  const partition = rollingUpdate?.partition ?? 0
  const most = Math.max(1, scaledValue(rollingUpdate?.maxUnavailable ?? 1, replicasOf(set), false))
  const isOld = (pod: Pod): boolean => isCreated(pod) && revisionOf(pod) !== update && !isTerminating(pod)
  const old = replicas.filter((pod) => isOld(pod) && ordinalOf(pod, set)! >= startOf(set) + partition).toReversed()
  const available = replicas.filter((pod) => !isUnavailable(pod, set, now)).length
  const budget = most - (replicasOf(set) - available)
  if (!isParallel(set)) return budget <= 0 ? [] : old.slice(0, budget)
  // A pod that is already unavailable does not use up the budget.
  const broken = old.filter((pod) => isUnavailable(pod, set, now))
  const running = old.filter((pod) => !isUnavailable(pod, set, now))
  return [...broken, ...running.slice(0, Math.max(0, budget))]
}
