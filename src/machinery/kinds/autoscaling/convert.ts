/**
 * Converts HorizontalPodAutoscalers between autoscaling/v1 and v2, the storage version. v1 has only the CPU utilization
 * metric. As upstream, other metrics, the conditions and the behavior round-trip through annotations.
 */
import type { KubeObject, StringMap } from '../../object.ts'
import { newBehavior, newMetrics, newStatuses, oldBehavior, oldMetrics, oldStatuses } from './v1-metrics.ts'
import { parseUntrustedJson } from '../../codec/json.ts'

const METRICS = 'autoscaling.alpha.kubernetes.io/metrics'
const CURRENT = 'autoscaling.alpha.kubernetes.io/current-metrics'
const CONDITIONS = 'autoscaling.alpha.kubernetes.io/conditions'
const BEHAVIOR = 'autoscaling.alpha.kubernetes.io/behavior'
const ROUND_TRIP_ANNOTATIONS: ReadonlySet<string> = new Set([METRICS, CURRENT, CONDITIONS, BEHAVIOR])

// oxlint-disable-next-line typescript/no-explicit-any -- metric specs are passed through
type Metric = any

const isCpu = (metric: Metric): boolean =>
  metric?.type === 'Resource' &&
  metric.resource?.name === 'cpu' &&
  (metric.resource.target?.averageUtilization ?? metric.resource.current?.averageUtilization) !== undefined

/** The default target CPU utilization in percent. */
const STANDARD = 80

function cpuMetric(averageUtilization: number): Metric {
  return { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } } }
}

/** v2 → v1 */
export function autoscalerV1Of(object: KubeObject): KubeObject {
  const { metrics, behavior, ...spec } = object['spec'] ?? {}
  const { currentMetrics, conditions, ...status } = object['status'] ?? {}
  const roundTripped: StringMap = {}
  const cpu = (metrics ?? []).find(isCpu)
  const others = (metrics ?? []).filter((m: Metric) => !isCpu(m))
  if (cpu !== undefined) spec.targetCPUUtilizationPercentage = cpu.resource.target.averageUtilization
  if (others.length > 0) roundTripped[METRICS] = JSON.stringify(oldMetrics(others))
  const current = (currentMetrics ?? []).find(isCpu)
  if (current !== undefined) status.currentCPUUtilizationPercentage = current.resource.current.averageUtilization
  // Keep all current metrics, because v1 has no other field for the average CPU value.
  if ((currentMetrics ?? []).length > 0) roundTripped[CURRENT] = JSON.stringify(oldStatuses(currentMetrics))
  if (conditions !== undefined && conditions.length > 0) roundTripped[CONDITIONS] = JSON.stringify(conditions)
  if (behavior !== undefined && behavior !== null) roundTripped[BEHAVIOR] = JSON.stringify(oldBehavior(behavior))
  const metadata = withAnnotations(object, roundTripped)
  // v1 always writes them.
  status.currentReplicas ??= 0
  status.desiredReplicas ??= 0
  return { ...object, metadata, spec, status }
}

/** v1 → v2 */
export function autoscalerV2Of(object: KubeObject): KubeObject {
  const { targetCPUUtilizationPercentage: target, ...spec } = object['spec'] ?? {}
  const { currentCPUUtilizationPercentage: used, ...status } = object['status'] ?? {}
  const annotations = object.metadata.annotations ?? {}
  const metrics = newMetrics(readAnnotation(annotations, METRICS)) ?? []
  if (target !== undefined && target !== null) {
    metrics.push(cpuMetric(target))
  }
  // An omitted v1 target means the default CPU utilization, which only the conversion fills in.
  spec.metrics = metrics.length > 0 ? metrics : [cpuMetric(STANDARD)]
  const current = newStatuses(readAnnotation(annotations, CURRENT))
  if (current !== undefined) status.currentMetrics = current
  else if (used !== undefined && used !== null) {
    status.currentMetrics = [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: used } } }]
  }
  const conditions = readAnnotation(annotations, CONDITIONS)
  if (Array.isArray(conditions) && conditions.length > 0) status.conditions = conditions
  const behavior = newBehavior(readAnnotation(annotations, BEHAVIOR))
  if (behavior !== undefined) spec.behavior = behavior
  if (status.currentReplicas === 0) delete status.currentReplicas
  const hasStatus = object['status'] !== undefined || Object.keys(status).length > 0
  return { ...object, metadata: withAnnotations(object, {}), spec, ...(hasStatus ? { status } : {}) }
}

/** The metadata with the new conversion annotations in place of the old ones. */
function withAnnotations(object: KubeObject, more: StringMap): KubeObject['metadata'] {
  const own = Object.entries(object.metadata.annotations ?? {}).filter(([name]) => !ROUND_TRIP_ANNOTATIONS.has(name))
  const all = [...own, ...Object.entries(more)]
  const { annotations: _, ...metadata } = object.metadata
  return all.length === 0 ? metadata : { ...metadata, annotations: Object.fromEntries(all) as StringMap }
}

/** The value of a conversion annotation. Invalid JSON is ignored, as upstream does. */
function readAnnotation(annotations: StringMap, name: string): unknown {
  const text = Object.hasOwn(annotations, name) ? annotations[name] : undefined
  if (text === undefined) return undefined
  try {
    return parseUntrustedJson(text)
  } catch {
    return undefined
  }
}
