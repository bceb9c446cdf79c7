/**
 * Chooses the engine and the API server of a control plane. Pure. The caller carries out the choice, adds a failure to the
 * list, and chooses again, so a fallback is only another choice.
 */
import { equalJson } from '../../machinery/equality.ts'
import type { EngineName } from '../api/auto-engine.ts'
import { describeServer, RETRY_VERSION_ANNOTATION, type UpstreamServer } from '../api/kubernetes.ts'
import type { ConditionUpdate, Reason } from '../api/reasons.ts'
import { AUTO_ENGINE } from './auto-engine.ts'
import { findEarliestRecheckMs, type Recheck } from './recheck.ts'
import type { Blocker } from './states.ts'

/** Undefined for the own API server. */
type Server = UpstreamServer | undefined

export interface Target {
  readonly engine: EngineName
  readonly server: Server
  /** Known once the engine has placed the target, and only in an installation with pods. */
  readonly pod?: string | undefined
}

export interface WantedTarget {
  readonly server: Server
  /** The API server to fall back to, if it differs. A substitute is the own API server in place of a minimum version. */
  readonly previous: { readonly server: Server; readonly isSubstitute?: boolean } | undefined
  /** From `spec.engine` or, for `auto`, from the plan. kube-apiserver and a quarantine take precedence. */
  readonly engine: EngineName
  readonly isAuto: boolean
  readonly isQuarantined: boolean
  /** Whether any API server has served the cluster. */
  readonly hasServed: boolean
  /** The value of RETRY_VERSION_ANNOTATION. */
  readonly retry: string | undefined
  readonly owner: { readonly namespace: string; readonly name: string }
}

const PROGRAM_FAILURES = ['Downloading', 'VersionUnavailable'] as const
const POD_FAILURES = ['PodStarting', 'PodBlocked', 'PodFlagsRejected'] as const
/** The control plane that ran before has been stopped for these. */
type StartFailureKind = 'NoMemory' | 'FlagsRejected' | 'NotReady'

export interface Failure extends Recheck {
  readonly target: Target
  readonly kind: (typeof PROGRAM_FAILURES)[number] | (typeof POD_FAILURES)[number] | 'NoMemoryToMove' | StartFailureKind
  readonly message: string
  /** The message without a consequence that a fallback avoids. @default the message */
  readonly problem?: string | undefined
  /** On the steady clock. */
  readonly at: number
  /**
   * What serves in place of the target. Each attempt interrupts that control plane, so such a failure outlasts its
   * reconciliation: see {@link dropOutdatedFailures}.
   */
  readonly fallback?: 'previous-server' | 'packed-engine'
  /** With `previous-server`: the value of RETRY_VERSION_ANNOTATION during the attempt. */
  readonly retry?: string | undefined
}

/** Places the target, and runs it unless it runs already. */
export interface Start {
  readonly action: 'start'
  readonly target: Target
  /** Whether `spec.engine: auto` decides for this API server. */
  readonly isAuto: boolean
  /** Whether the target must fit into memory before the packed control plane stops. */
  readonly checksMemory: boolean
}

/** Leaves the pod of `awaited` in place, and applies the settings to what runs. */
export interface Keep {
  readonly action: 'keep'
  readonly target: Target
  readonly awaited: Target
}

interface Report extends Recheck {
  /** They hold if the action succeeds. */
  readonly conditions?: readonly ConditionUpdate[]
  /** The failures that get a fallback by this choice. The caller remembers them if the action succeeds. */
  readonly answered?: readonly Failure[]
}

/** After `stop`, the caller chooses again. `fail` ends the reconciliation with the error of the last attempt. */
export type Choice = Report &
  (
    | Start
    | Keep
    | { readonly action: 'stop' }
    | { readonly action: 'fail' }
    | { readonly action: 'wait'; readonly blocker: Blocker }
  )

interface Facts {
  readonly wanted: WantedTarget
  readonly running: Target | undefined
  readonly failures: readonly Failure[]
}

