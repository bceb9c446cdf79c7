/** Reconcile step: stops an idle dedicated control plane. The cluster stays Running, and a connection starts it again. */
import { isQuarantined, isSyncStopped } from '../../api/quarantine.ts'
import type { ControlPlane } from '../../engines/engine.ts'
import { digestForStatus } from '../../init/content.ts'
import { maySleep } from '../../sleep/timing.ts'
import { keyOf } from '../../state/registry.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'

export async function unloadIfIdle(
  context: ReconcileContext,
  current: Reconciliation,
  plane: ControlPlane,
): Promise<void> {
  const { unloader, tracker, engine, transfers } = context
  const { object, owner } = current
  const { id } = current.state
  // The packed engine unloads its clusters itself.
  if (unloader === undefined || plane.beforeUse !== undefined || !mayUnload(context, current))
    return unloader?.forget(id)
  const absenceMs = await unloader.observe(id, owner, plane)
  if (absenceMs === undefined || transfers.listBusyClusters().includes(keyOf(object))) return
  context.allowDemand(owner)
  tracker.detach(id)
  // A pod stays, without the data: a new one would take seconds, and might find no node.
  await engine.handOver(id)
  unloader.markUnloaded(id, owner, absenceMs)
  if (object.spec.init === undefined || isQuarantined(context.statusWriter.getLatest(object))) return
  // A change of what `spec.init` refers to must start the control plane, so the watches begin again.
  const content = await context.initializer.resolve(id, object, object.spec.init)
  if (content instanceof Error || digestForStatus(content, plane) !== current.init?.status?.digest)
    context.requeue(object, 0)
}

function mayUnload({ statusWriter }: ReconcileContext, { object, init }: Reconciliation): boolean {
  const { nodes, sleep } = object.spec
  const { status } = statusWriter.getLatest(object)
  // The tenant's nodes need its controllers, and the host's clients of a published Service need its syncer.
  if (nodes === 'own' || nodes === 'mixed' || (status?.rules?.publishedServices?.length ?? 0) > 0) return false
  // The control plane measures the idle time of `spec.sleep`, so a restart would postpone the sleep for ever.
  if (maySleep(sleep) || isSyncStopped(status?.quarantine)) return false
  return init?.conditions.every(([, value, reason]) => value === 'True' || reason === 'Quarantined') ?? true
}
