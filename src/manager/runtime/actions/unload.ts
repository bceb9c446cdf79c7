/** The state Unloaded, for an engine that cannot unload in place. The status stays, and a connection starts the cluster. */
import { isQuarantined, isSyncStopped } from '../../api/quarantine.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import { digestForStatus } from '../../init/content.ts'
import { maySleep } from '../../lifecycle/sleep-timing.ts'
import type { ClusterRuntime, Running } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'
import { IdleProcess } from '../idle.ts'

/** A pod stays, without the data: a new one would take seconds, and might find no node. */
export async function unload(
  { statusWriter }: ReconcileContext,
  { object, runtime }: Reconciliation,
): Promise<undefined> {
  const { plane } = runtime
  if (plane === undefined) return
  runtime.enter('Unloaded')
  await runtime.stop()
  if (object.spec.init === undefined || isQuarantined(object)) return
  // A change of what `spec.init` refers to must start the control plane, so the watches begin again.
  const content = await runtime.initializer.resolve(object, object.spec.init)
  const applied = statusWriter.getLatest(object).status?.init
  if (content instanceof Error || digestForStatus(content, plane) !== applied?.digest) runtime.load()
}

/** Lets the unloader follow a serving cluster, if its engine and its settings allow that. */
export function watchIdleness(
  context: ReconcileContext,
  { object, runtime }: Reconciliation,
  { spec: { nodes = 'shared', sleep }, rules }: ResolvedSettings,
  initConditions: readonly ConditionUpdate[],
): void {
  const { running } = runtime
  const mustRun =
    // The tenant's nodes need its controllers, and the host's clients of a published Service need its syncer.
    nodes !== 'shared' ||
    rules.publishedServices.length > 0 ||
    // The control plane measures the idle time of `spec.sleep`, so a restart would postpone the sleep for ever.
    maySleep(sleep) ||
    isSyncStopped(object.status?.quarantine) ||
    // The return to the packed engine frees the pod too, and needs samples of the quiet control plane.
    (runtime.target.autoChoice !== undefined && runtime.target.autoChoice.reason !== 'Large') ||
    initConditions.some(([, value, reason]) => value !== 'True' && reason !== 'Quarantined')
  if (mustRun || running === undefined) runtime.stopWatchingIdleness()
  else runtime.idleProcess ??= followProcess(context, runtime, running)
}

function followProcess(
  { engines, unloader, syncer, clock }: ReconcileContext,
  runtime: ClusterRuntime,
  { plane, engine }: Running,
): IdleProcess | undefined {
  const { unloadsInPlace, leadMs } = engines[engine].traits
  if (unloader === undefined || unloadsInPlace) return undefined
  return new IdleProcess({
    plane,
    unloader,
    clock,
    leadMs,
    isSyncIdle: () => syncer.isIdle(runtime.id),
    isUnloaded: () => runtime.state === 'Unloaded',
    enqueue: () => runtime.enqueue(),
  })
}