const MAX_CAUSE_LENGTH = 1000
const RETRY_START_MS = 60_000
/** How often a move for `spec.engine: dedicated` checks whether memory has become free. */
const RECHECK_MEMORY_MS = 30_000

export const shortenCause = (cause: string): string => cause.slice(0, MAX_CAUSE_LENGTH).replace(/[.\s]+$/, '')

const isPodFailure = ({ kind }: Failure): boolean => POD_FAILURES.some((one) => one === kind)
const findProgramReason = ({ kind }: Failure) => PROGRAM_FAILURES.find((one) => one === kind)

export const findRollback = (failures: readonly Failure[]): Failure | undefined =>
  failures.find(({ fallback }) => fallback === 'previous-server')

/** Whether the user has requested another attempt at the move that was rolled back. */
export function isRetryRequested({ retry }: WantedTarget, failures: readonly Failure[]): boolean {
  const rollback = findRollback(failures)
  return rollback !== undefined && retry !== undefined && retry !== rollback.retry
}

/** Whether `spec.engine: auto` must not try a dedicated control plane yet. @param now on the steady clock */
export const isRecent = ({ at }: Failure, now: number): boolean => now < at + AUTO_ENGINE.retryMs

/** Returns the failures of earlier reconciliations that still count. @param now on the steady clock */
export function dropOutdatedFailures(wanted: WantedTarget, failures: readonly Failure[], now: number): Failure[] {
  return failures.filter((failure) =>
    failure.fallback === 'packed-engine'
      ? isRecent(failure, now)
      : wanted.previous !== undefined &&
        equalJson(failure.target.server, wanted.server) &&
        !isRetryRequested(wanted, failures),
  )
}

/** @param failures the result of {@link dropOutdatedFailures}, and then those of this reconciliation in their order */
export function chooseTarget(wanted: WantedTarget, running: Target | undefined, failures: readonly Failure[]): Choice {
  const facts = { wanted, running, failures }
  const rollback = findRollback(failures)
  if (rollback !== undefined) return choosePrevious(facts, 'RolledBack', describeRollback(wanted, rollback))
  const result = chooseForServer(facts, wanted.server)
  if (!('action' in result)) return answerFailure(facts, result)
  if (result.action === 'keep' && !equalJson(result.target.server, wanted.server)) {
    const { message } = findFailure(facts, result.awaited)!
    return addCondition(result, 'WaitingForPod', `${describeServer(result.target.server)} stays in use: ${message}`)
  }
  return wanted.server === undefined
    ? result
    : addCondition(result, 'Applied', `${describeServer(wanted.server)} serves`)
}

/** No engine can run the wanted API server now. */
function answerFailure(facts: Facts, failure: Failure): Choice {
  const { previous, hasServed, retry } = facts.wanted
  const { kind, message } = failure
  const reason = findProgramReason(failure)
  if (reason !== undefined) {
    // A cluster that starts with the own API server could only leave it by a downgrade.
    if (previous === undefined || (previous.isSubstitute === true && reason === 'Downloading'))
      return addCondition(waitOrFail(failure), reason, message)
    const choice = choosePrevious(facts, reason, message)
    return { ...choice, recheckMs: findEarliestRecheckMs(choice, failure) }
  }
  if (previous !== undefined && kind !== 'PodStarting') {
    const rollback = { ...failure, fallback: 'previous-server', retry } as const
    const choice = choosePrevious(facts, 'RolledBack', describeRollback(facts.wanted, rollback))
    return { ...choice, answered: [...(choice.answered ?? []), rollback] }
  }
  // Settings that have served before are not the cause of a failure.
  if (hasServed) return waitOrFail(failure)
  if (kind === 'PodFlagsRejected') return addCondition(waitOrFail(failure), 'StartFailed', message)
  if (kind !== 'FlagsRejected') return waitOrFail(failure)
  const blocker = { reason: 'StartFailed', message: `${shortenCause(message)}. Correct spec.kubernetes` } as const
  return addCondition({ action: 'wait', blocker, recheckMs: RETRY_START_MS }, blocker.reason, blocker.message)
}

