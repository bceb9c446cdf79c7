/** Computes the replica recommendation of one metric, with upstream's messages. */
import { formatQuantity } from '../../machinery/quantity.ts'
import type { LabelSelectorObject } from '../../machinery/selector/labels.ts'
import { getErrorMessage } from '../../machinery/status.ts'
import type { Pod } from '../objects.ts'
import type { MetricIdentifier, MetricSpec, MetricStatus, MetricTarget, ObjectRef } from './objects.ts'
import {
  byAmount,
  byRequests,
  milliOf,
  replicasOfPods,
  replicasOfShare,
  replicasOfValue,
} from './replica-calculator.ts'
import type { PodMetrics, Tolerance } from './replica-calculator.ts'

/** The source of metrics. Each method rejects with an error that describes the failure. */
export interface MetricsClient {
  /** `container`: '' for whole pods. */
  resource(namespace: string, selector: string, resource: string, container: string): Promise<PodMetrics>
  pods(namespace: string, selector: string, metric: MetricIdentifier): Promise<PodMetrics>
  object(namespace: string, object: ObjectRef, metric: MetricIdentifier): Promise<bigint>
  external(namespace: string, metric: MetricIdentifier): Promise<readonly bigint[]>
}

export interface Target {
  readonly namespace: string
  readonly selector: string
  readonly pods: readonly Pod[]
  /** The desired and the current replica count. */
  readonly wanted: number
  readonly existing: number
  readonly tolerance: Tolerance
  readonly now: number
}

export interface Proposal {
  readonly replicas: number
  /** A description of the metric for messages. */
  readonly metric: string
  readonly status: MetricStatus
}

/** A metric that cannot be used. The message goes into the log and the final event. */
export class MetricError extends Error {
  readonly reason: string
  /** For the event and condition of this metric. */
  readonly conditionMessage: string

  constructor(reason: string, conditionMessage: string, message = conditionMessage) {
    super(message)
    this.name = 'MetricError'
    this.reason = reason
    this.conditionMessage = conditionMessage
  }
}

/** Runs `work` and prefixes any error message with `what`. */
async function withErrorContext<T>(what: string, work: () => T | Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    throw new Error(`${what}: ${getErrorMessage(error)}`, { cause: error })
  }
}

/** @throws MetricError */
export async function proposeReplicas(spec: MetricSpec, target: Target, readings: MetricsClient): Promise<Proposal> {
  switch (spec.type) {
    case 'Resource':
      return ofResource(spec.type, { container: '', ...spec.resource! }, target, readings)
    case 'ContainerResource':
      return ofResource(spec.type, spec.containerResource!, target, readings)
    case 'Pods':
      return ofPods(spec.pods!, target, readings)
    case 'Object':
      return ofObject(spec.object!, target, readings)
    case 'External':
      return ofExternal(spec.external!, target, readings)
    default:
      throw new MetricError('InvalidMetricSourceType', `unknown metric source type ${JSON.stringify(spec.type)}`)
  }
}

async function ofResource(
  type: 'Resource' | 'ContainerResource',
  { name, container, target }: { name: string; container: string; target: MetricTarget },
  at: Target,
  readings: MetricsClient,
): Promise<Proposal> {
  const average = milliOf(target.averageValue)
  const percent = target.averageUtilization
  const read = (): Promise<PodMetrics> =>
    withErrorContext(`unable to get metrics for resource ${name}`, () =>
      readings.resource(at.namespace, at.selector, name, container),
    )
  const situation = { ...at, resource: name, replicas: at.wanted }
  const result = (replicas: number, metric: string, current: object): Proposal => {
    const status =
      type === 'Resource'
        ? { type, resource: { name, current } }
        : { type, containerResource: { name, container, current } }
    return { replicas, metric, status }
  }
  try {
    if (average !== undefined) {
      return await withErrorContext(`failed to get ${name} usage`, async () => {
        const found = replicasOfPods({ ...situation, metrics: await read() }, () => byAmount(average))
        return result(found.replicas, `${name} resource`, { averageValue: amountOf(found.usage, name) })
      })
    }
    if (percent === undefined) {
      throw new Error(
        'invalid resource metric source: neither an average utilization target nor an average value (usage) target was set',
      )
    }
    return await withErrorContext(`failed to get ${name} utilization`, async () => {
      const found = replicasOfPods({ ...situation, metrics: await read() }, () =>
        byRequests(at.pods, name, container, percent),
      )
      const what = type === 'Resource' ? 'resource' : 'container resource'
      return result(found.replicas, `${name} ${what} utilization (percentage of request)`, {
        averageValue: amountOf(found.usage.average, name),
        averageUtilization: found.usage.percent,
      })
    })
  } catch (error) {
    const what = type === 'Resource' ? `${name} resource` : `${container} container`
    const text = getErrorMessage(error)
    throw new MetricError(`FailedGet${type}Metric`, text, `failed to get ${what} metric value: ${text}`)
  }
}

