/** Stabilization windows and scaling policies of an autoscaler. Pure except for the history that it updates. */
import type { Autoscaler, ScalingRules } from './objects.ts'
import { MAX_REPLICAS } from './replica-calculator.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'

const POLICIES: Cost = { cause: 'applying its scaling policies', fix: 'use fewer policies in spec.behavior' }

interface Sample {
  readonly replicas: number
  /** Milliseconds since the epoch. */
  readonly time: number
}

/** An autoscaler's recent recommendations and scale events. As upstream, they are lost on restart. */
export interface History {
  proposals: Sample[]
  /** The numbers of added and removed replicas, both positive. */
  added: Sample[]
  removed: Sample[]
}

export interface LimitedReplicas {
  readonly replicas: number
  /** For the condition `AbleToScale`. */
  readonly able: Reason
  /** For the condition `ScalingLimited`. */
  readonly limited: Reason & { readonly status: 'True' | 'False' }
}

interface Reason {
  readonly reason: string
  readonly message: string
}

/** The default scale-down stabilization window in seconds. */
const SHRINK_WINDOW = 300
/** Bounds the history of an autoscaler whose spec changes constantly. The oldest samples are dropped. */
const MOST_SAMPLES = 1000

const READY: Reason = { reason: 'ReadyForNewScale', message: 'recommended size matches current size' }
const LOWER: Reason = {
  reason: 'ScaleUpStabilized',
  message: 'recent recommendations were lower than current one, applying the lowest recent recommendation',
}
const HIGHER: Reason = {
  reason: 'ScaleDownStabilized',
  message: 'recent recommendations were higher than current one, applying the highest recent recommendation',
}
const IN_RANGE: Reason = {
  reason: 'DesiredWithinRange',
  message: 'the desired count is within the acceptable range',
}
const TOO_FAST_UP: Reason = {
  reason: 'ScaleUpLimit',
  message: 'the desired replica count is increasing faster than the maximum scale rate',
}
const TOO_FAST_DOWN: Reason = {
  reason: 'ScaleDownLimit',
  message: 'the desired replica count is decreasing faster than the maximum scale rate',
}
const TOO_MANY: Reason = {
  reason: 'TooManyReplicas',
  message: 'the desired replica count is more than the maximum replica count',
}
const TOO_FEW: Reason = {
  reason: 'TooFewReplicas',
  message: 'the desired replica count is less than the minimum replica count',
}

export function newHistory(replicas: number, now: number): History {
  return { proposals: [{ replicas, time: now }], added: [], removed: [] }
}

/** Returns the next replica count with its reasons, and records the proposal. */
export function limitReplicas(
  { minReplicas = 1, maxReplicas, behavior }: Autoscaler['spec'],
  current: number,
  proposed: number,
  history: History,
  now: number,
): LimitedReplicas {
  const bounds = { least: minReplicas, most: maxReplicas }
  if (behavior === undefined || behavior === null) {
    const since = now - SHRINK_WINDOW * 1000
    const recent = history.proposals.filter(({ time }) => time >= since)
    const steady = recent.reduce((most, { replicas }) => Math.max(most, replicas), proposed)
    history.proposals = noted(recent, proposed, now)
    return result(steady, bounded(current, steady, bounds), steady === proposed ? READY : HIGHER)
  }
  const { scaleUp = {}, scaleDown = {} } = behavior
  const steady = stabilized(scaleUp, scaleDown, current, proposed, history, now)
  const able = steady === proposed ? READY : proposed >= current ? LOWER : HIGHER
  return result(steady, paced(scaleUp, scaleDown, current, steady, bounds, history, now), able)
}

/** Records a change of the replica count. */
export function recordRescale(
  { behavior }: Autoscaler['spec'],
  from: number,
  to: number,
  history: History,
  now: number,
): void {
  if (behavior === undefined || behavior === null) return
  const which = to > from ? 'added' : 'removed'
  const rules = to > from ? behavior.scaleUp : behavior.scaleDown
  const longest = Math.max(0, ...(rules?.policies ?? []).map(({ periodSeconds }) => periodSeconds))
  const recent = history[which].filter(({ time }) => time >= now - longest * 1000)
  history[which] = noted(recent, Math.abs(to - from), now)
}

