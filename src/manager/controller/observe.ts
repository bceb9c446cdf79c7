/** Collects the facts from which lifecycle/plan.ts decides. */
import type { EngineChoice } from '../api/auto-engine.ts'
import { getEffectiveSpec } from '../api/effective-spec.ts'
import { readIncident, readStop } from '../api/lifecycle.ts'
import { getQuarantineLevel, isQuarantined } from '../api/quarantine.ts'
import { WAKE_ANNOTATION, type SleepSpec } from '../api/sleep.ts'
import { LOST_STATE_ANNOTATION, type VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { KEPT, PACKED, type EngineFacts } from '../lifecycle/auto-engine.ts'
import { SCHEDULE_CHECK_MS, type Idleness, type Incident, type Observed } from '../lifecycle/plan.ts'
import { computeNextWake, getIdleLimitMs } from '../lifecycle/sleep-timing.ts'
import { isRecent } from '../lifecycle/target.ts'
import { isForkPending } from '../runtime/actions/fork.ts'
import { wasUsedSince } from '../runtime/actions/sleep.ts'
import type { ClusterRuntime } from '../runtime/cluster-runtime.ts'
import type { ReconcileContext, Subject } from '../runtime/context.ts'
import { describeMissingRevision, describeStoredState, findMissingRevision } from '../state/outdated.ts'
import { addRecoveryAdvice, explainLost, explainOrphaned } from '../state/recovery.ts'
import { awaitsSavedState } from '../state/saved-ids.ts'
import { findMissingWorker } from './own-worker.ts'

/** Returns what the object and the runtime show by themselves, which is enough for a foreign or a deleted cluster. */
export function observeRecords(
  { now }: ReconcileContext,
  {
    object: { metadata, status },
    runtime,
  }: Pick<Subject, 'object'> & { readonly runtime: Subject['runtime'] | undefined },
): Observed {
  return {
    now: now(),
    isHolder: true,
    holdsResources: runtime !== undefined,
    orphaned: undefined,
    needsCopy: false,
    stop: readStop(status),
    isDrained: runtime?.isDrained === true,
    isWakeRequested: runtime?.isWakeRequested === true || metadata.annotations?.[WAKE_ANNOTATION] !== undefined,
    wakeCause: runtime?.isWakeRequested === true ? runtime.wakeCause : `the annotation ${WAKE_ANNOTATION}`,
    nextWake: status?.nextWake,
    hasUpload: false,
    incident: undefined,
    reportedIncident: readIncident(status),
    quarantine: getQuarantineLevel(status?.quarantine),
    isDelayed: false,
    idleness: undefined,
  }
}

/** @param spec the valid spec that is in force. Without one, the recorded time of the wake stays. */
export async function observe(
  context: ReconcileContext,
  subject: Subject,
  spec: VirtualClusterSpec | undefined,
): Promise<Observed> {
  const { transfers } = context
  const { object, state, runtime } = subject
  if (await wasUsedDuringDrain(context, subject)) runtime.requestWake('an API request')
  if (!isQuarantined(object)) await transfers.fetchUpload(state.id)
  const hasUpload =
    transfers.hasUpload(state.id) && (isQuarantined(object) || !transfers.isRestoreInterrupted(state.id))
  const incident = runtime.running !== undefined || hasUpload ? undefined : await findIncident(context, subject)
  const needsCopy = runtime.running === undefined && isForkPending(context, subject)
  runtime.hasCurrentData = state.state === 'kept' && incident === undefined && !needsCopy && !hasUpload
  if (await wasWokenEarlier(context, subject)) runtime.requestWake('a request that an earlier manager has received')
  const isRestoreRequested = transfers.isRestoreRequested(object)
  const orphaned = isRestoreRequested ? undefined : explainOrphaned(state)
  const records = observeRecords(context, subject)
  // A replica of an earlier release leaves the time in the status when it wakes the cluster.
  const recorded = records.stop?.next === 'Asleep' ? records.nextWake : undefined
  const nextWake = spec === undefined ? recorded : computeNextWake(spec.sleep, recorded, records.now)
  const mayResume = (records.stop !== undefined || records.isDrained) && runtime.hasCurrentData && !spec?.paused
  const engine =
    spec?.engine === 'auto'
      ? {
          ...observeEngine(context, runtime, findPreviousEngine(subject)),
          stoppedBytes: mayResume ? (await context.storage.measure(state.id)).storedBytes : undefined,
        }
      : undefined
  const missingWorker = findMissingWorker(context.coordinator, runtime.key, spec ?? getEffectiveSpec(object))
  const worker = { missingWorker, isRestoreRequested, isRunning: runtime.running !== undefined }
  return { ...records, ...worker, nextWake, orphaned, needsCopy, hasUpload, incident, engine }
}

export function observeEngine(
  { clock, transfers }: Pick<ReconcileContext, 'clock' | 'transfers'>,
  runtime: ClusterRuntime,
  previous: EngineChoice,
): EngineFacts {
  const { engineFailure } = runtime.target
  const hasFailed = engineFailure !== undefined && isRecent(engineFailure, clock.steady())
  const facts = { history: runtime.running?.load, hasFailed, isPinned: isPinned(transfers, runtime) }
  // A move that waits for its pod would happen as soon as that is ready.
  return { ...facts, previous: facts.isPinned && runtime.running?.engine === 'packed' ? PACKED : previous }
}

/** A change of `spec.engine` from `dedicated` to `auto` moves nothing. */
function findPreviousEngine({ object, runtime: { target, running } }: Subject): EngineChoice {
  const recorded = object.status?.engine
  if (target.autoChoice !== undefined) return target.autoChoice
  if (recorded !== undefined) {
    const { name, reason } = recorded
    return reason === 'Busy' || reason === 'Large' || reason === 'Kept' ? { name, reason } : PACKED
  }
  return running?.engine === 'dedicated' ? KEPT : PACKED
}

/** The requests of Helm may be far apart, and a sleep or a move would interrupt it. */
const isPinned = (transfers: ReconcileContext['transfers'], runtime: ClusterRuntime): boolean =>
  runtime.isBusy || transfers.listBusyClusters().includes(runtime.key)

/** For a cluster whose settings this reconciliation has applied, so that no change waits for the next start. */
export async function observeIdleness(
  { clock, transfers }: ReconcileContext,
  { object, runtime }: Subject,
  sleep: SleepSpec | undefined,
): Promise<Idleness | undefined> {
  const { plane } = runtime
  if (plane === undefined) return undefined
  const limitMs = getIdleLimitMs(sleep)
  const next = object.status?.nextSleep
  runtime.quietSince = clock.steady()
  const apiIdleMs = limitMs === Infinity ? 0 : (await plane.activity()).idleMs
  const idleMs = Math.min(apiIdleMs, clock.steady() - (runtime.trafficAt ?? -Infinity))
  const untilSleepMs = Math.min(
    limitMs - idleMs,
    next === undefined ? Infinity : Math.min(Date.parse(next.time) - clock.now(), SCHEDULE_CHECK_MS),
  )
  return {
    untilSleepMs,
    ...(runtime.traffic && { untilSampleMs: limitMs / 2 - idleMs }),
    mayUnload: (await runtime.idleProcess?.confirmUnload()) === true,
    isPinned: isPinned(transfers, runtime),
  }
}

/** While the pods terminate, the API server still serves the requests itself. */
async function wasUsedDuringDrain({ clock }: ReconcileContext, { object, runtime }: Subject): Promise<boolean> {
  return readStop(object.status)?.next === 'Asleep' && wasUsedSince(clock, runtime.plane, runtime.quietSince)
}

/**
 * A request does not wait for the host, so its manager can end before the status has the wake. The status of a sleep or of
 * its drain has a revision up to which no user has written.
 */
async function wasWokenEarlier({ store }: ReconcileContext, { object, runtime }: Subject): Promise<boolean> {
  const { lifecycle, state } = object.status ?? {}
  if (runtime.isDrained || runtime.running !== undefined || !runtime.hasCurrentData) return false
  // Releases without `status.lifecycle` did not record the revision at which a cluster fell asleep.
  if (lifecycle?.stop?.next !== 'Asleep' || state === undefined) return false
  return (await describeStoredState(store, object, runtime.id))!.revision > state.revision
}

async function findIncident(context: ReconcileContext, { object, state }: Subject): Promise<Incident | undefined> {
  const { transfers, storePlace } = context
  const discard = `annotate the virtual cluster with ${LOST_STATE_ANNOTATION}=discard`
  if (transfers.isRestoreInterrupted(state.id)) {
    const message = `the backup to restore was uploaded to another replica, which did not finish the restore. Run the restore again, or ${discard} to start with the data that is present.`
    return { reason: 'Restoring', message }
  }
  // A backup request replaces the annotation, and a failed attempt removes it. Neither is a decision to start empty.
  const wasWaiting = state.state === 'new' && transfers.awaiting.has(object)
  if (
    wasWaiting ||
    awaitsSavedState(object, state) ||
    (state.state !== 'kept' && transfers.isRestoreRequested(object))
  ) {
    const message = `the virtual cluster is waiting for a backup to be uploaded. If the upload failed, run the restore again, or ${discard} to start without the backup.`
    return { reason: 'Restoring', message }
  }
  const lost = explainLost(object, state, storePlace)
  if (lost !== undefined) return { reason: 'StateLost', message: lost }
  const missingRevision = state.state === 'kept' ? await findMissingRevision(context, object, state.id) : undefined
  if (missingRevision === undefined) return undefined
  const message = addRecoveryAdvice(describeMissingRevision(missingRevision), storePlace)
  return { reason: 'StateOutdated', message, missingRevision }
}
