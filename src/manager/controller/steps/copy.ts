/** Reconcile steps that forks and restores share. backup/copy-admission.ts decides. */
import { resources } from '../../../client/resources.ts'
import type { RestoreSource } from '../../../cluster/backup/restore.ts'
import { NO_USAGE } from '../../../store/usage.ts'
import { buildClusterQuota } from '../../../syncer/resources/pod/guard.ts'
import { getEffectiveSpec } from '../../api/effective-spec.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import type { StateId } from '../../api/ids.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { CopyTarget } from '../../backup/copy-admission.ts'
import { IsolationError, resolveIsolation } from '../../isolation/profiles.ts'
import { measureWithBackup } from '../../memory/restore.ts'
import { getKeyspaceId } from '../../state/keyspaces.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { getPauseStart } from '../pause-status.ts'
import { findVersion } from './class.ts'
import { resolveRules } from './validate.ts'

const RETRY_MS = 10_000

/** @param object has the effective spec @throws InvalidSpecError */
export function describeTarget(context: ReconcileContext, { spec, metadata }: VirtualCluster, id: StateId): CopyTarget {
  if (spec.nodes === 'own') return { id, spec, rules: {} }
  try {
    const owner = { namespace: metadata.namespace!, name: metadata.name! }
    const isolation = resolveIsolation(spec.isolation, owner, context.isolation)
    const quota = buildClusterQuota({
      isolation,
      rules: resolveRules(context, spec),
      overheads: context.syncer.overheads,
    })
    return { id, spec, rules: { ...quota, mixed: spec.nodes === 'mixed' } }
  } catch (error) {
    throw error instanceof IsolationError ? new InvalidSpecError(error.message) : error
  }
}

/** Reads the spec and the class again, because the client decides how long its upload takes. @throws InvalidSpecError */
export async function findRestoreTarget(
  context: ReconcileContext,
  requested: VirtualCluster,
  id: StateId,
): Promise<CopyTarget> {
  const { namespace = '', name = '' } = requested.metadata
  const object = await context.host.get<VirtualCluster>(resources.virtualclusters, name, { namespace })
  if (object.metadata.uid !== requested.metadata.uid)
    throw new InvalidSpecError('the virtual cluster was recreated during the upload; restore again')
  const { className = '' } = object.spec
  if (className === '') return describeTarget(context, object, id)
  let version = await findVersion(context, object, className, false)
  if ('reason' in version) {
    if (object.status?.class?.name !== className) throw new InvalidSpecError(`spec.className: ${version.message}`)
    version = object.status.class
  }
  return describeTarget(context, { ...object, spec: getEffectiveSpec(object, version.defaults) }, id)
}

/**
 * A paused copy takes no memory, so the budget may be full by its first start. The copy then waits, and leaves the reserve
 * of small clusters alone.
 * @throws RecoveryRequiredError
 */
export async function requireRoomForCopy(
  { copies, store, statusWriter, requeue }: ReconcileContext,
  { object, state: { id, state }, running }: Reconciliation,
  backup: RestoreSource | undefined,
): Promise<void> {
  const latest = statusWriter.getLatest(object)
  const wasPaused = getPauseStart(latest) !== undefined
  const isNewCopy =
    latest.status?.endpoint === undefined && (latest.status?.fork !== undefined || (wasPaused && state === 'kept'))
  if (running !== undefined || !(isNewCopy || (backup !== undefined && wasPaused))) return
  const stored = await store.measure(getKeyspaceId(id))
  const usage = await measureWithBackup(stored, backup)
  const copy = { usage, replaced: isNewCopy ? NO_USAGE : stored, hasHeadroom: backup?.copy === false }
  const shortage = copies.reserveStart({ id, spec: object.spec }, copy)
  if (shortage === undefined) return
  requeue(object, RETRY_MS)
  throw new RecoveryRequiredError(
    'InsufficientMemory',
    `${shortage}. The data is kept, and the virtual cluster starts as soon as it fits`,
  )
}
