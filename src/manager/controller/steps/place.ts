/** Reconcile step: chooses the pod of a dedicated control plane. What runs now keeps running until that pod is ready. */
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { ControlPlaneSpec } from '../../engines/engine.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'

/** The control plane has no pod to run in yet. The engine requests the next reconciliation. */
export class PodPendingError extends Error {
  readonly condition: ConditionUpdate

  constructor(condition: ConditionUpdate) {
    super(condition[3])
    this.condition = condition
  }
}

/** Returns the settings with the engine and the pod that can run them now. @throws PodPendingError */
export async function placeControlPlane(
  context: ReconcileContext,
  current: Reconciliation,
  spec: ControlPlaneSpec,
): Promise<ControlPlaneSpec> {
  const choice = await context.engine.prepare(spec)
  if (choice === undefined) return spec
  const { object } = current
  const { pod, condition } = choice
  const [type, , reason, message] = condition
  const previous = context.statusWriter.getLatest(object).status?.conditions?.find((one) => one.type === type)
  if (reason === 'Blocked' && previous?.message !== message) context.event(object, 'Warning', 'PodBlocked', message)
  current.podCondition = condition
  if (pod !== undefined) return { ...spec, pod }
  if (reason === 'NotInstalled') return spec
  // A cluster that runs dedicated against its spec must leave the manager's process at once.
  if (choice.isPacked && object.spec.engine === 'dedicated') return { ...spec, engine: 'packed' }
  await context.tracker.stop(spec.stateId, 'restart')
  throw new PodPendingError(condition)
}

export function reportPodPending(
  { statusWriter }: ReconcileContext,
  object: VirtualCluster,
  { message, condition }: PodPendingError,
): Promise<void> {
  return statusWriter.updateStatus(object, 'Pending', {}, [['Ready', 'False', 'WaitingForPod', message], condition])
}
