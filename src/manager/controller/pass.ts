/** One reconciliation: observes, plans, converges and writes the status, until the plan names the state that was reached. */
import { isTerminating, isUnavailable } from '../../client/errors.ts'
import { formatDocsLink } from '../../build/links.ts'
import { messageOf } from '../../controllers/errors.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { isStoreFull } from '../../store/error.ts'
import { ACCEPT_VERSION_ANNOTATION, isVersionAccepted } from '../api/kubernetes.ts'
import { readIncident, readStop } from '../api/lifecycle.ts'
import { getQuarantineLevel } from '../api/quarantine.ts'
import { REJECTED_STATUS_ACTION } from '../api/reasons.ts'
import { WAKE_ANNOTATION } from '../api/sleep.ts'
import { LOST_STATE_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import { hasEngineChanged, listEvents } from '../lifecycle/events.ts'
import { plan, type Desired, type Plan } from '../lifecycle/plan.ts'
import type { Recheck } from '../lifecycle/recheck.ts'
import { computeStatus, type Outcome } from '../lifecycle/status.ts'
import { describeQuarantine } from '../quarantine/condition.ts'
import { addUnusedRevision } from '../runtime/actions/sleep.ts'
import { sampleTraffic } from '../runtime/actions/traffic.ts'
import { attributeSteps, settle, type ReconcileContext, type Reconciliation, type Subject } from '../runtime/context.ts'
import { converge } from '../runtime/converge.ts'
import type { StatusUpdate } from '../runtime/status-writer.ts'
import type { ValidSpec } from '../state/valid-specs.ts'
import { markServed, markUnserved } from './classes/held-fields.ts'
import type { SettingsChoice } from './desired.ts'
import { observe, observeIdleness } from './observe.ts'
import { findMissingWorker, SHARED_WORKER_CONDITION } from './own-worker.ts'

/** For a cluster that no plan starts, whatever its spec says. */
export const UNREAD: SettingsChoice = { spec: 'unread', problem: undefined }
/** Covers a copy, a drain, a start and another drain. A cluster that needs more goes to the back of the queue. */
const MAX_ROUNDS = 6
const MAX_WRITE_ATTEMPTS = 5

export function describeDesired({ metadata, spec }: VirtualCluster, choice: SettingsChoice): Desired {
  return {
    isDeleted: false,
    isPaused: spec.paused === true,
    generation: metadata.generation ?? 1,
    decision: metadata.annotations?.[LOST_STATE_ANNOTATION],
    spec: choice.spec,
    problem: choice.problem,
  }
}

/** An admission policy, a webhook or the size of the object can keep every status from being stored. */
function isLastingRejection(error: unknown): error is StatusError {
  if (!(error instanceof StatusError) || isUnavailable(error)) return false
  return !isReason(error, 'Conflict') && !isReason(error, 'NotFound')
}

export class Pass {
  subject: Subject
  choice = UNREAD
  /** Whether the pass has ended because the cluster moves into a worker of its own. */
  isAwaitingWorker = false
  readonly #context: ReconcileContext
  readonly #signal: AbortSignal
  /** The plan that is being carried out, and whose outcome the status does not show yet. */
  #unreported: Plan | undefined

  constructor(context: ReconcileContext, subject: Subject, signal: AbortSignal) {
    this.#context = context
    this.subject = subject
    this.#signal = signal
  }

  /** @param isDelayed see `Observed` */
  async run(isDelayed: boolean): Promise<void> {
    const context = this.#context
    const { runtime } = this.subject
    const step = attributeSteps(context, runtime)
    let isApplied = false
    for (let round = 0; round < MAX_ROUNDS && this.#catchUp(); round++) {
      const { subject, choice } = this
      const observed = await step(observe(context, subject, choice.settings?.spec))
      const idleness = isApplied ? await observeIdleness(context, subject, choice.settings?.spec.sleep) : undefined
      const next = plan(describeDesired(subject.object, choice), { ...observed, isDelayed, idleness })
      this.#schedule(next)
      if (isApplied && next.state === 'Serving')
        return this.#schedule(await step(sampleTraffic(context, subject, next)))
      if (next.decision === 'reject') await this.#rejectDecision()
      if (next.state === 'Starting') return step(this.#awaitWorker(next))
      const outcome = await step(this.carryOut(next))
      isApplied = outcome?.state === 'Serving' && outcome.blocker === undefined
      if (next.state === 'Unloaded' || (outcome !== undefined && !isApplied)) return
    }
    runtime.enqueue()
  }

  async carryOut(next: Plan): Promise<Outcome | undefined> {
    const context = this.#context
    const { object, runtime } = this.subject
    const { settings, valid } = this.choice
    if (next.state === 'Draining' && runtime.isStatusUncertain)
      throw new Error('the pods are not stopped yet, because the VirtualCluster cannot be read from the host')
    const intent = this.#findIntent(next)
    if (intent !== undefined) await this.#write(next, await addUnusedRevision(context, this.subject, next, intent))
    this.#unreported = next
    // The commit overlaps with the start. A cluster without data would leave its entry behind.
    const hasData = runtime.hasCurrentData || next.state === 'Serving' || next.state === 'Restoring'
    const saved = valid && hasData ? this.#saveSpec(valid) : Promise.resolve()
    const spec = next.state === 'Copying' ? object.spec : (settings?.spec ?? object.spec)
    const reportProgress = (progress: Outcome): Promise<void> => this.#write(next, progress)
    const recordFields: Reconciliation['recordFields'] = (fields) => this.record(object, { fields })
    const current = {
      ...this.subject,
      object: { ...object, spec },
      plan: next,
      signal: this.#signal,
      reportProgress,
      recordFields,
    }
    const [convergence] = await settle(converge(context, current, settings), saved)
    this.#schedule(convergence)
    const { outcome } = convergence
    if (outcome !== undefined) await this.#report(next, await addUnusedRevision(context, this.subject, next, outcome))
    return outcome
  }

  /** Writes a part of the status, on which the next step depends. The phase and the other conditions follow with an outcome. */
  record(object: VirtualCluster, update: StatusUpdate): Promise<void> {
    return this.#context.statusWriter.updateStatus('pass', object, update)
  }

  /** The stop and the incident stay as they are recorded, so an error wakes no cluster. */
  async reportFailure(error: unknown): Promise<void> {
    const { object, runtime } = this.subject
    const { statusWriter } = this.#context
    // This lasts until an administrator acts, so no request waits for a retry.
    if (isStoreFull(error)) runtime.failWake('the store is full; the host administrator must free space')
    await statusWriter.refresh(object)
    runtime.isStatusUncertain = false
    const { status } = statusWriter.getLatest(object)
    const { state } = runtime
    const stop = readStop(status)
    const { nextWake = status?.nextWake, wakeCause } = this.#unreported ?? {}
    const recorded = {
      state,
      stop: stop && (this.#unreported?.stop ?? stop),
      nextWake,
      wakeCause,
      incident: readIncident(status),
    }
    const message = isTerminating(error)
      ? `the namespace ${object.metadata.namespace!} is being deleted, and the data of the virtual cluster is kept. To undo the deletion, see ${formatDocsLink('operations/backup-and-restore.md#undo-the-deletion-of-a-virtualcluster-the-crd-or-the-namespace')}`
      : messageOf(error)
    await this.#write(recorded, { state, blocker: { reason: 'Error', message } })
  }

  /** The supervisor reads from the status what the class or the last valid spec asks for. A running cluster serves until the move. */
  async #awaitWorker(next: Plan): Promise<void> {
    const { object, runtime } = this.subject
    const { spec, classReport, fields: { unappliedFields } = {} } = this.choice
    this.isAwaitingWorker = true
    const applied = classReport && markUnserved(classReport.applied, object.status?.class)
    const fields = { unappliedFields, ...(spec === 'current' && { class: applied }) }
    if (runtime.running !== undefined) return this.record(object, { fields })
    runtime.enter('Starting')
    const conditions = classReport ? [classReport.condition] : []
    await this.#write(next, { state: 'Starting', blocker: next.blocker, fields, conditions })
  }

  /** The queue keeps the earliest of several delays. */
  #schedule({ recheckMs }: Recheck): void {
    if (recheckMs !== undefined) this.subject.runtime.enqueue(recheckMs)
  }

  async #saveSpec(valid: ValidSpec): Promise<void> {
    const { runtime } = this.subject
    const isInDoubt = runtime.unsavedSpec !== undefined
    runtime.unsavedSpec = valid
    await this.#context.specs.write(runtime.id, valid, isInDoubt)
    runtime.unsavedSpec = undefined
  }

  /** Takes in this pass's own writes. Returns false if somebody else has changed what the settings were chosen for. */
  #catchUp(): boolean {
    const { statusWriter, states } = this.#context
    const { object, runtime } = this.subject
    const latest = statusWriter.getLatest(object)
    const state = states.identify(latest)
    const isSameLevel = getQuarantineLevel(latest.status?.quarantine) === getQuarantineLevel(object.status?.quarantine)
    // A later generation gets a pass of its own, so that frequent edits cannot keep this one from finishing.
    const metadata = { ...latest.metadata, generation: object.metadata.generation ?? 1 }
    this.subject = { ...this.subject, state, object: { ...latest, metadata, spec: object.spec } }
    return state.id === runtime.id && isSameLevel
  }

  /** Returns what the status must show before the plan has any effect, because the next manager will depend on it. */
  #findIntent({ state, stop, missingRevision = 0 }: Plan): Outcome | undefined {
    const { object, runtime } = this.subject
    const recorded = readStop(object.status)
    if (state === 'Deleting') return { state }
    if (state === 'Draining') {
      const isRecorded = recorded !== undefined && missingRevision <= (object.status?.state?.revision ?? 0)
      return !isRecorded || runtime.running?.syncing ? { state } : undefined
    }
    // The message of a failure is more useful, so it stays while the restore is retried.
    const isRetry = runtime.isDataReplaced && object.status?.phase !== 'Running'
    if (state === 'Restoring') return isRetry ? undefined : { state, fields: { init: undefined } }
    return state === 'Serving' && stop !== undefined && recorded?.drained === false ? { state: 'Draining' } : undefined
  }

  /** The annotation goes before a new incident is reported, after which it would count. */
  async #rejectDecision(): Promise<void> {
    const { object } = this.subject
    await this.#context.statusWriter.removeAnnotations(object, [LOST_STATE_ANNOTATION])
    const message = `the annotation ${LOST_STATE_ANNOTATION} was removed without effect; it applies only to the lost or outdated state that the condition Ready reports when it is set`
    if (!this.subject.runtime.isDataReplaced) this.#context.event(object, 'Warning', 'DecisionIgnored', message)
  }

  async #report(carriedOut: Plan, outcome: Outcome): Promise<void> {
    const { object, runtime } = this.subject
    const { spec, classReport } = this.choice
    const isServing = outcome.state === 'Serving' && outcome.blocker === undefined
    const applied =
      classReport &&
      (isServing ? markServed(classReport.applied) : markUnserved(classReport.applied, object.status?.class))
    const fields = { ...outcome.fields, class: applied }
    const conditions = [...(outcome.conditions ?? []), ...(classReport ? [classReport.condition] : [])]
    // Scheduled backups and the protection from deletion follow `status.class` in a stopped cluster too.
    const isStopped = outcome.state === 'Paused' || outcome.state === 'Asleep'
    const appliesClass = (isServing || isStopped) && spec === 'current'
    await this.#write(carriedOut, appliesClass ? { ...outcome, fields, conditions } : outcome)
    this.#unreported = undefined
    if (!isServing) return
    runtime.isWakeRequested = runtime.isDataReplaced = false
    // Not before the status has the new version, or the spec would be a downgrade again.
    const hasMoved = isVersionAccepted(object, outcome.fields?.version)
    const awaitsBackup = carriedOut.state !== 'Restoring' && this.#context.transfers.isRestoreRequested(object)
    const fulfilled = [WAKE_ANNOTATION, ...(hasMoved && !awaitsBackup ? [ACCEPT_VERSION_ANNOTATION] : [])]
    await this.#context.statusWriter.removeAnnotations(object, fulfilled)
  }

  /** Expiry, backups and transfers write the object too, which does not outdate the outcome. */
  async #write(carriedOut: Plan, outcome: Outcome): Promise<void> {
    for (let attempt = 1; ; attempt++)
      try {
        return await this.#writeOnce(carriedOut, outcome)
      } catch (error) {
        if (isLastingRejection(error)) {
          const message = `the status is outdated, because the host rejects it: ${error.message}`
          this.#context.event(this.subject.object, 'Warning', 'Failed', message, REJECTED_STATUS_ACTION)
        }
        if (!isReason(error, 'Conflict') || attempt === MAX_WRITE_ATTEMPTS) throw error
      }
  }

  async #writeOnce(carriedOut: Plan, outcome: Outcome): Promise<void> {
    const context = this.#context
    const { statusWriter, coordinator, transfers } = context
    const { object, runtime } = this.subject
    // The patch is a difference, so its base must be right.
    if (runtime.isStatusUncertain) await statusWriter.refresh(object)
    const latest = statusWriter.getLatest(object)
    const now = context.now()
    const spec = this.choice.settings?.spec
    const sharesWorker = runtime.running && spec && findMissingWorker(coordinator, runtime.key, spec) === 'NoMemory'
    const conditions = [describeQuarantine(latest), sharesWorker ? SHARED_WORKER_CONDITION : undefined].filter(
      (one) => one !== undefined,
    )
    const facts = { ...describeDesired(object, this.choice), now, replica: coordinator.name, conditions }
    const { unappliedFields, invalidFields, awaitedVersion } = this.choice.fields ?? {}
    const fields = { unappliedFields, invalidFields, awaitedVersion, ...outcome.fields }
    const status = computeStatus(latest.status, carriedOut, facts, { ...outcome, fields })
    runtime.isStatusUncertain = true
    const removed = Object.fromEntries(Object.keys(latest.status ?? {}).map((field) => [field, undefined]))
    // The guard keeps a patch that reaches the host after a takeover from erasing a later stop.
    await this.record(object, { fields: { ...removed, ...status }, isGuarded: true })
    runtime.isStatusUncertain = false
    if (hasEngineChanged(latest.status, status)) context.countEngineMove(status.engine!.name)
    const afterIdle = this.choice.settings?.spec.sleep?.afterIdle
    const isUploading = transfers.isRestoreRequested(object)
    for (const event of listEvents(latest.status, status, {
      now,
      afterIdle,
      wakeCause: carriedOut.wakeCause,
      isUploading,
    }))
      context.event(object, ...event)
  }
}
