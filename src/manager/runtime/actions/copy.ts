/** What forks and restores share. backup/copy-admission.ts decides. */
import type { RestoreSource } from '../../../cluster/backup/restore.ts'
import { NO_USAGE } from '../../../store/usage.ts'
import { buildClusterQuota } from '../../../syncer/resources/pod/guard.ts'
import type { StateId } from '../../api/ids.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { CopyTarget } from '../../backup/copy-admission.ts'
import { measureWithBackup } from '../../memory/restore.ts'
import { getKeyspaceId } from '../../state/keyspaces.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { validateWorker } from '../settings/field-checks.ts'
import { resolveClusterIsolation, resolveRules } from '../settings/resolve.ts'

const RETRY_MS = 10_000

/** @param object has the effective spec @throws InvalidSpecError */
export function describeTarget(context: ReconcileContext, object: VirtualCluster, id: StateId): CopyTarget {
  const { spec } = object
  validateWorker(spec, context.coordinator.worker !== undefined)
  if (spec.nodes === 'own') return { id, spec, rules: {} }
  const isolation = resolveClusterIsolation(context, object)
  const quota = buildClusterQuota({
    isolation,
    rules: resolveRules(context, spec),
    overheads: context.syncer.overheads,
  })
  return { id, spec, rules: { ...quota, mixed: spec.nodes === 'mixed' } }
}

/**
 * A paused copy takes no memory, so the budget may be full by its first start. The copy then waits, and leaves the reserve
 * of small clusters alone.
 * @throws RecoveryRequiredError
 */
export async function requireRoomForCopy(
  { copies, store, statusWriter }: ReconcileContext,
  { object, state: { id, state }, plan }: Reconciliation,
  backup: RestoreSource | undefined,
): Promise<void> {
  const latest = statusWriter.getLatest(object)
  const wasPaused = plan.stop !== undefined
  const isNewCopy =
    latest.status?.endpoint === undefined && (latest.status?.fork !== undefined || (wasPaused && state === 'kept'))
  if (!(isNewCopy || (backup !== undefined && wasPaused))) return
  const stored = await store.measure(getKeyspaceId(id))
  const usage = await measureWithBackup(stored, backup)
  const copy = { usage, replaced: isNewCopy ? NO_USAGE : stored, hasHeadroom: backup?.copy === false }
  const shortage = copies.reserveStart({ id, spec: object.spec }, copy)
  if (shortage === undefined) return
  throw new RecoveryRequiredError(
    'InsufficientMemory',
    shortage,
    'The data is kept, and the virtual cluster starts as soon as it fits',
    RETRY_MS,
  )
}
