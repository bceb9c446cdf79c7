/** Reconcile step: follows `status.quarantine`. The steps for the control plane and the sync read the level themselves. */
import { getEngineName } from '../../api/engine-name.ts'
import { getUid } from '../../api/ids.ts'
import { dropExpiredStrikes, getQuarantineLevel } from '../../api/quarantine.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import { describeQuarantine } from '../../quarantine/condition.ts'
import type { IdentifiedState } from '../../state/identify.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import type { ReconcileContext } from '../context.ts'

/** @throws RecoveryRequiredError while the start of a suspect is delayed, or the quarantine prevents the start */
export async function applyQuarantine(
  context: ReconcileContext,
  cached: VirtualCluster,
  state: IdentifiedState,
): Promise<void> {
  const { id } = state
  const { statusWriter, trials, tracker } = context
  const object = statusWriter.getLatest(cached)
  const trial = trials.observe(object, id, getEngineName(object) === 'packed')
  const { quarantine } = object.status ?? {}
  if (quarantine !== undefined) {
    const strikes = dropExpiredStrikes(quarantine, context.now())
    const suspicion = trial && quarantine.suspicion
    const remaining = (strikes ?? suspicion) && { ...(strikes && { strikes }), ...(suspicion && { suspicion }) }
    await statusWriter.trimQuarantine(object, remaining)
  }
  recordChange(context, statusWriter.getLatest(object))
  await stopWork(context, object, state)
  if (trial === undefined) return
  context.requeue(object, Math.ceil(trial.remainingMs))
  if (trial.phase !== 'waiting' || object.spec.paused === true) return
  // The suspicion can arrive after the takeover.
  await tracker.stop(id, 'restart')
  throw new RecoveryRequiredError(
    'Suspected',
    'the start is delayed for one lease duration, to find out whether this virtual cluster has ended a manager',
  )
}

/** @throws RecoveryRequiredError */
async function stopWork(
  { initializer, transfers, references, tracker }: ReconcileContext,
  object: VirtualCluster,
  { id, state }: IdentifiedState,
): Promise<void> {
  const level = getQuarantineLevel(object.status?.quarantine)
  if (level === 'none') return
  initializer.forget(id)
  // A pause is the way to stop the pods, and reads no input of the tenant.
  if (object.spec.paused === true && state === 'kept') return
  if (level !== 'stopped' && !transfers.hasUpload(id)) return
  references.forget(getUid(object))
  await tracker.stop(id, 'restart')
  const effect = level === 'stopped' ? 'the virtual cluster does not start' : 'the uploaded backup is not restored'
  throw new RecoveryRequiredError(
    'Quarantined',
    `${effect} until the quarantine is lifted; see the condition Quarantined`,
  )
}

/** The condition follows with the next status update. */
function recordChange(context: ReconcileContext, object: VirtualCluster): void {
  const before = object.status?.conditions?.find(({ type }) => type === 'Quarantined')
  const [, status, reason, message] = describeQuarantine(object) ?? []
  if (before?.status === 'True' && status !== 'True')
    context.event(object, 'Normal', 'QuarantineLifted', 'the quarantine was lifted')
  if (message !== undefined && message !== before?.message)
    context.event(object, 'Warning', status === 'True' ? 'Quarantined' : reason!, message)
}
