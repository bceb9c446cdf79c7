/** The states Restoring and Serving: starts what does not run yet, and applies the settings to the rest. */
import type { RestoreSource } from '../../../cluster/backup/restore.ts'
import { BACKUP_ENDPOINT_ANNOTATION, LOST_STATE_ANNOTATION, TRANSFER_ANNOTATION } from '../../api/virtual-cluster.ts'
import type { PendingRestore } from '../../backup/pending-restores.ts'
import { findEarliestRecheckMs } from '../../lifecycle/recheck.ts'
import type { Outcome } from '../../lifecycle/status.ts'
import {
  attributeSteps,
  settle,
  type ReconcileContext,
  type Reconciliation,
  type ResolvedSettings,
} from '../context.ts'
import { reportUnknownAuditFields } from '../reports/audit.ts'
import { describeServing } from '../reports/serving.ts'
import { openPort, prewarmControlPlane } from './control-plane.ts'
import { requireRoomForCopy } from './copy.ts'
import { exposeApiServer, publishEndpoint } from './expose.ts'
import { cloneVolumes } from './fork.ts'
import { ensureInit } from './init.ts'
import { exportKubeconfigs } from './kubeconfig-secrets.ts'
import { ensureSync } from './sync.ts'
import { ensureControlPlane } from './target.ts'
import { checkTokenSubjects } from './token-subjects.ts'
import { watchIdleness } from './unload.ts'

/** @throws InvalidSpecError, RecoveryRequiredError */
export async function serve(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings,
): Promise<Outcome> {
  const { runtime } = current
  const step = attributeSteps(context, runtime)
  const backup = await step(prepareData(context, current))
  // Each pair of a commit and a write to the host overlaps, which shortens the creation of a cluster.
  const [proxy, addresses] = await step(settle(openPort(context, current, backup), exposeApiServer(context, current)))
  const placed = await step(ensureControlPlane(context, current, { settings, addresses, proxy, backup }))
  if (placed.running === undefined) {
    const { blocker, conditions, recheckMs } = placed
    return { state: 'Starting', blocker, conditions, recheckMs }
  }
  const { running } = placed
  const { plane } = running
  const publication = publishEndpoint(context, current, addresses, plane)
  await step(ensureSync(context, current, settings, addresses, running))
  runtime.open(running)
  runtime.enter('Serving')

  const init = await step(ensureInit(context, current, settings, { ...addresses, ...publication }, plane))
  const exported = await step(exportKubeconfigs(context, current, plane, publication))
  const [serving] = await step(
    settle(
      describeServing(context, current, settings, addresses, running, publication),
      recordState(context, current, plane.kept),
    ),
  )
  const cloned = await step(cloneVolumes(context, current, plane))
  checkTokenSubjects(context, current, settings, plane, init.conditions)
  reportUnknownAuditFields(context, current, settings)
  watchIdleness(context, current, settings, init.conditions)
  const results = [serving, init, exported, placed]
  return {
    state: 'Serving',
    fields: { ...serving.fields, ...cloned.fields, init: init.status },
    conditions: results.flatMap(({ conditions }) => conditions),
    recheckMs: findEarliestRecheckMs(...results, cloned),
  }
}

/** Stops a control plane whose data must change first. Returns the backup to restore, if there is one. */
async function prepareData(context: ReconcileContext, current: Reconciliation): Promise<RestoreSource | undefined> {
  const { transfers, states, volatile } = context
  const { runtime, plan, state } = current
  const pending = plan.state === 'Restoring' ? transfers.getPendingRestore(state.id) : undefined
  const keepsPods = runtime.running?.hasLostPods === false
  if (keepsPods && pending === undefined) return undefined
  runtime.enter(pending === undefined ? 'Starting' : 'Restoring')
  await runtime.stop()
  const discards = plan.decision === 'apply'
  if (discards && transfers.isRestoreInterrupted(state.id)) await transfers.forget(state.id)
  if (discards || state.state === 'lost') await states.replaceDataId(state.id)
  if (pending !== undefined || discards || state.state !== 'kept' || (volatile && !runtime.isReconciled))
    runtime.isDataReplaced = true
  const backup = pending && { ...pending, running: keepsPods, done: () => finishRestore(context, current, pending) }
  await requireRoomForCopy(context, current, backup)
  if (backup === undefined) prewarmControlPlane(context, current)
  return backup
}

/** The upload goes last, so that a retry after any failure finds the data, or restores it and reports the end again. */
async function finishRestore(
  { states, transfers, syncer }: ReconcileContext,
  { object, state }: Reconciliation,
  upload: PendingRestore,
): Promise<void> {
  states.markStored(state.id)
  if (upload.deleteNewerVolumes === true) await syncer.giveUpStorage(state.id)
  await transfers.reportRestored(object, upload)
  await upload.done?.()
}

/** Binds the durable state to the VirtualCluster, then removes the annotations that the start has fulfilled. */
async function recordState(
  { states, transfers, statusWriter }: ReconcileContext,
  { object, runtime, plan }: Reconciliation,
  kept: Promise<void> | undefined,
): Promise<void> {
  await kept
  await states.record(object, runtime.id)
  if (plan.decision !== 'apply') return
  const isRestoreAbandoned = transfers.isRestoreRequested(object) && !transfers.hasUpload(runtime.id)
  await statusWriter.removeAnnotations(object, [
    LOST_STATE_ANNOTATION,
    ...(isRestoreAbandoned ? [TRANSFER_ANNOTATION, BACKUP_ENDPOINT_ANNOTATION] : []),
  ])
}