async function ofPods(
  { metric, target }: NonNullable<MetricSpec['pods']>,
  at: Target,
  readings: MetricsClient,
): Promise<Proposal> {
  try {
    const metrics = await withErrorContext(`unable to get metric ${metric.name}`, () =>
      readings.pods(at.namespace, at.selector, metric),
    )
    const found = replicasOfPods({ ...at, metrics, resource: '', replicas: at.wanted }, () =>
      byAmount(milliOf(target.averageValue) ?? 0n),
    )
    const status = { type: 'Pods', pods: { metric, current: { averageValue: amountOf(found.usage) } } }
    return { replicas: found.replicas, metric: `pods metric ${metric.name}`, status }
  } catch (error) {
    const text = getErrorMessage(error)
    throw new MetricError('FailedGetPodsMetric', text, `failed to get pods metric value: ${text}`)
  }
}

async function ofObject(
  { describedObject, metric, target }: NonNullable<MetricSpec['object']>,
  at: Target,
  readings: MetricsClient,
): Promise<Proposal> {
  const { kind, name } = describedObject
  const value = target.type === 'Value' ? milliOf(target.value) : undefined
  const average = target.type === 'AverageValue' ? milliOf(target.averageValue) : undefined
  const status = (current: object): MetricStatus => ({ type: 'Object', object: { metric, current, describedObject } })
  const read = (): Promise<bigint> =>
    withErrorContext(`unable to get metric ${metric.name} on ${kind} ${at.namespace}/${name}`, () =>
      readings.object(at.namespace, describedObject, metric),
    )
  try {
    if (value !== undefined) {
      const usage = await read()
      const replicas = replicasOfValue(usage, value, { ...at, replicas: at.wanted })
      return { replicas, metric: `${kind} metric ${metric.name}`, status: status({ value: amountOf(usage) }) }
    }
    if (average !== undefined) {
      const found = replicasOfShare(await read(), average, { ...at, replicas: at.existing })
      const words = `external metric ${metric.name}(${selectorText(metric.selector)})`
      return { replicas: found.replicas, metric: words, status: status({ averageValue: amountOf(found.average) }) }
    }
    throw new Error('invalid object metric source: neither a value target nor an average value target was set')
  } catch (error) {
    const text = getErrorMessage(error)
    const what = average === undefined ? text : `failed to get ${metric.name} object metric: ${text}`
    throw new MetricError('FailedGetObjectMetric', text, `failed to get object metric value: ${what}`)
  }
}

async function ofExternal(
  { metric, target }: NonNullable<MetricSpec['external']>,
  at: Target,
  readings: MetricsClient,
): Promise<Proposal> {
  const average = milliOf(target.averageValue)
  const value = milliOf(target.value)
  const words = `${metric.name}(${selectorText(metric.selector)})`
  const status = (current: object): MetricStatus => ({ type: 'External', external: { metric, current } })
  const read = (): Promise<bigint> =>
    withErrorContext(
      `unable to get external metric ${at.namespace}/${metric.name}/${selectorText(metric.selector)}`,
      async () => (await readings.external(at.namespace, metric)).reduce((sum, one) => sum + one, 0n),
    )
  try {
    if (average !== undefined) {
      const found = replicasOfShare(await read(), average, { ...at, replicas: at.existing })
      const current = status({ averageValue: amountOf(found.average) })
      return { replicas: found.replicas, metric: `external metric ${words}`, status: current }
    }
    if (value !== undefined) {
      const usage = await read()
      const replicas = replicasOfValue(usage, value, { ...at, replicas: at.wanted })
      return { replicas, metric: `external metric ${words}`, status: status({ value: amountOf(usage) }) }
    }
    throw new Error('invalid external metric source: neither a value target nor an average value target was set')
  } catch (error) {
    const text = getErrorMessage(error)
    const what =
      average !== undefined
        ? `failed to get ${metric.name} external metric: ${text}`
        : value !== undefined
          ? `failed to get external metric ${metric.name}: ${text}`
          : text
    throw new MetricError(
      'FailedGetExternalMetric',
      text,
      `failed to get ${metric.name} external metric value: ${what}`,
    )
  }
}

/** Memory in `Mi` and the like. */
function amountOf(milli: bigint, resource = ''): string {
  return formatQuantity({ nanos: milli * 1_000_000n, format: resource === 'memory' ? 'BinarySI' : 'DecimalSI' })
}

/** Formats a selector as Go prints it. */
function selectorText(selector: LabelSelectorObject | null | undefined): string {
  if (selector === undefined || selector === null) return 'nil'
  const labels = Object.entries(selector.matchLabels ?? {})
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => `${key}: ${value},`)
  const expressions = (selector.matchExpressions ?? []).map(
    ({ key, operator, values = [] }) =>
      `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values!.join(' ')}],},`,
  )
  const matches = `MatchLabels:map[string]string{${labels.join('')}}`
  return `&LabelSelector{${matches},MatchExpressions:[]LabelSelectorRequirement{${expressions.join('')}},}`
}
