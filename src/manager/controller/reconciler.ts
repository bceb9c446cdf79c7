/** The VirtualCluster reconciler. It takes a cluster into this manager's hands, and pass.ts brings it into its state. */
import { isReason } from '../../machinery/status.ts'
import { getEffectiveSpec } from '../api/effective-spec.ts'
import { mayRunPacked } from '../api/engine-name.ts'
import { getUid, toStateId, type StateId } from '../api/ids.ts'
import { dropExpiredStrikes, getQuarantineLevel } from '../api/quarantine.ts'
import {
  FINALIZER,
  LOST_STATE_ANNOTATION,
  MANAGER_ANNOTATION,
  STATE_ANNOTATION,
  type VirtualCluster,
} from '../api/virtual-cluster.ts'
import { plan } from '../lifecycle/plan.ts'
import { deleteState } from '../runtime/actions/purge.ts'
import { release } from '../runtime/actions/release.ts'
import { attributeSteps, type Subject } from '../runtime/context.ts'
import { OwnershipLostError } from '../runtime/status-writer.ts'
import { describeAdoption, isLost } from '../state/recovery.ts'
import { keyOf, type Tombstone } from '../state/registry.ts'
import { answerSavedId } from '../state/saved-ids.ts'
import {
  assignDefaultClass,
  chooseClass,
  findRestoreTarget,
  type ClassAssignment,
  type ClassChoice,
} from './classes/choice.ts'
import type { ControllerContext } from './context.ts'
import { createCrdReader, reviewDeletion, type DeletionContext } from './deletion/review.ts'
import { formatPublicKubeconfig } from '../runtime/kubeconfigs/proxy.ts'
import { chooseSettings, type SettingsChoice } from './desired.ts'
import { adoptInitSecrets } from './init-secrets.ts'
import { observeRecords } from './observe.ts'
import { findMissingWorker } from './own-worker.ts'
import { describeDesired, Pass, UNREAD } from './pass.ts'
import { reserveSavedId } from './saved-state.ts'

/** `requeue-after-lease`: the VirtualCluster is not this manager's, and ownership may change once a Lease has expired. */
export type ReconcileResult = 'done' | 'requeue-after-lease'

export class Reconciler {
  readonly #context: ControllerContext
  readonly #deletion: DeletionContext

  constructor(context: ControllerContext) {
    this.#context = context
    const { host, classes, states, log } = context
    this.#deletion = { host, classes, states, log, crd: createCrdReader(host) }
  }

