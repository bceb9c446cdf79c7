/** Reconcile step for `spec.paused`: stops the pods, then the control plane. pause-status.ts describes the phases. */
import type { StateId } from '../../api/ids.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { StopKind } from '../../engines/switch.ts'
import { keyOf } from '../../state/registry.ts'
import type { ReconcileContext } from '../context.ts'
import { areAllStuck, describePausing, getPauseStart, getPollDelayMs, PAUSED, SYNC_PAUSED } from '../pause-status.ts'
import { restoreStopped } from '../../backup/stopped-restore.ts'

export async function pause(context: ReconcileContext, object: VirtualCluster, id: StateId): Promise<void> {
  const { statusWriter } = context
  stopSync(context, id)
  if (getPauseStart(statusWriter.getLatest(object)) === undefined)
    await statusWriter.updateStatus(object, 'Pausing', {}, [describePausing([], context.now()), SYNC_PAUSED])
  const hasStopped = await drain(context, object, id)
  if (!context.tracker.running.has(id)) {
    context.sleeping.release(id)
    context.coordinator.ports.refuse(keyOf(object))
    await restoreStopped(context, object, id)
  }
  if (!hasStopped) return
  if (statusWriter.getLatest(object).status?.phase !== 'Paused')
    context.event(object, 'Normal', 'Paused', 'the virtual cluster was paused')
  await statusWriter.updateStatus(object, 'Paused', {}, [PAUSED, SYNC_PAUSED])
}

export function stopSync({ tracker, syncer }: ReconcileContext, id: StateId): void {
  const running = tracker.running.get(id)
  // The new entry cancels the syncer's deferred start, and makes the sync step add the cluster to the syncer again.
  if (running !== undefined) tracker.running.set(id, { ...running, syncFingerprint: undefined })
  syncer.remove(id)
}

/** A resume first completes a pause that is in progress. Returns whether the cluster may start. */
export async function completePause(context: ReconcileContext, object: VirtualCluster, id: StateId): Promise<boolean> {
  const latest = context.statusWriter.getLatest(object)
  const hasStopped = latest.status?.phase === 'Paused' || latest.status?.phase === 'Sleeping'
  return getPauseStart(latest) === undefined || hasStopped || drain(context, object, id, 'restart')
}

/** Deletes the running host pods, and stops the control plane once they are gone. Returns false while pods remain. */
export async function drain(
  context: ReconcileContext,
  object: VirtualCluster,
  id: StateId,
  kind?: StopKind,
): Promise<boolean> {
  const { tracker, syncer, statusWriter } = context
  const pods = await syncer.withdraw(id)
  const now = context.now()
  if (areAllStuck(pods, now)) await tracker.stop(id, kind)
  if (pods.length === 0) return true
  await statusWriter.updateStatus(object, 'Pausing', {}, [describePausing(pods, now)])
  context.requeue(object, getPollDelayMs(now - (getPauseStart(statusWriter.getLatest(object)) ?? now)))
  return false
}
