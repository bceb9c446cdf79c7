/** Decides the state of a virtual cluster. Pure. The first row of {@link ROWS} that applies wins. */
import { timestamp } from '../../machinery/codec/times.ts'
import type { EngineChoice } from '../api/auto-engine.ts'
import type { IncidentKind, Stop } from '../api/lifecycle.ts'
import type { QuarantineLevel } from '../api/quarantine.ts'
import type { NextSleep } from '../api/sleep.ts'
import { LOST_STATE_ANNOTATION } from '../api/virtual-cluster.ts'
import { NO_MEMORY_MESSAGE, NO_WORKERS_MESSAGE } from '../api/worker.ts'
import { chooseEngine, type EngineFacts } from './auto-engine.ts'
import type { Blocker, State } from './states.ts'

/** What the VirtualCluster asks for. */
export interface Desired {
  readonly isDeleted: boolean
  readonly isPaused: boolean
  readonly generation: number
  /** The value of LOST_STATE_ANNOTATION. */
  readonly decision: string | undefined
  /**
   * Which spec can be applied. `unbound`: none, and a new cluster has yet to get the fields that its class fixes. `unread`:
   * unknown, for a cluster that does not start anyway.
   */
  readonly spec: 'current' | 'previous' | 'none' | 'unbound' | 'unread'
  /** Why the current spec cannot. */
  readonly problem: string | undefined
}

export interface Incident extends Blocker {
  readonly reason: IncidentKind
  /** For StateOutdated: the revision that the host has seen. */
  readonly missingRevision?: number
}

/** How long a cluster has been left alone. Known only once the reconciliation has applied the spec. */
export interface Idleness {
  /** Infinity without `spec.sleep`. */
  readonly untilSleepMs: number
  /** Until half of `spec.sleep.afterIdle` has passed. Absent without `spec.sleep.wakeOnTraffic`. */
  readonly untilSampleMs?: number
  /** Whether a transfer, `spec.init` or the request that has woken the cluster is in progress. */
  readonly isPinned: boolean
  /** Whether the control plane's process has no work within its lead time. */
  readonly mayUnload: boolean
}

export interface Observed {
  readonly now: number
  readonly isHolder: boolean
  readonly holdsResources: boolean
  /** Why a new cluster must wait for a decision about the data of an earlier one of its name. */
  readonly orphaned: string | undefined
  /** Whether `spec.from` is not copied yet, or its snapshots are not ready. */
  readonly needsCopy: boolean
  readonly stop: Stop | undefined
  /** Whether this process has seen the pods end since it last synced the cluster. */
  readonly isDrained: boolean
  /** By a request, by the annotation, or because the certificates must be renewed. */
  readonly isWakeRequested: boolean
  /** What has requested the wake, as the end of a sentence. */
  readonly wakeCause?: string | undefined
  /** The time of `spec.sleep.wakeSchedule` that ends a present or a beginning sleep. */
  readonly nextWake?: NextSleep | undefined
  readonly hasUpload: boolean
  readonly incident: Incident | undefined
  readonly reportedIncident: IncidentKind | undefined
  readonly quarantine: QuarantineLevel
  /** Whether the cluster is a suspect whose start is delayed. */
  readonly isDelayed: boolean
  readonly idleness: Idleness | undefined
  /** Why a cluster that asks for a worker of its own is in another process. `Pending`: the supervisor has yet to move it. */
  readonly missingWorker?: 'Pending' | 'NoMemory' | 'NoWorkers' | undefined
  /** Whether the control plane runs in this process. @default false */
  readonly isRunning?: boolean
  /** Whether a client is about to upload a backup. @default false */
  readonly isRestoreRequested?: boolean
  /** Only with `spec.engine: auto`. */
  readonly engine?: EngineFacts | undefined
}

export interface Plan {
  readonly state: State
  /** In Blocked and Starting, the cause. In Draining, why no control plane may start. */
  readonly blocker?: Blocker | undefined
  /** The value for `status.lifecycle.stop` until the cluster runs again. */
  readonly stop?: Stop | undefined
  /** The value for `status.nextWake`, if the stop is a sleep. */
  readonly nextWake?: NextSleep | undefined
  /** Why a sleep ends, if this plan ends one. */
  readonly wakeCause?: string | undefined
  /** The value for `status.lifecycle.incident` until the cluster runs again. */
  readonly incident?: IncidentKind | undefined
  /** The value for `status.state.revision`, so that the incident outlasts the host objects that have shown it. */
  readonly missingRevision?: number | undefined
  /** `apply`: continue with the data that is present. `reject`: the annotation is not about this incident. */
  readonly decision?: 'apply' | 'reject' | undefined
  /** The choice for `spec.engine: auto`. `spec.kubernetes` and a quarantine take precedence. */
  readonly engine?: EngineChoice | undefined
  /** Whether the activator joins the pods of a serving cluster, to find out whether they get traffic. @default false */
  readonly samplesTraffic?: boolean
  /** When the plan may change although nothing else does. */
  readonly recheckMs?: number
}

