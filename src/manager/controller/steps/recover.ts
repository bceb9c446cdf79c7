/** Reconcile step: ensures that a control plane starts with its own state or from a backup, never silently with an empty one. */
import type { RestoreSource } from '../../../cluster/backup/restore.ts'
import type { StateId } from '../../api/ids.ts'
import { LOST_STATE_ANNOTATION, type VirtualCluster } from '../../api/virtual-cluster.ts'
import { getRecoveryDecision, requireState, RecoveryRequiredError } from '../../state/recovery.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'

/** Reports a pending restore in the status. */
export async function reportRestore(
  { transfers, statusWriter }: ReconcileContext,
  object: VirtualCluster,
  id: StateId,
): Promise<void> {
  // The message of a failure is more useful, so it stays until the failure is resolved.
  if (transfers.getPendingRestore(id) === undefined || object.status?.phase === 'Failed') return
  await statusWriter.updateStatus(object, 'Pending', {}, [
    ['Ready', 'False', 'Restoring', 'restoring the virtual cluster from a backup'],
  ])
}

/**
 * Returns the backup to restore, if there is one, and stops a running control plane for it.
 * @throws RecoveryRequiredError if the state is lost or its backup has not been uploaded yet
 */
export async function recoverState(
  { transfers, tracker, states, storePlace }: ReconcileContext,
  current: Reconciliation,
): Promise<RestoreSource | undefined> {
  const { object, state } = current
  await transfers.fetchUpload(state.id)
  const pending = transfers.getPendingRestore(state.id)
  const backup = pending && { ...pending, running: current.running !== undefined }
  if (current.running !== undefined) {
    if (backup === undefined) return undefined
    await tracker.stop(state.id, 'restart')
    current.running = undefined
  }
  if (transfers.isRestoreInterrupted(state.id)) {
    if (getRecoveryDecision(object) === undefined)
      throw new RecoveryRequiredError(
        'Restoring',
        `the backup to restore was uploaded to another replica, which did not finish the restore. Run the restore again, or annotate the virtual cluster with ${LOST_STATE_ANNOTATION}=discard to start with the data that is present.`,
      )
    await transfers.forget(state.id)
  }
  if (state.state !== 'kept' && transfers.isRestoreRequested(object) && getRecoveryDecision(object) === undefined)
    throw new RecoveryRequiredError(
      'Restoring',
      `the virtual cluster is waiting for a backup to be uploaded. If the upload failed, run the restore again, or annotate the virtual cluster with ${LOST_STATE_ANNOTATION}=discard to start without the backup.`,
    )
  requireState(object, state, storePlace)
  if (state.state === 'lost' || getRecoveryDecision(object) !== undefined) await states.replaceDataId(state.id)
  return backup
}
