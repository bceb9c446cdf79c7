/** Calculates the replica count for a metric. Pure. Values are in milli-units and times in milliseconds. */
import { podRequests } from '../../machinery/pod-resources.ts'
import { parseQuantity, quantityMilli } from '../../machinery/quantity.ts'
import { findCondition } from '../conditions.ts'
import { parseTime } from '../meta.ts'
import type { Container, Pod } from '../objects.ts'
import { isReady } from '../pods.ts'

export interface PodMetric {
  readonly value: bigint
  readonly timestamp: number
  /** The measurement window in milliseconds. */
  readonly window: number
}

/** Keyed by pod name. */
export type PodMetrics = ReadonlyMap<string, PodMetric>

/** Deviations from the target within these fractions cause no scaling. */
export interface Tolerance {
  readonly down: number
  readonly up: number
}

/** The period after a pod's start in which its CPU usage does not reflect its load. */
const CPU_INITIALIZATION = 5 * 60_000
const READINESS_DELAY = 30_000
export const MAX_REPLICAS = 2 ** 31 - 1

const within = (ratio: number, { down, up }: Tolerance): boolean => 1 - down <= ratio && ratio <= 1 + up
const whole = (replicas: number): number => Math.min(Math.ceil(replicas), MAX_REPLICAS)

interface Groups {
  readonly ready: number
  readonly unready: readonly string[]
  readonly missing: readonly string[]
  readonly ignored: readonly string[]
}

function groups(pods: readonly Pod[], metrics: PodMetrics, resource: string, now: number): Groups {
  const unready: string[] = []
  const missing: string[] = []
  const ignored: string[] = []
  let ready = 0
  for (const pod of pods) {
    const name = pod.metadata.name!
    const metric = metrics.get(name)
    const phase = pod.status?.phase
    if (pod.metadata.deletionTimestamp !== undefined || phase === 'Failed') ignored.push(name)
    else if (phase === 'Pending') unready.push(name)
    else if (metric === undefined) missing.push(name)
    else if (resource === 'cpu' && isWarmingUp(pod, metric, now)) unready.push(name)
    else ready++
  }
  return { ready, unready, missing, ignored }
}

function isWarmingUp(pod: Pod, metric: PodMetric, now: number): boolean {
  const condition = findCondition(pod.status?.conditions, 'Ready')
  const start = parseTime(pod.status?.startTime)
  if (condition === undefined || start === 0) return true
  const since = parseTime(condition.lastTransitionTime)
  if (start + CPU_INITIALIZATION > now) return condition.status === 'False' || metric.timestamp < since + metric.window
  return condition.status === 'False' && start + READINESS_DELAY > since
}

/** The target of a pod metric: a utilization of the requests, or an average value per pod. */
export interface MetricGoal<Usage> {
  /** @throws Error when the target cannot be applied to these pods */
  measure(metrics: PodMetrics): { readonly ratio: number; readonly usage: Usage }
  /** The value assumed for a pod without a metric when scaling down. */
  assumed(pod: string): bigint
}

export interface ScaleState {
  readonly pods: readonly Pod[]
  readonly metrics: PodMetrics
  /** `cpu`, `memory` …; '' for metrics that are not resource metrics. */
  readonly resource: string
  readonly replicas: number
  readonly tolerance: Tolerance
  readonly now: number
}

/**
 * Unready pods and pods without metrics can dampen a change but never reverse it.
 * @throws Error when no usable metric exists
 */
export function replicasOfPods<Usage>(
  { pods, metrics: all, resource, replicas, tolerance, now }: ScaleState,
  yardstick: () => MetricGoal<Usage>,
): { readonly replicas: number; readonly usage: Usage } {
  if (pods.length === 0) throw new Error('no pods returned by selector while calculating replica count')
  const { ready, unready, missing, ignored } = groups(pods, all, resource, now)
  const metrics = new Map(all)
  for (const name of [...ignored, ...unready]) metrics.delete(name)
  if (metrics.size === 0) throw new Error('did not receive metrics for targeted pods (pods might be unready)')
  const { measure, assumed } = yardstick()
  const { ratio, usage } = measure(metrics)
  const grows = ratio > 1
  if (missing.length === 0 && !(grows && unready.length > 0)) {
    return { replicas: within(ratio, tolerance) ? replicas : whole(ratio * ready), usage }
  }
  const idle = { value: 0n, timestamp: 0, window: 0 }
  if (ratio !== 1) for (const name of missing) metrics.set(name, grows ? idle : { ...idle, value: assumed(name) })
  if (grows) for (const name of unready) metrics.set(name, idle)
  const second = measure(metrics).ratio
  if (within(second, tolerance) || (ratio < 1 && second > 1) || (grows && second < 1)) return { replicas, usage }
  const wanted = whole(second * metrics.size)
  const reverses = (second < 1 && wanted > replicas) || (second > 1 && wanted < replicas)
  return { replicas: reverses ? replicas : wanted, usage }
}