/** The delay of a sleep while the cluster is pinned. */
const POSTPONE_MS = 1000
/** The wall clock may be set, so the time of a schedule is compared at least this often. */
export const SCHEDULE_CHECK_MS = 10 * 60_000

type Facts = Desired & Observed & { readonly verdict: Plan['decision'] }
export type Row = (facts: Facts) => Plan | false

export const ROWS: Readonly<Record<string, Row>> = {
  foreign: ({ isHolder, holdsResources }) => !isHolder && { state: holdsResources ? 'Leaving' : 'Foreign' },
  deleted: ({ isDeleted }) => isDeleted && { state: 'Deleting' },
  orphaned: ({ orphaned }) => orphaned !== undefined && block({ reason: 'StateOrphaned', message: orphaned }),
  copy: (facts) => facts.needsCopy && (block(findQuarantine(facts)) || { state: 'Copying' }),
  unbound: (facts) => facts.spec === 'unbound' && block(findInvalidSpec(facts)),
  move: planMove,
  drain: (facts) => needsDrain(facts) && { state: 'Draining', blocker: findBlocker(facts) },
  paused: (facts) => facts.isPaused && (block(findIncidentWhilePaused(facts)) || { state: 'Paused' }),
  blocked: (facts) => block(findBlocker(facts)),
  asleep: planAsleep,
  restore: ({ hasUpload }) => hasUpload && { state: 'Restoring' },
  sample: planSample,
  sleep: planSleep,
  unload: ({ idleness }) => idleness?.mayUnload === true && !idleness.isPinned && { state: 'Unloaded' },
}

export function plan(desired: Desired, observed: Observed): Plan {
  const verdict = judgeDecision(desired, observed)
  const wakeCause = findWakeCause(desired, observed, verdict)
  const stop = updateStop(desired, observed, wakeCause !== undefined)
  const facts = { ...desired, ...observed, stop, verdict }
  const common = {
    stop,
    nextWake: observed.nextWake,
    wakeCause,
    decision: verdict,
    incident: observed.incident?.reason,
    missingRevision: observed.incident?.missingRevision,
    engine: observed.engine && chooseEngine(observed.engine, stop?.drained),
  }
  for (const row of Object.values(ROWS)) {
    const found = row(facts)
    if (found !== false) return { ...common, ...found }
  }
  return { ...common, state: 'Serving' }
}

/** A decision counts only for an incident that the status had reported before, so it never waits for a later one. */
function judgeDecision({ decision }: Desired, { incident, reportedIncident }: Observed): Plan['decision'] {
  if (decision === undefined) return undefined
  if (incident === undefined || incident.reason !== reportedIncident) return 'reject'
  return decision === 'discard' ? 'apply' : undefined
}

function beginStop(next: Stop['next'], generation: number, now: number): Stop {
  return { since: timestamp(now), next, drained: false, generation }
}

function findWakeCause(
  { isPaused, generation, spec }: Desired,
  observed: Observed,
  verdict: Plan['decision'],
): string | undefined {
  const { stop, isWakeRequested, wakeCause = 'a request', nextWake, hasUpload, now } = observed
  if (stop?.next !== 'Asleep' || isPaused) return undefined
  if (isWakeRequested) return wakeCause
  if (nextWake !== undefined && Date.parse(nextWake.time) <= now) return 'spec.sleep.wakeSchedule'
  // An invalid edit has nothing to apply, so it wakes nothing.
  if (generation > stop.generation && spec === 'current') return 'a change of the spec'
  if (hasUpload) return 'a restore'
  return verdict === 'apply' ? `the annotation ${LOST_STATE_ANNOTATION}` : undefined
}

function updateStop(desired: Desired, observed: Observed, wakes: boolean): Stop | undefined {
  const { isPaused, generation, spec } = desired
  const { stop, isDrained, needsCopy, orphaned, now } = observed
  const isCreated = !needsCopy && orphaned === undefined && spec !== 'unbound'
  if (stop === undefined) return isPaused && isCreated ? beginStop('Paused', generation, now) : undefined
  const staysAsleep = stop.next === 'Asleep' && !wakes
  return { ...stop, next: isPaused ? 'Paused' : staysAsleep ? 'Asleep' : 'Serving', drained: stop.drained || isDrained }
}