const noted = (samples: Sample[], replicas: number, time: number): Sample[] =>
  [...samples, { replicas, time }].slice(-MOST_SAMPLES)

interface Bounds {
  readonly least: number
  readonly most: number
}

interface Outcome {
  readonly replicas: number
  readonly why: Reason
}

function result(steady: number, { replicas, why }: Outcome, able: Reason): LimitedReplicas {
  return { replicas, able, limited: { ...why, status: replicas === steady ? 'False' : 'True' } }
}

/** Without `behavior`, an autoscaler at most doubles the replicas, or scales up to four. */
function bounded(current: number, wanted: number, { least, most }: Bounds): Outcome {
  const fastest = Math.max(2 * current, 4)
  if (wanted < least) return { replicas: least, why: TOO_FEW }
  if (wanted > Math.min(most, fastest)) {
    return most > fastest ? { replicas: fastest, why: TOO_FAST_UP } : { replicas: most, why: TOO_MANY }
  }
  return { replicas: wanted, why: IN_RANGE }
}

/** Stays as close to the current replica count as the proposals in both windows allow. */
function stabilized(
  up: ScalingRules,
  down: ScalingRules,
  current: number,
  proposed: number,
  history: History,
  now: number,
): number {
  const upSince = now - (up.stabilizationWindowSeconds ?? 0) * 1000
  const downSince = now - (down.stabilizationWindowSeconds ?? SHRINK_WINDOW) * 1000
  let lowest = proposed
  let highest = proposed
  for (const { replicas, time } of history.proposals) {
    if (time > upSince) lowest = Math.min(lowest, replicas)
    if (time > downSince) highest = Math.max(highest, replicas)
  }
  const recent = history.proposals.filter(({ time }) => time >= Math.min(upSince, downSince))
  history.proposals = noted(recent, proposed, now)
  return Math.min(Math.max(current, lowest), highest)
}

function paced(
  up: ScalingRules,
  down: ScalingRules,
  current: number,
  wanted: number,
  { least, most }: Bounds,
  history: History,
  now: number,
): Outcome {
  if (wanted > current) {
    const fastest = Math.max(current, furthest(up, 1, current, history, now))
    if (wanted > Math.min(most, fastest)) {
      return most > fastest ? { replicas: fastest, why: TOO_FAST_UP } : { replicas: most, why: TOO_MANY }
    }
  } else if (wanted < current) {
    const fastest = Math.min(current, furthest(down, -1, current, history, now))
    if (wanted < Math.max(least, fastest)) {
      return least < fastest ? { replicas: fastest, why: TOO_FAST_DOWN } : { replicas: least, why: TOO_FEW }
    }
  }
  return { replicas: wanted, why: IN_RANGE }
}

/** The replica limit that the policies allow in one direction, counted from the start of each policy's period. */
function furthest(
  { selectPolicy, policies = [] }: ScalingRules,
  direction: 1 | -1,
  current: number,
  { added, removed }: History,
  now: number,
): number {
  if (selectPolicy === 'Disabled') return current
  chargeWork(policies.length * (added.length + removed.length), POLICIES)
  const limits = policies.map(({ type, value, periodSeconds }) => {
    const since = now - periodSeconds * 1000
    const sum = (samples: readonly Sample[]): number =>
      samples.reduce((total, { replicas, time }) => (time > since ? total + replicas : total), 0)
    const start = current - sum(added) + sum(removed)
    if (type === 'Pods') return start + direction * value
    // Round up when scaling up, or a small target would never grow.
    const reached = start * (1 + (direction * value) / 100)
    return direction === 1 ? Math.ceil(reached) : Math.trunc(reached)
  })
  const isFar = selectPolicy !== 'Min'
  const limit = isFar === (direction === 1) ? Math.max(...limits) : Math.min(...limits)
  return Math.min(limit, MAX_REPLICAS)
}