export interface Utilization {
  /** Percent of the requests. */
  readonly percent: number
  readonly average: bigint
}

/** @throws Error when a pod or container has no request for the resource */
export function byRequests(
  pods: readonly Pod[],
  resource: string,
  container: string,
  percent: number,
): MetricGoal<Utilization> {
  const requests = new Map(pods.map((pod) => [pod.metadata.name!, requestOf(pod, resource, container)]))
  const least = BigInt(Math.max(100, percent))
  return {
    measure(metrics) {
      let used = 0n
      let requested = 0n
      let count = 0n
      for (const [name, { value }] of metrics) {
        const request = requests.get(name)
        if (request === undefined) continue
        used += value
        requested += request
        count++
      }
      if (requested === 0n) throw new Error('no metrics returned matched known pods')
      const current = Math.min(Number((used * 100n) / requested), MAX_REPLICAS)
      return { ratio: current / percent, usage: { percent: current, average: used / count } }
    },
    assumed: (pod) => (requests.get(pod)! * least) / 100n,
  }
}

/** `target` is the average value per pod. */
export function byAmount(target: bigint): MetricGoal<bigint> {
  return {
    measure(metrics) {
      let sum = 0n
      for (const { value } of metrics.values()) sum += value
      const usage = sum / BigInt(metrics.size)
      return { ratio: Number(usage) / Number(target), usage }
    },
    assumed: () => target,
  }
}

function requestOf(pod: Pod, resource: string, container: string): bigint {
  const { name } = pod.metadata
  const { containers, initContainers = [], resources, overhead } = pod.spec
  if (container === '' && Object.keys(resources?.requests ?? {}).length > 0) {
    const request = podRequests(pod).get(resource)
    if (request === undefined) throw new Error(`missing pod-level request for ${resource} in Pod ${name}`)
    return quantityMilli(request) + (milliOf(overhead?.[resource]) ?? 0n)
  }
  const running = [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')]
  const selected = container === '' ? running : running.filter((one) => one.name === container)
  if (selected.length === 0) throw new Error(`container ${container} not found in Pod ${name}`)
  return selected.reduce((sum, one: Container) => {
    const request = milliOf(one.resources?.requests?.[resource])
    if (request === undefined)
      throw new Error(`missing request for ${resource} in container ${one.name} of Pod ${name}`)
    return sum + request
  }, 0n)
}

export function milliOf(text: string | number | undefined): bigint | undefined {
  const quantity = text === undefined ? undefined : parseQuantity(String(text))
  return quantity === undefined ? undefined : quantityMilli(quantity)
}

/** For a single value that covers all pods. When scaling from zero, pod readiness is not checked. */
export function replicasOfValue(
  usage: bigint,
  target: bigint,
  { pods, replicas, tolerance }: Pick<ScaleState, 'pods' | 'replicas' | 'tolerance'>,
): number {
  const ratio = Number(usage) / Number(target)
  if (replicas === 0) return whole(ratio)
  if (within(ratio, tolerance)) return replicas
  if (pods.length === 0)
    throw new Error('unable to calculate ready pods: no pods returned by selector while calculating replica count')
  return whole(ratio * pods.filter((pod) => pod.status?.phase === 'Running' && isReady(pod)).length)
}

/** For a single value that is averaged over all pods. `replicas` is the current replica count. */
export function replicasOfShare(
  usage: bigint,
  target: bigint,
  { replicas, tolerance }: Pick<ScaleState, 'replicas' | 'tolerance'>,
): { readonly replicas: number; readonly average: bigint } {
  const ratio = Number(usage) / (Number(target) * replicas)
  const average = replicas === 0 ? usage : (usage + BigInt(replicas) - 1n) / BigInt(replicas)
  return { replicas: within(ratio, tolerance) ? replicas : whole(Number(usage) / Number(target)), average }
}