/** An earlier process may have started the pods again and ended before it wrote the status, so each process looks once. */
function needsDrain({ stop, isDrained }: Facts): boolean {
  return stop !== undefined && (!stop.drained || (stop.next !== 'Serving' && !isDrained))
}

/** A cluster that is stopped for good, or only pauses, needs no worker of its own. */
function planMove({ missingWorker, quarantine, isPaused, hasUpload, isRestoreRequested }: Facts): Plan | false {
  const staysStopped = quarantine === 'stopped' || (isPaused && !hasUpload && isRestoreRequested !== true)
  if (missingWorker !== 'Pending' || staysStopped) return false
  const message = 'the virtual cluster is moving into a worker of its own'
  return { state: 'Starting', blocker: { reason: 'WaitingForWorker', message } }
}

function planAsleep({ stop, nextWake, now }: Facts): Plan | false {
  if (stop?.next !== 'Asleep') return false
  if (nextWake === undefined) return { state: 'Asleep' }
  return { state: 'Asleep', recheckMs: Math.min(Math.ceil(Date.parse(nextWake.time) - now), SCHEDULE_CHECK_MS) }
}

function planSample(facts: Facts): Plan | false {
  const untilSampleMs = facts.idleness?.untilSampleMs
  const awake = untilSampleMs !== undefined && planSleep(facts)
  if (awake === false || awake.state !== 'Serving') return false
  if (untilSampleMs! <= 0) return { ...awake, samplesTraffic: true }
  return { ...awake, recheckMs: Math.min(awake.recheckMs!, Math.ceil(untilSampleMs!)) }
}

function planSleep({ idleness, quarantine, generation, now }: Facts): Plan | false {
  // Without the syncer, the pods would not return after a wake.
  if (idleness === undefined || idleness.untilSleepMs === Infinity || quarantine === 'unsynced') return false
  if (idleness.untilSleepMs > 0) return { state: 'Serving', recheckMs: Math.ceil(idleness.untilSleepMs) }
  if (idleness.isPinned) return { state: 'Serving', recheckMs: POSTPONE_MS }
  return { state: 'Draining', stop: beginStop('Asleep', generation, now) }
}

const block = (blocker: Blocker | undefined): Plan | false => blocker !== undefined && { state: 'Blocked', blocker }

const findBlocker = (facts: Facts): Blocker | undefined =>
  findQuarantine(facts) ?? findIncident(facts) ?? findInvalidSpec(facts) ?? findWorkerProblem(facts)

function findWorkerProblem({ missingWorker, isRunning, hasUpload }: Facts): Blocker | undefined {
  if (missingWorker === 'NoWorkers') return { reason: 'Invalid', message: NO_WORKERS_MESSAGE }
  if (missingWorker !== 'NoMemory' || (isRunning === true && !hasUpload)) return undefined
  return {
    reason: 'InsufficientMemory',
    message: `${NO_MEMORY_MESSAGE}. The virtual cluster starts as soon as its worker fits`,
  }
}

function findQuarantine({ quarantine, hasUpload, isDelayed }: Facts): Blocker | undefined {
  if (quarantine === 'stopped' || (quarantine !== 'none' && hasUpload)) {
    const effect =
      quarantine === 'stopped' ? 'the virtual cluster does not start' : 'the uploaded backup is not restored'
    return { reason: 'Quarantined', message: `${effect} until the quarantine is lifted; see the condition Quarantined` }
  }
  const message =
    'the start is delayed for one lease duration, to find out whether this virtual cluster has ended a manager'
  return isDelayed ? { reason: 'Suspected', message } : undefined
}

function findIncident({ incident, decision, verdict }: Facts): Blocker | undefined {
  if (verdict === 'apply') return undefined
  if (decision === undefined || verdict === 'reject') return incident
  const message = `the annotation ${LOST_STATE_ANNOTATION} is ${JSON.stringify(decision)}, it must be one of discard`
  return { reason: 'Invalid', message }
}

/** A paused cluster reports missing data like any other, but only a start can discard it. */
function findIncidentWhilePaused(facts: Facts): Blocker | undefined {
  const { incident, verdict, hasUpload } = facts
  if (hasUpload) return findQuarantine({ ...facts, isDelayed: false }) ?? findWorkerProblem(facts)
  if (incident === undefined || verdict !== 'apply') return findIncident(facts)
  const message = `the virtual cluster is paused; resume it to apply ${LOST_STATE_ANNOTATION}=discard, or remove the annotation`
  return { reason: incident.reason, message }
}

function findInvalidSpec({ spec, problem = '' }: Facts): Blocker | undefined {
  return spec === 'none' || spec === 'unbound' ? { reason: 'Invalid', message: problem } : undefined
}
