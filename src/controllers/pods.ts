/** Pod indexes and predicates for controllers. */
import type { Informer } from '../client/contract.ts'
import type { KubeObject } from '../machinery/object.ts'
import { findCondition } from './conditions.ts'
import { controllerOf, parseTime } from './meta.ts'
import type { Pod } from './objects.ts'

/** Pods by the uid of their controller. */
export const BY_CONTROLLER = 'controller'
/** Pods without a controller, by namespace. */
export const ORPHANS = 'orphans'
/** Pods by `spec.nodeName`. */
export const BY_NODE = 'node'

/** Adds the indexes that controllers share. */
export function indexPods(pods: Informer<Pod>): void {
  pods.addIndex(BY_CONTROLLER, (pod) => {
    const owner = controllerOf(pod)
    return owner === undefined ? [] : [owner.uid]
  })
  pods.addIndex(ORPHANS, (pod) => (controllerOf(pod) === undefined ? [pod.metadata.namespace!] : []))
}

export function indexByNode(pods: Informer<Pod>): void {
  pods.addIndex(BY_NODE, (pod) => (pod.spec.nodeName === undefined ? [] : [pod.spec.nodeName]))
}

export function isTerminal({ status }: KubeObject): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed'
}

/** Neither finished nor being deleted: counts as a replica. */
export function isActive(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp === undefined && !isTerminal(pod)
}

export function isReady(pod: Pod): boolean {
  return findCondition(pod.status?.conditions, 'Ready')?.status === 'True'
}

/** When the pod became ready, in milliseconds; 0 when it is not. */
export function readySince(pod: Pod): number {
  const ready = findCondition(pod.status?.conditions, 'Ready')
  return ready?.status === 'True' ? parseTime(ready.lastTransitionTime) : 0
}

/** Whether the pod has been ready for at least minReadySeconds. */
export function isAvailable(pod: Pod, minReadySeconds: number, now: number): boolean {
  if (!isReady(pod)) return false
  return minReadySeconds === 0 || timeUntilAvailable(pod, minReadySeconds, now) <= 0
}

/** Milliseconds until a ready pod is available. */
export function timeUntilAvailable(pod: Pod, minReadySeconds: number, now: number): number {
  return readySince(pod) + minReadySeconds * 1000 - now
}

/** The highest restart count among the pod's containers. */
export function maxRestarts(pod: Pod): number {
  let most = 0
  for (const status of pod.status?.containerStatuses ?? []) most = Math.max(most, status.restartCount)
  return most
}
