/** Decides when the activator is an endpoint of a cluster's Services (`spec.sleep.wakeOnTraffic`). Pure. */
import type { Plan } from './plan.ts'

/**
 * - `asleep`: a request is held, and wakes the cluster.
 * - `waking`: a request is held, because the earlier pods are still terminating.
 * - `awake`: a request is forwarded as soon as a pod is ready.
 */
export type TrafficMode = 'asleep' | 'waking' | 'awake'

/** Returns undefined if no request can lead to a running pod. */
export function chooseTrafficMode({
  state,
  stop,
  blocker,
}: Pick<Plan, 'state' | 'stop' | 'blocker'>): TrafficMode | undefined {
  if (state === 'Serving' || state === 'Starting' || state === 'Restoring' || state === 'Unloaded') return 'awake'
  if ((state !== 'Asleep' && state !== 'Draining') || blocker !== undefined || stop?.next === 'Paused') return undefined
  return stop?.next === 'Asleep' ? 'asleep' : 'waking'
}

export interface ServiceFacts {
  readonly mode: TrafficMode
  /** See `Plan.samplesTraffic`. */
  readonly isSampling: boolean
  /** Whether the pods may still be starting after a wake. */
  readonly isStarting: boolean
  readonly hasSlice: boolean
  /** Whether the host's own EndpointSlices of the Service have a ready endpoint. */
  readonly isReady: boolean
}

/** `instead`: the activator stands in for the pods. `beside`: it receives a share of the connections. */
export function placeActivator(facts: ServiceFacts): 'instead' | 'beside' | undefined {
  const { mode, isSampling, isStarting, hasSlice, isReady } = facts
  if (mode !== 'awake' || (isStarting && hasSlice && !isReady)) return 'instead'
  return isSampling && isReady ? 'beside' : undefined
}
