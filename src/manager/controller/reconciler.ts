/** The VirtualCluster reconciler. It decides which of the steps in steps/ run, and in which order. */
import { withServer } from '../../cluster/pki/kubeconfig.ts'
import { isReason } from '../../machinery/status.ts'
import { InvalidSpecError } from '../api/errors.ts'
import { getUid, toStateId, type ObjectUid } from '../api/ids.ts'
import { FINALIZER, MANAGER_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import type { ControlPlane } from '../engines/engine.ts'
import { ExposureMonitor, type ExposureMonitorOptions } from '../networking/exposure-monitor.ts'
import type { IdentifiedState } from '../state/identify.ts'
import {
  describeAdoption,
  explainOrphaned,
  getRecoveryDecision,
  isLost,
  RecoveryRequiredError,
} from '../state/recovery.ts'
import { keyOf, type Tombstone } from '../state/registry.ts'
import type { ReconcileContext, Reconciliation } from './context.ts'
import { reviewDeletion } from './deletion/review.ts'
import { Initializer, type InitializerOptions } from './initializer.ts'
import { OwnershipLostError } from './status-writer.ts'
import { assignDefaultClass, chooseClass, requireClassIfNew, runWithClass, stopIfClassOutdated } from './steps/class.ts'
import { ensureControlPlane, prewarmControlPlane } from './steps/control-plane.ts'
import { findRestoreTarget, requireRoomForCopy } from './steps/copy.ts'
import { exposeApiServer, publishEndpoint } from './steps/expose.ts'
import { deleteState, finalize } from './steps/finalize.ts'
import { cloneVolumes, ensureFork } from './steps/fork.ts'
import { ensureInit } from './steps/init.ts'
import { exportKubeconfigs } from './steps/kubeconfig-secrets.ts'
import { completePause, pause } from './steps/pause.ts'
import { PodPendingError, reportPodPending } from './steps/place.ts'
import { applyQuarantine } from './steps/quarantine.ts'
import { recoverState, reportRestore } from './steps/recover.ts'
import { keepAsleep, sleepIfDue } from './steps/sleep.ts'
import { reportFailure, reportRunning, reportWaiting } from './steps/status.ts'
import { checkServiceRange } from './steps/service-range.ts'
import { ensureSync } from './steps/sync.ts'
import { unloadIfIdle } from './steps/unload.ts'
import { resolveSettings, validateSpec } from './steps/validate.ts'
import { ClusterTracker } from './tracker.ts'

export type ReconcilerOptions = Omit<ReconcileContext, 'tracker' | 'exposures' | 'initializer'> &
  InitializerOptions &
  Pick<ExposureMonitorOptions, 'clock' | 'egress' | 'signal'>

/** `requeue-after-lease`: the VirtualCluster is not this manager's, and ownership may change once a Lease has expired. */
export type ReconcileResult = 'done' | 'requeue-after-lease'

export class Reconciler {
  readonly tracker: ClusterTracker
  readonly #context: ReconcileContext

  constructor(options: ReconcilerOptions) {
    const exposures = new ExposureMonitor(options)
    const initializer = new Initializer(options)
    this.tracker = new ClusterTracker({ ...options, initializer, exposures })
    this.#context = {
      ...options,
      exposures,
      initializer,
      tracker: this.tracker,
    }
  }

  /** Rejects if the reconciliation should be retried with backoff. @param signal ends the wait for a deletion */
  async reconcile(object: VirtualCluster, signal: AbortSignal): Promise<ReconcileResult> {
    const { namespace, name, deletionTimestamp, finalizers } = object.metadata
    if (deletionTimestamp !== undefined && !finalizers?.includes(FINALIZER)) return 'done'
    if ((await this.#context.ownership.getOwner(object)) === 'other') {
      await this.tracker.release(namespace!, name!)
      return 'requeue-after-lease'
    }
    this.#context.trials.beginStep(this.tracker.getStateId(getUid(object)))
    if (deletionTimestamp === undefined || (await reviewDeletion(this.#context, object)) === 'keep')
      return this.#reconcileLive(object)
    await finalize(this.#context, object, signal)
    return 'done'
  }

  async #reconcileLive(cached: VirtualCluster): Promise<ReconcileResult> {
    const context = this.#context
    const assigned = await assignDefaultClass(context, cached)
    let { object } = assigned
    try {
      const state = context.states.identify(object)
      const step = this.#attributeSteps(state)
      const choice = await step(chooseClass(context, assigned, state))
      object = choice.object
      this.tracker.track(object, state.id)
      context.syncer.unfence(state.id)
      context.unloader?.forgetUnloaded(state.id)
      // A cluster with a lost state is not claimed: the manager that has the state may return.
      const claim = !isLost(object, state) || getRecoveryDecision(object) !== undefined
      const adoption = describeAdoption(object, state)
      object = await context.statusWriter.ensureMetadata(object, state.id, claim)
      if (adoption !== undefined) context.event(object, 'Warning', 'StateAdopted', adoption)
      await context.transfers.acceptRequest(object, state, () => findRestoreTarget(context, object, state.id))
      const orphaned = context.transfers.isRestoreRequested(object) ? undefined : explainOrphaned(state)
      if (orphaned !== undefined) throw new RecoveryRequiredError('StateOrphaned', orphaned)
      await step(applyQuarantine(context, object, state))
      if (!(await step(ensureFork(context, object, state, choice)))) return 'done'
      requireClassIfNew(context, choice, state)
      if (choice.object.spec.paused === true) await pause(context, object, state.id)
      else if (await step(keepAsleep(context, object, state))) return 'done'
      else if (await step(completePause(context, object, state.id))) {
        await step(reportRestore(context, object, state.id))
        await runWithClass(context, object, choice, (effective) => this.#ensureRunning(effective, state))
      }
      return 'done'
    } catch (error) {
      // Another writer has changed the object, and the retry reads the new version.
      if (isReason(error, 'Conflict') || error instanceof OwnershipLostError) throw error
      if (error instanceof PodPendingError) return reportPodPending(context, object, error).then(() => 'done')
      if ((this.tracker.findPlane(keyOf(object)) ?? this.tracker.findSleepingEndpoint(keyOf(object))) === undefined)
        context.coordinator.ports.refuse(keyOf(object))
      if (error instanceof RecoveryRequiredError) {
        await reportWaiting(context, object, error)
        // The manager that has the state may return and disappear again.
        return object.metadata.annotations?.[MANAGER_ANNOTATION] === context.ownership.identity
          ? 'done'
          : 'requeue-after-lease'
      }
      if (error instanceof InvalidSpecError) {
        const id = this.tracker.getStateId(getUid(object))
        await reportFailure(context, object, await stopIfClassOutdated(context, object, id, error))
        return 'done'
      }
      await reportFailure(context, object, error)
      throw error
    }
  }

  async #ensureRunning(object: VirtualCluster, state: IdentifiedState): Promise<void> {
    const context = this.#context
    const owner = { namespace: object.metadata.namespace!, name: object.metadata.name! }
    const current: Reconciliation = { object, owner, state, running: this.tracker.running.get(state.id) }
    const step = this.#attributeSteps(state)

    validateSpec(context, current)
    const backup = await step(recoverState(context, current))
    const settings = await step(resolveSettings(context, current))
    checkServiceRange(context, current, settings)
    await step(requireRoomForCopy(context, current, backup))
    if (backup === undefined) prewarmControlPlane(context, current)
    const addresses = await step(exposeApiServer(context, current))
    const controlPlane = await step(ensureControlPlane(context, current, settings, addresses, backup))
    if (current.running === undefined) context.copies.release(state.id)
    // The writes of the publication overlap with the sync step, which shortens the creation of a cluster.
    const publication = publishEndpoint(context, current, addresses, controlPlane.plane)
    await step(ensureSync(context, current, settings, addresses, controlPlane))
    context.coordinator.ports.router.wake()
    context.sleeping.handOver(state.id, controlPlane.plane)
    current.init = await step(
      ensureInit(context, current, { ...addresses, ...publication }, controlPlane.plane, backup !== undefined),
    )
    current.exportCondition = await step(exportKubeconfigs(context, current, controlPlane.plane, publication))
    await step(reportRunning(context, current, settings, addresses, controlPlane.plane, publication))
    await step(cloneVolumes(context, current, controlPlane.plane))
    // The requests of Helm may be far apart, and a sleep would interrupt it.
    if (!context.initializer.isBusy(state.id)) await step(sleepIfDue(context, current, controlPlane.plane))
    await unloadIfIdle(context, current, controlPlane.plane)
  }

  /** Returns a function that awaits a step, and attributes the next one to the cluster, so that each can earn a strike. */
  #attributeSteps({ id }: IdentifiedState): <T>(step: Promise<T>) => Promise<T> {
    const begin = (): void => this.#context.trials.beginStep(id)
    begin()
    return (step) => step.finally(begin)
  }

  /** Finishes an interrupted deletion whose VirtualCluster no longer exists. */
  finishDeletion(tombstone: Tombstone, signal: AbortSignal): Promise<void> {
    return deleteState(this.#context, tombstone, signal)
  }

  /** An untracked uid is tried as a state id, because a state is named after its first VirtualCluster. */
  getControlPlane(uid: ObjectUid): ControlPlane | undefined {
    return this.tracker.running.get(this.tracker.getStateId(uid) ?? toStateId(uid))?.plane
  }

  /** Whether `text` is the cluster's current kubeconfig. True as long as the cluster has no kubeconfig to compare with. */
  isKubeconfigCurrent(object: VirtualCluster, text: string | undefined): boolean {
    const plane = this.getControlPlane(getUid(object)) ?? this.tracker.findSleepingEndpoint(keyOf(object))
    const endpoint = object.status?.endpoint
    return plane === undefined || endpoint === undefined || withServer(plane.kubeconfig, endpoint) === text
  }
}
