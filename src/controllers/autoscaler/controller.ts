/**
 * The HorizontalPodAutoscaler controller: queries metrics every 15 seconds and scales the targets. All autoscalers of a
 * cluster share one delayed queue entry; a cluster without autoscalers has none.
 *
 * Replica calculation and stabilization are pure functions. Recent recommendations are kept in memory, as in
 * kube-controller-manager.
 */
import type { Client, Informer, Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { matchesLabels, parseLabelSelector, type LabelSelector } from '../../machinery/selector/labels.ts'
import { isReason, getErrorMessage } from '../../machinery/status.ts'
import { parseQuantity } from '../../machinery/quantity.ts'
import { findCondition } from '../conditions.ts'
import type { Controller, ControllerContext, Subject } from '../contract.ts'
import { discoverKind } from '../discovery.ts'
import { keyOf, sameValue, splitKey } from '../meta.ts'
import type { Pod } from '../objects.ts'
import { createRecorder, type EventRecorder } from '../recorder.ts'
import { workloads } from '../resources.ts'
import type { Autoscaler, AutoscalerStatus, MetricSpec, MetricStatus, Scale } from './objects.ts'
import { MetricError, proposeReplicas, type Proposal, type MetricsClient } from './proposal.ts'
import { createMetricsClient } from './metrics-client.ts'
import { limitReplicas, newHistory, recordRescale, type History } from './stabilization.ts'
import type { Tolerance } from './replica-calculator.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { setCondition, type Condition } from '../../machinery/conditions.ts'
import { chargeWork, type Cost, chargeOutput } from '../../machinery/work-budget.ts'
import { BoundedCache } from '../../machinery/bounded-cache.ts'
import { listKeys, listSelected } from '../affected.ts'

const METRICS: Cost = {
  cause: 'evaluating its metrics and policies',
  fix: 'use fewer of them, or a shorter selector in its target',
}

/** Milliseconds between metric queries. */
const PERIOD = 15_000
/** The fraction by which a metric may deviate from its target without scaling. */
const TOLERANCE = 0.1
/** How often a scale write is retried after a conflict. */
const ATTEMPTS = 5
/** The queue key of the periodic tick. It cannot collide with an autoscaler's key. */
const CLOCK = '/'

/** Any number of autoscalers can name one target, and each keeps the text of its selector. */
export const MAX_SELECTOR_BYTES = 4 << 10
/** A parsed selector takes many times the memory of its text, so only this many characters stay parsed in a process. */
const parsedSelectors = new BoundedCache<string, LabelSelector>(256 << 10)
const parseSelector = (text: string): LabelSelector =>
  parsedSelectors.get(text) ?? parsedSelectors.set(text, parseLabelSelector(text), text.length)

export interface AutoscalerOptions {
  /** @default the metrics APIs of the cluster */
  readonly readings?: MetricsClient
}

export function horizontalPodAutoscaling(options: AutoscalerOptions = {}): (context: ControllerContext) => Controller {
  return (context) => new AutoscalerController(context, options)
}

/** A failure that has already been reported and is retried in the next reconcile. */
class PostponedError extends Error {}

class AutoscalerController implements Controller {
  readonly name = 'horizontalpodautoscaler'
  readonly #context: ControllerContext
  readonly #client: Client
  readonly #readings: MetricsClient
  readonly #autoscalers: Informer<Autoscaler>
  readonly #recorder: EventRecorder
  readonly #histories = new Map<string, History>()
  /** The last observed pod selector of each autoscaler's target. */
  readonly #selectors = new Map<string, string>()
  #ticking = false

  constructor(context: ControllerContext, options: AutoscalerOptions) {
    this.#context = context
    this.#client = context.client
    this.#readings = options.readings ?? createMetricsClient(context.client, context.signal)
    this.#autoscalers = context.client.informer<Autoscaler>(workloads.horizontalpodautoscalers)
    const regarding = { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler' }
    this.#recorder = createRecorder(context, 'horizontal-pod-autoscaler', regarding)
  }

  findSubject(key: string): Subject | undefined {
    return key === CLOCK ? undefined : { resource: workloads.horizontalpodautoscalers, key }
  }

  start(): void {
    this.#autoscalers.onEvent((event) => {
      const key = keyOf(event.object)
      if (event.type === 'delete') {
        this.#histories.delete(key)
        this.#selectors.delete(key)
        return
      }
      // The controller's own status writes must not trigger a reconcile.
      const before = event.type === 'update' ? event.old.metadata.generation : undefined
      if (before === undefined || before !== event.object.metadata.generation) this.#context.enqueue(key)
      if (!this.#ticking) this.#tick()
    })
  }

  #tick(): void {
    this.#ticking = true
    this.#context.enqueue(CLOCK, PERIOD)
  }

  async reconcile(key: string): Promise<void> {
    const pods = this.#client.informer<Pod>(resources.pods)
    if (!this.#autoscalers.synced || !pods.synced) await Promise.all([this.#autoscalers.ready(), pods.ready()])
    if (key === CLOCK) {
      const all = listKeys(this.#autoscalers, '')
      for (const one of all) this.#context.enqueue(one)
      if (all.length > 0) this.#tick()
      else this.#ticking = false
      return
    }
    const { namespace, name } = splitKey(key)
    const found = this.#autoscalers.get(namespace, name)
    if (found === undefined || found.metadata.deletionTimestamp !== undefined) return
    const pass = new ReconcilePass(found, this.#recorder, this.#context.now())
    try {
      await this.#scale(key, pass)
    } catch (error) {
      if (!(error instanceof PostponedError)) throw error
      this.#context.log.debug('not scaled', { autoscaler: key, error: error.message })
    }
    await this.#writeStatus(pass)
  }

  async #scale(key: string, pass: ReconcilePass): Promise<void> {
    const { autoscaler, now } = pass
    const { minReplicas = 1, maxReplicas } = autoscaler.spec
    const metrics = metricsOf(autoscaler)
    const { resource, scale } = await this.#target(pass)
    const current = scale.spec?.replicas ?? 0
    let history = this.#histories.get(key)
    if (history === undefined) this.#histories.set(key, (history = newHistory(current, now)))
    const wasEmptied = findCondition(pass.conditions, 'ScaledToZero')?.status === 'True'
    const hasOutsideMetrics = metrics.some(({ type }) => type === 'Object' || type === 'External')
    const { generation = 0 } = autoscaler.metadata
    pass.status = { ...pass.status, observedGeneration: generation, currentReplicas: current, currentMetrics: [] }

    let desired = current
    let why = ''
    if (current === 0 && !(wasEmptied && (minReplicas !== 0 || hasOutsideMetrics))) {
      const text = 'scaling is disabled since the replica count of the target is zero'
      pass.condition('ScalingActive', 'False', 'ScalingDisabled', text)
    } else if (current > maxReplicas) {
      desired = maxReplicas
      why = 'Current number of replicas above Spec.MaxReplicas'
    } else if (current !== 0 && current < minReplicas) {
      desired = minReplicas
      why = 'Current number of replicas below Spec.MinReplicas'
    } else {
      const proposal = await this.#propose(key, scale, pass)
      desired = proposal.replicas
      if (desired > current) why = `${proposal.metric} above target`
      if (desired < current) why = 'All metrics below target'
      const limited = limitReplicas(autoscaler.spec, current, desired, history, now)
      pass.condition('AbleToScale', 'True', limited.able.reason, limited.able.message)
      pass.condition('ScalingLimited', limited.limited.status, limited.limited.reason, limited.limited.message)
      desired = limited.replicas
      if (current === 0 && desired < minReplicas) {
        desired = minReplicas
        why ||= 'Current number of replicas below Spec.MinReplicas'
      }
    }
    if (desired !== current) {
      await this.#rescale(pass, resource, scale, desired, why)
      recordRescale(autoscaler.spec, current, desired, history, now)
      const emptied = desired === 0 && minReplicas === 0 && hasOutsideMetrics
      const [state, reason, did] = emptied
        ? ['True', 'ScaledToZero', 'scaled']
        : ['False', 'NotScaledToZero', 'did not scale']
      pass.condition('ScaledToZero', state!, reason!, `the HPA controller ${did} the workload to zero`)
      pass.status.lastScaleTime = timestamp(now)
    }
    pass.status.desiredReplicas = desired
  }

  /** Reads the autoscaler's scale target. */
  async #target(pass: ReconcilePass): Promise<{ resource: Resource; scale: Scale }> {
    const { scaleTargetRef } = pass.autoscaler.spec
    const { apiVersion = '', kind, name } = scaleTargetRef
    const namespace = pass.autoscaler.metadata.namespace!
    try {
      const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
      const resource =
        TARGETS.get(`${group}/${kind}`) ?? (await discoverKind(this.#client, group, kind, this.#context.signal))
      if (resource === undefined)
        throw new Error(`no matches for kind ${JSON.stringify(kind)} in group ${JSON.stringify(group)}`)
      const scale = await this.#client.get<Scale>(resource, name, { namespace, subresource: 'scale' })
      const text = "the HPA controller was able to get the target's current scale"
      pass.condition('AbleToScale', 'True', 'SucceededGetScale', text)
      return { resource, scale }
    } catch (error) {
      const text = getErrorMessage(error)
      pass.event('Warning', 'FailedGetScale', text)
      const conditionMessage = `the HPA controller was unable to get the target's current scale: ${text}`
      pass.condition('AbleToScale', 'False', 'FailedGetScale', conditionMessage)
      throw new PostponedError(text)
    }
  }

  /** The highest recommendation of any metric. A failing metric must not cause a scale-down. */
  async #propose(key: string, scale: Scale, pass: ReconcilePass): Promise<Proposal> {
    const { autoscaler, now } = pass
    const { behavior } = autoscaler.spec
    const metrics = metricsOf(autoscaler)
    const namespace = autoscaler.metadata.namespace!
    const wanted = scale.spec?.replicas ?? 0
    const { pods, selector } = this.#pods(key, scale, pass)
    const target = {
      namespace,
      selector,
      pods,
      wanted,
      existing: scale.status?.replicas ?? 0,
      tolerance: toleranceOf(behavior),
      now,
    }
    const statuses: MetricStatus[] = []
    const failures: MetricError[] = []
    let best: Proposal | undefined
    const containers = pods.reduce(
      (sum, { spec }) => sum + spec.containers.length + (spec.initContainers?.length ?? 0),
      0,
    )
    for (const metric of metrics) {
      chargeWork(4000 + 40 * containers, METRICS)
      try {
        const proposal = await proposeReplicas(metric, target, this.#readings)
        statuses.push(proposal.status)
        if (best === undefined || proposal.replicas > best.replicas) best = proposal
      } catch (error) {
        if (!(error instanceof MetricError)) throw error
        failures.push(error)
        statuses.push({ type: '' })
        pass.event('Warning', error.reason, error.conditionMessage)
      }
    }
    pass.status.currentMetrics = statuses
    const [first] = failures
    if (first !== undefined && (best === undefined || best.replicas < wanted)) {
      const conditionMessage = `the HPA was unable to compute the replica count: ${first.conditionMessage}`
      pass.condition('ScalingActive', 'False', first.reason, conditionMessage)
      const count = `${failures.length} invalid out of ${metrics.length}`
      const text = `invalid metrics (${count}), first error is: ${first.message}`
      pass.event('Warning', 'FailedComputeMetricsReplicas', text)
      throw new PostponedError(text)
    }
    // There is at least one metric.
    const text = `the HPA was able to successfully calculate a replica count from ${best!.metric}`
    pass.condition('ScalingActive', 'True', 'ValidMetricFound', text)
    return best!
  }

  /** Returns the target's pods, provided that no other autoscaler selects them. */
  #pods(key: string, scale: Scale, pass: ReconcilePass): { pods: Pod[]; selector: string } {
    const text = scale.status?.selector ?? ''
    const reject = (reason: string, event: string, message: string, conditionMessage = message): never => {
      pass.event('Warning', event, message)
      pass.condition('ScalingActive', 'False', reason, conditionMessage)
      pass.event('Warning', 'FailedComputeMetricsReplicas', message)
      throw new PostponedError(message)
    }
    if (text === '') {
      const conditionMessage = "the HPA target's scale is missing a selector"
      return reject('InvalidSelector', 'SelectorRequired', 'selector is required', conditionMessage)
    }
    chargeOutput(text, METRICS, MAX_SELECTOR_BYTES)
    let selector: LabelSelector
    try {
      selector = parseSelector(text)
    } catch (error) {
      const what = "couldn't convert selector into a corresponding internal selector object"
      return reject('InvalidSelector', 'InvalidSelector', `${what}: ${getErrorMessage(error)}`)
    }
    this.#selectors.set(key, text)
    const { namespace } = splitKey(key)
    const pods = listSelected(this.#client.informer<Pod>(resources.pods), namespace, selector)
    const rival = this.#rival(key, namespace, pods)
    if (rival !== undefined) {
      const both = [key, rival].map((one) => `{${splitKey(one).name} ${namespace}}`).toSorted()
      const what = `pods by selector ${text} are controlled by more than one HPA (e.g. [${both.join(' ')}])`
      return reject('AmbiguousSelector', 'AmbiguousSelector', what)
    }
    return { pods, selector: text }
  }

  #rival(key: string, namespace: string, pods: readonly Pod[]): string | undefined {
    for (const [other, text] of this.#selectors) {
      if (other === key || !other.startsWith(`${namespace}/`)) continue
      const selector = parseSelector(text)
      if (pods.some(({ metadata }) => matchesLabels(selector, metadata.labels))) return other
    }
    return undefined
  }

  async #rescale(pass: ReconcilePass, resource: Resource, scale: Scale, replicas: number, why: string): Promise<void> {
    const { namespace, name } = { namespace: scale.metadata.namespace!, name: scale.metadata.name! }
    const where = { namespace, subresource: 'scale' }
    let latest = scale
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#client.update(resource, { ...latest, spec: { replicas } }, where)
        break
      } catch (error) {
        if (isReason(error, 'Conflict') && attempt < ATTEMPTS) {
          latest = await this.#client.get<Scale>(resource, name, where)
          continue
        }
        const text = getErrorMessage(error)
        pass.event('Warning', 'FailedRescale', `New size: ${replicas}; reason: ${why}; error: ${text}`)
        const conditionMessage = `the HPA controller was unable to update the target scale: ${text}`
        pass.condition('AbleToScale', 'False', 'FailedUpdateScale', conditionMessage)
        throw new PostponedError(text)
      }
    }
    const text = `the HPA controller was able to update the target scale to ${replicas}`
    pass.condition('AbleToScale', 'True', 'SucceededRescale', text)
    pass.event('Normal', 'SuccessfulRescale', `New size: ${replicas}; reason: ${why}`)
  }

  async #writeStatus({ autoscaler, status, conditions, event }: ReconcilePass): Promise<void> {
    const { name, namespace, uid } = autoscaler.metadata
    const next = { ...status, conditions }
    if (sameValue(next, autoscaler.status ?? {})) return
    // The patch replaces lists as a whole, and does not overwrite concurrent changes to the spec.
    const body = { metadata: { uid }, status: next }
    try {
      const where = { namespace: namespace!, subresource: 'status' }
      await this.#client.patch(workloads.horizontalpodautoscalers, name!, { type: 'merge', body }, where)
    } catch (error) {
      if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) return
      event('Warning', 'FailedUpdateStatus', getErrorMessage(error))
      throw error
    }
  }
}