/** If the previous API server fails too, the cause may lie elsewhere, so `fail` leaves nothing to remember. */
function choosePrevious(facts: Facts, reason: Reason<'VersionApplied'>, cause: string): Choice {
  const { server } = facts.wanted.previous!
  const result = chooseForServer(facts, server)
  return addCondition(
    'action' in result ? result : waitOrFail(result),
    reason,
    `${describeServer(server)} stays in use: ${cause}`,
  )
}

/** Chooses the engine for one API server. Returns the failure after which no engine is left. */
function chooseForServer(facts: Facts, server: Server): Choice | Failure {
  const { wanted, running } = facts
  const mustBeDedicated = server !== undefined || wanted.isQuarantined
  const isAuto = wanted.isAuto && !mustBeDedicated
  const target = { engine: mustBeDedicated ? 'dedicated' : wanted.engine, server }
  const failure = findFailure(facts, target)
  if (failure === undefined) {
    const checksMemory = !mustBeDedicated && target.engine === 'dedicated' && running?.engine === 'packed'
    return { action: 'start', target, isAuto, checksMemory }
  }
  if (isPodFailure(failure) && running !== undefined) {
    // A quarantined cluster must leave the manager's process at once.
    const mustStop = wanted.isQuarantined && running.engine === 'packed'
    return mustStop ? { action: 'stop' } : { action: 'keep', target: running, awaited: target }
  }
  const mayFallBack = isAuto ? failure.kind !== 'PodStarting' : failure.kind === 'NoMemoryToMove'
  if (target.engine === 'packed' || !mayFallBack) return failure
  const packed = { action: 'start', target: { engine: 'packed', server }, isAuto, checksMemory: false } as const
  const packedFailure = findFailure(facts, packed.target)
  if (packedFailure !== undefined) return packedFailure
  if (isAuto) return { ...packed, answered: [{ ...failure, fallback: 'packed-engine' }] }
  const message = `the control plane stays packed until a dedicated one fits into memory: ${failure.message}`
  return {
    ...packed,
    conditions: [['EngineChosen', 'False', 'InsufficientMemory', message]],
    recheckMs: RECHECK_MEMORY_MS,
  }
}

/** Returns the last failure of a target in this reconciliation. */
function findFailure({ failures }: Facts, { engine, server }: Target): Failure | undefined {
  return failures.findLast(
    ({ target, fallback }) => fallback === undefined && target.engine === engine && equalJson(target.server, server),
  )
}

/** The engine requests a reconciliation when a pod changes. */
function waitOrFail(failure: Failure): Choice {
  const { message, recheckMs } = failure
  const reason = isPodFailure(failure) ? 'WaitingForPod' : findProgramReason(failure)
  return reason === undefined ? { action: 'fail' } : { action: 'wait', blocker: { reason, message }, recheckMs }
}

function addCondition(choice: Choice, reason: Reason<'VersionApplied'>, message: string): Choice {
  if (choice.action === 'stop' || choice.action === 'fail') return choice
  const condition = ['VersionApplied', reason === 'Applied' ? 'True' : 'False', reason, message] as const
  return { ...choice, conditions: [...(choice.conditions ?? []), condition] }
}

function describeRollback({ server, owner }: WantedTarget, { message, retry = '' }: Failure): string {
  const next = /^\d{1,9}$/.test(retry) ? Number(retry) + 1 : 1
  const command = `kubectl annotate --overwrite -n ${owner.namespace} virtualcluster ${owner.name} ${RETRY_VERSION_ANNOTATION}=${next}`
  return `${describeServer(server)} has not become ready: ${shortenCause(message)}. Change spec.kubernetes, or try again with "${command}"`
}
