/** Reconcile step: ensures that a control plane starts with its own state or from a backup, never silently with an empty one. */
import type { Incoming } from '../../../cluster/backup/restore.ts'
import type { StateId } from '../../api/ids.ts'
import { LOST_STATE, type VirtualCluster } from '../../api/virtual-cluster.ts'
import { decisionOf, demandState, Undecided } from '../../state/recovery.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'

/** Reports a pending restore in the status. */
export async function reportRestore(
  { transfers, statusWriter }: ReconcileContext,
  object: VirtualCluster,
  id: StateId,
): Promise<void> {
  // The message of a failure is more useful, so it stays until the failure is resolved.
  if (transfers.incoming(id) === undefined || object.status?.phase === 'Failed') return
  await statusWriter.status(object, 'Pending', {}, [['Ready', 'False', 'Restoring', 'its state is made of a backup']])
}

/**
 * Returns the backup to restore, if there is one, and stops a running control plane for it.
 * @throws Undecided if the state is lost or its backup has not been uploaded yet
 */
export async function recoverState(
  { transfers, tracker }: ReconcileContext,
  current: Reconciliation,
): Promise<Incoming | undefined> {
  const { object, state } = current
  const pending = transfers.incoming(state.id)
  const backup = pending && { ...pending, running: current.running !== undefined }
  if (current.running !== undefined) {
    if (backup === undefined) return undefined
    await tracker.stop(state.id, object.spec.engine)
    current.running = undefined
  }
  if (state.state !== 'kept' && transfers.awaited(object) && decisionOf(object) === undefined)
    throw new Undecided(
      'Restoring',
      `it waits for its state from a backup. If none comes, restore it again, or annotate it with ${LOST_STATE}=discard to begin without one.`,
    )
  demandState(object, state)
  return backup
}
