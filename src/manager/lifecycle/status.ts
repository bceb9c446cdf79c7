/** Computes the status of a VirtualCluster from the state that a reconciliation has reached. Pure. */
import { withConditions } from '../api/conditions.ts'
import type { LifecycleStatus } from '../api/lifecycle.ts'
import type { ConditionUpdate } from '../api/reasons.ts'
import type { Condition, Phase, VirtualClusterStatus } from '../api/virtual-cluster.ts'
import type { Desired, Plan } from './plan.ts'
import type { Recheck } from './recheck.ts'
import { STATES, type Blocker, type State } from './states.ts'

/** An undefined value removes the field. */
export type StatusFields = {
  readonly [Field in Exclude<keyof VirtualClusterStatus, 'phase' | 'conditions'>]?:
    | VirtualClusterStatus[Field]
    | undefined
}

/** What one action adds to an outcome. */
export interface ActionResult extends Recheck {
  readonly conditions: readonly ConditionUpdate[]
}

/** What carrying out a plan has achieved. */
export interface Outcome extends Recheck {
  readonly state: State
  readonly blocker?: Blocker | undefined
  /** Names the host pods that are still terminating. */
  readonly terminating?: string | undefined
  readonly fields?: StatusFields
  readonly conditions?: readonly ConditionUpdate[]
}

export interface StatusFacts extends Pick<Desired, 'generation' | 'spec' | 'problem'> {
  readonly now: number
  /** See `status.replica`. */
  readonly replica: string | undefined
  /** Conditions that are true in every state. */
  readonly conditions: readonly ConditionUpdate[]
}

type Lifetime = (outcome: Outcome, facts?: StatusFacts) => boolean

const isServing: Lifetime = ({ state, blocker }) => state === 'Serving' && blocker === undefined
const never: Lifetime = () => false
const always: Lifetime = () => true
const untilServing: Lifetime = (outcome) => !isServing(outcome)
const untilApplied: Lifetime = (outcome, facts) => !isServing(outcome) || facts?.spec === 'previous'
const whileRunning: Lifetime = (outcome) => untilServing(outcome) && STATES[outcome.state].syncer === 'on'
const whileReachable: Lifetime = (outcome) => untilServing(outcome) && STATES[outcome.state].port !== 'refuse'

/** Whether a condition stays although the outcome does not report it. */
const LIFETIMES: Readonly<Record<Condition['type'], Lifetime>> = {
  Ready: never,
  SpecValid: never,
  Quarantined: never,
  WorkerApplied: never,
  Synced: whileRunning,
  ControlPlanePod: whileRunning,
  ServicesShared: whileRunning,
  PodRangesKnown: whileRunning,
  VersionApplied: whileRunning,
  EngineChosen: whileRunning,
  Exposed: whileReachable,
  Limited: untilServing,
  Renewed: untilServing,
  StorePressure: untilServing,
  ClaimsLost: untilServing,
  RulesApplied: untilServing,
  // An outcome that sets `status.class` reports the condition too, unless the cluster has left its class.
  ClassApplied: (outcome, facts) => untilApplied(outcome, facts) && !('class' in (outcome.fields ?? {})),
  DnsApplied: untilServing,
  Initialized: untilApplied,
  KubeconfigsWritten: untilServing,
  // The backup scheduler writes it, until the deletion.
  BackedUp: ({ state }) => state !== 'Deleting',
}

const NOT_READY: Partial<Record<State, readonly [Blocker['reason'], string]>> = {
  Restoring: ['Restoring', 'restoring the virtual cluster from a backup'],
  Draining: ['Pausing', 'the pods are being stopped'],
  Asleep: ['Sleeping', 'the virtual cluster is asleep; the next API request wakes it'],
  Paused: ['Paused', 'the virtual cluster is paused: its pods and its API server are stopped'],
  Deleting: ['Terminating', "the virtual cluster's objects are being removed from the host cluster"],
}