/** One reconcile of one autoscaler, which computes its new status. */
class ReconcilePass {
  readonly autoscaler: Autoscaler
  readonly now: number
  status: AutoscalerStatus
  conditions: readonly Condition[]
  readonly event: (type: 'Normal' | 'Warning', reason: string, message: string) => void

  constructor(autoscaler: Autoscaler, recorder: EventRecorder, now: number) {
    this.autoscaler = autoscaler
    this.now = now
    this.status = { desiredReplicas: 0, ...autoscaler.status }
    this.conditions = autoscaler.status?.conditions ?? []
    this.event = (type, reason, message) => recorder.event(autoscaler, type, reason, message)
  }

  /** Sets a condition. Conditions keep their order, and the transition time changes only with the status. */
  condition(type: string, status: string, reason: string, message: string): void {
    const lastTransitionTime = timestamp(this.now)
    this.conditions = setCondition(this.conditions, { type, status, lastTransitionTime, reason, message })
  }
}

/** The default metrics of autoscaling/v1 objects that specify none. */
const STANDARD: readonly MetricSpec[] = [
  { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } },
]

function metricsOf({ spec: { metrics = [] } }: Autoscaler): readonly MetricSpec[] {
  return metrics.length === 0 ? STANDARD : metrics
}

const TARGETS: ReadonlyMap<string, Resource> = new Map<string, Resource>([
  ['apps/Deployment', resources.deployments],
  ['apps/ReplicaSet', resources.replicasets],
  ['apps/StatefulSet', workloads.statefulsets],
  ['/ReplicationController', workloads.replicationcontrollers],
])

function toleranceOf(behavior: Autoscaler['spec']['behavior']): Tolerance {
  const part = (text: string | undefined): number => {
    const quantity = text === undefined ? undefined : parseQuantity(String(text))
    return quantity === undefined ? TOLERANCE : Number(quantity.nanos) / 1e9
  }
  return { down: part(behavior?.scaleDown?.tolerance), up: part(behavior?.scaleUp?.tolerance) }
}