  /**
   * Rejects if the reconciliation should be retried with backoff.
   * @param signal ends a start, or the wait for a deletion
   * @param onPurge called before the steps of a deletion that wait for pods
   */
  async reconcile(cached: VirtualCluster, signal: AbortSignal, onPurge?: () => void): Promise<ReconcileResult> {
    const context = this.#context
    const { runtimes, ownership, states } = context
    let object = await this.#readCurrent(cached)
    const { deletionTimestamp, finalizers } = object.metadata
    if (deletionTimestamp !== undefined && !finalizers?.includes(FINALIZER)) return 'done'
    const known = runtimes.findByKey(keyOf(object))
    const isHolder = (await ownership.getOwner(object)) !== 'other'
    context.trials.beginStep(known?.id)
    const isDeleted =
      isHolder && deletionTimestamp !== undefined && (await reviewDeletion(this.#deletion, object)) === 'purge'
    // The first two rows of the plan need neither the settings nor the store.
    const first = plan(
      { ...describeDesired(object, UNREAD), isDeleted },
      { ...observeRecords(context, { object, runtime: known }), isHolder },
    )
    if (first.state === 'Leaving') await release(context, known!)
    if (first.state === 'Leaving' || first.state === 'Foreign') return 'requeue-after-lease'

    object = await reserveSavedId(context, object)
    const state = states.identify(object)
    if (known?.id !== state.id) await context.syncer.holdCluster(state.id)
    const runtime = await runtimes.acquire(context, object, state.id)
    const pass = new Pass(context, { object, owner: runtime.owner, state, runtime, wantedClass: undefined }, signal)
    if (first.state !== 'Deleting') return this.#reconcileLive(pass, await assignDefaultClass(context, object), signal)
    const named = toStateId(object.metadata.annotations?.[STATE_ANNOTATION] ?? state.id)
    await context.statusWriter.ensureMetadata(object, named, true)
    onPurge?.()
    await pass.carryOut(first)
    return 'done'
  }

  /** Stops serving a cluster and deletes nothing. Returns its state id if this manager held it, and has not deleted the state. @param key `namespace/name` */
  async release(key: string): Promise<StateId | undefined> {
    const runtime = this.#context.runtimes.findByKey(key)
    if (runtime !== undefined) await release(this.#context, runtime)
    // A reconciliation from a stale cache acquires a runtime again after the deletion.
    return runtime === undefined || this.#context.states.isDeleted(runtime.id) ? undefined : runtime.id
  }

  /** Finishes an interrupted deletion whose VirtualCluster no longer exists. */
  finishDeletion(tombstone: Tombstone, signal: AbortSignal): Promise<void> {
    return deleteState(this.#context, tombstone, signal)
  }

  /** Whether `text` is the cluster's current kubeconfig. True as long as the cluster has no kubeconfig to compare with. */
  isKubeconfigCurrent(object: VirtualCluster, text: string | undefined): boolean {
    const runtime = this.#context.runtimes.findByUid(getUid(object))
    const source = runtime?.plane ?? runtime?.standby
    const endpoint = object.status?.endpoint
    if (runtime?.state === 'Unloaded') return text !== undefined
    if (source === undefined || endpoint === undefined) return true
    return formatPublicKubeconfig(runtime!.owner.name, source.kubeconfig, endpoint, runtime!.proxy) === text
  }

  /** A start that misses the record of a stop would take the drained pods for lost, and delete them in the tenant. */
  async #readCurrent(cached: VirtualCluster): Promise<VirtualCluster> {
    const { runtimes, statusWriter, coordinator } = this.#context
    const runtime = runtimes.findByUid(getUid(cached))
    // The informer may lack the last writes of the previous holder.
    const mayHaveMoved = cached.status !== undefined && (cached.status.replica ?? coordinator.worker) !== undefined
    if (runtime === undefined && mayHaveMoved) await statusWriter.refresh(cached)
    else if (runtime?.isStatusUncertain === true)
      await statusWriter.refresh(cached).then(
        () => void (runtime.isStatusUncertain = false),
        // A cluster must be able to wake while the host is away.
        () => undefined,
      )
    return statusWriter.getLatest(cached)
  }

  async #reconcileLive(pass: Pass, assigned: ClassAssignment, signal: AbortSignal): Promise<ReconcileResult> {
    const context = this.#context
    const { runtime } = pass.subject
    // Not before the default class is assigned: a strike creates the status, after which the cluster would get none.
    runtime.trial.observe(assigned.object, isPacked(assigned.object))
    const step = attributeSteps(context, runtime)
    try {
      pass.subject = await step(this.#claim(pass, assigned))
      // A client loses its request if the cluster moves between the answer and the transfer.
      const mayMove = this.#mayMove(pass.subject)
      if (!mayMove) await step(this.#answerTransfer(pass.subject))
      const isDelayed = await step(this.#followQuarantine(pass))
      pass.choice = await step(this.#readSettings(pass.subject, isDelayed))
      await pass.run(isDelayed)
      if (mayMove && !pass.isAwaitingWorker) await step(this.#answerTransfer(pass.subject))
      await context.transfers.unmarkRestored(pass.subject.object, runtime.id)
    } catch (error) {
      runtime.isStatusUncertain = true
      // Another writer has changed the object, and the retry reads the new version.
      const isRace = isReason(error, 'Conflict') || error instanceof OwnershipLostError
      if (!isRace && !signal.aborted && !runtime.isClosed) await pass.reportFailure(error)
      throw error
    }
    runtime.isReconciled = true
    // The manager that has a lost state may return and disappear again.
    const isClaimed = pass.subject.object.metadata.annotations?.[MANAGER_ANNOTATION] === context.ownership.identity
    return isClaimed ? 'done' : 'requeue-after-lease'
  }

  /** Binds the VirtualCluster to its class, its state and this manager. */
  async #claim(pass: Pass, assigned: ClassAssignment): Promise<Subject> {
    const context = this.#context
    const { subject } = pass
    const { state } = subject
    await adoptInitSecrets(context, subject)
    const level = getQuarantineLevel(assigned.object.status?.quarantine)
    context.transfers.enforceQuarantine(state.id, level)
    const { object: bound, wanted }: ClassChoice =
      level === 'stopped'
        ? { object: assigned.object }
        : await chooseClass(context, assigned, state, (update) => pass.record(assigned.object, update))
    // A cluster with a lost state is not claimed: the manager that has the state may return.
    const takes = !isLost(bound, state) || bound.metadata.annotations?.[LOST_STATE_ANNOTATION] !== undefined
    const adoption = describeAdoption(bound, state)
    const answer = answerSavedId(bound, state, context.states.getReservedId(bound))
    const object = await context.statusWriter.ensureMetadata(bound, state.id, takes, answer)
    if (adoption !== undefined) context.event(object, 'Warning', 'StateAdopted', adoption)
    context.transfers.enforceQuarantine(state.id, getQuarantineLevel(object.status?.quarantine))
    return { ...subject, object, wantedClass: wanted }
  }

  #mayMove({ object, runtime, wantedClass }: Subject): boolean {
    const defaults = wantedClass === undefined || 'reason' in wantedClass ? undefined : wantedClass.defaults
    return findMissingWorker(this.#context.coordinator, runtime.key, getEffectiveSpec(object, defaults)) === 'Pending'
  }

  #answerTransfer({ object, state }: Subject): Promise<void> {
    const context = this.#context
    return context.transfers.acceptRequest(object, state, () => findRestoreTarget(context, object, state.id))
  }

  /** Removes the strikes and the suspicion that have expired. Returns whether the start of a suspect is delayed. */
  async #followQuarantine(pass: Pass): Promise<boolean> {
    const { statusWriter, now } = this.#context
    const { runtime } = pass.subject
    const object = statusWriter.getLatest(pass.subject.object)
    runtime.checkHeld()
    const trial = runtime.trial.observe(object, isPacked(object))
    const { quarantine } = object.status ?? {}
    if (quarantine !== undefined) {
      const strikes = dropExpiredStrikes(quarantine, now())
      const suspicion = trial && quarantine.suspicion
      const remaining = (strikes ?? suspicion) && { ...(strikes && { strikes }), ...(suspicion && { suspicion }) }
      // A manager that is exiting may have added a strike.
      await pass.record(object, { fields: { quarantine: remaining }, isGuarded: true })
    }
    if (trial !== undefined) runtime.enqueue(Math.ceil(trial.remainingMs))
    return trial?.phase === 'waiting'
  }

  /** The spec may be what has ended a manager. A pause is the way to stop the pods, so it never depends on the spec. */
  async #readSettings(subject: Subject, isDelayed: boolean): Promise<SettingsChoice> {
    const { object, runtime } = subject
    const level = getQuarantineLevel(object.status?.quarantine)
    const isPaused = object.spec.paused === true
    if (level !== 'none') runtime.stopInit()
    if (isDelayed || level === 'stopped' || (level !== 'none' && isPaused)) {
      runtime.stopReading()
      return UNREAD
    }
    const choice = chooseSettings(this.#context, subject)
    return isPaused ? choice.catch(() => UNREAD) : choice
  }
}

const isPacked = (object: VirtualCluster): boolean => mayRunPacked(object, object.status?.kubernetes)