export function computeStatus(
  previous: VirtualClusterStatus | undefined,
  plan: Plan,
  facts: StatusFacts,
  outcome: Outcome,
): VirtualClusterStatus {
  const lifecycle = computeLifecycle(plan, outcome)
  const cause = findCause(facts, outcome)
  const before = previous?.conditions ?? []
  const derived = [
    cause && (['Ready', 'False', cause.reason, cause.message] as const),
    describeStoppedSync(before, lifecycle, outcome),
    describeSpec(facts),
  ].filter((update) => update !== undefined)
  const updates = new Map([...(outcome.conditions ?? []), ...derived, ...facts.conditions].map((one) => [one[0], one]))
  // A type that this release does not know belongs to a newer replica.
  const kept = before.filter(({ type }) => updates.has(type) || (LIFETIMES[type] ?? always)(outcome, facts))
  const status = {
    ...previous,
    ...(plan.missingRevision !== undefined && { state: { revision: plan.missingRevision } }),
    ...outcome.fields,
    // A time of the schedule that passes while the cluster is stopped has no effect.
    ...(lifecycle?.stop && { nextSleep: undefined }),
    nextWake: lifecycle?.stop?.next === 'Asleep' ? plan.nextWake : undefined,
    phase: computePhase(outcome, cause),
    classPending: undefined,
    lifecycle,
    replica: facts.replica,
    observedGeneration: facts.generation,
    conditions: withConditions<Condition>(kept, [...updates.values()], facts),
  }
  const defined = Object.entries(status).filter(([, value]) => value !== undefined)
  return { ...Object.fromEntries(defined), phase: status.phase }
}

function computeLifecycle({ stop, incident }: Plan, outcome: Outcome): LifecycleStatus | undefined {
  if (isServing(outcome) || (stop ?? incident) === undefined) return undefined
  const isWaiting = outcome.state === 'Draining' && outcome.terminating !== undefined
  const isStopped = outcome.state === 'Paused' || outcome.state === 'Asleep'
  return {
    ...(stop && { stop: { ...stop, drained: stop.drained && !isWaiting } }),
    ...(incident && { incident }),
    ...(isStopped && outcome.terminating !== undefined && { hasTerminatingPods: true }),
  }
}

/** Returns why the cluster is not ready, unless that is for a running control plane to say. */
function findCause({ problem }: StatusFacts, { state, blocker, terminating }: Outcome): Blocker | undefined {
  if (blocker !== undefined) return blocker
  const [reason, usual] = NOT_READY[state] ?? []
  if (reason === undefined) return problem === undefined ? undefined : { reason: 'Invalid', message: problem }
  if (terminating === undefined) return { reason, message: usual! }
  return { reason, message: state === 'Draining' ? terminating : `${usual!}, but ${terminating}` }
}

function computePhase({ state }: Outcome, cause: Blocker | undefined): Phase {
  if (state === 'Deleting') return 'Terminating'
  if (cause?.reason === 'Invalid' || cause?.reason === 'Error') return 'Failed'
  if (state === 'Copying' && cause?.reason !== 'Snapshotting') return 'Waiting'
  return STATES[state].phases[0] ?? 'Pending'
}

/** Replicas of earlier releases read a stop from the reasons Paused and Sleeping: see `readStop`. */
function describeStoppedSync(
  before: readonly Condition[],
  { stop }: LifecycleStatus = {},
  { state }: Outcome,
): ConditionUpdate | undefined {
  const reason = before.find(({ type }) => type === 'Synced')?.reason
  if (stop?.next === 'Asleep' || (stop?.next === 'Serving' && reason === 'Sleeping'))
    return ['Synced', 'False', 'Sleeping', 'syncing is stopped because of spec.sleep']
  if (stop?.next === 'Paused') return ['Synced', 'False', 'Paused', 'syncing is stopped because spec.paused is set']
  if (stop !== undefined) return ['Synced', 'False', 'Paused', 'syncing is stopped until the resume is complete']
  if (reason === undefined || STATES[state].syncer === 'on') return undefined
  return ['Synced', 'False', 'NotRunning', 'nothing is synced; see the condition Ready']
}

function describeSpec({ spec, problem }: StatusFacts): ConditionUpdate | undefined {
  if (problem === undefined) return undefined
  if (spec !== 'previous') return ['SpecValid', 'False', 'Invalid', problem]
  return ['SpecValid', 'False', 'PreviousInForce', `${problem}. The last valid spec stays in force`]
}
