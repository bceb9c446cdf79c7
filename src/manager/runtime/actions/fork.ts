/**
 * The state Copying, for `spec.from`. The store copies the source's keyspace in one atomic step, and the control plane
 * adapts it at its first start (cluster/backup/fork.ts). Everything before the record of the state can be repeated.
 */
import { IDENTITY_KEY } from '../../../cluster/pki/identity.ts'
import { timestamp } from '../../../machinery/codec/times.ts'
import type { Placement } from '../../../syncer/types.ts'
import { placement } from '../../../syncer/translate/placement.ts'
import { getEffectiveSpec } from '../../api/effective-spec.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import { MAX_FORKED_VOLUMES, type ForkedVolume, type ForkSource } from '../../api/fork.ts'
import type { StateId } from '../../api/ids.ts'
import { getDataVersion } from '../../api/kubernetes.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import { CopyRejectedError, NoRoomError } from '../../backup/copy-admission.ts'
import type { ControlPlane } from '../../engines/engine.ts'
import { validateFork } from '../../fork/checks.ts'
import { findSource, isInitializing, SourceMissingError } from '../../fork/source.ts'
import { listBoundClaims, VolumeCloner } from '../../fork/volumes.ts'
import type { IdentifiedState } from '../../state/identify.ts'
import { getKeyspaceId } from '../../state/keyspaces.ts'
import { keyOf } from '../../state/registry.ts'
import type { ReconcileContext, Reconciliation, Subject } from '../context.ts'
import { describeTarget } from './copy.ts'
import { resolveRules } from '../settings/resolve.ts'
import { isQuarantined } from '../../api/quarantine.ts'
import type { Blocker } from '../../lifecycle/states.ts'
import type { Outcome, StatusFields } from '../../lifecycle/status.ts'

const MIN_POLL_MS = 200
const MAX_POLL_MS = 60_000

const getSuggestedSource = ({ wantedClass, state }: Subject): ForkSource | undefined =>
  wantedClass === undefined || 'reason' in wantedClass || state.state !== 'new' ? undefined : wantedClass.defaults.from

/** Whether the cluster may neither start nor be paused yet. */
export function isForkPending(context: ReconcileContext, subject: Subject): boolean {
  const { object, state } = subject
  if ((object.spec.from ?? getSuggestedSource(subject)) !== undefined && needsCopy(context, object, state)) return true
  return listVolumes(context, object).some(({ phase }) => phase === 'Snapshotting')
}

/** Returns what the fork waits for, if anything. @throws InvalidSpecError */
export async function ensureFork(context: ReconcileContext, current: Reconciliation): Promise<Outcome | undefined> {
  const blocker = await advanceFork(context, current).catch((error: unknown): Blocker => {
    // The source may appear, and room may become free.
    if (!(error instanceof SourceMissingError || error instanceof NoRoomError)) throw error
    return { reason: 'Invalid', message: error.message }
  })
  if (blocker === undefined) return undefined
  const recheckMs = blocker.reason === 'SourceUnconfirmed' ? undefined : computePollMs(context, current.object)
  return { state: 'Copying', blocker, recheckMs }
}

async function advanceFork(context: ReconcileContext, current: Reconciliation): Promise<Blocker | undefined> {
  const { object, state, wantedClass } = current
  const { from, className } = object.spec
  if (!needsCopy(context, object, state)) return collectSnapshots(context, current)
  if (wantedClass !== undefined && 'reason' in wantedClass)
    throw new InvalidSpecError(`spec.className: ${wantedClass.message}`)
  if (from !== undefined)
    return copySource(
      context,
      { ...current, object: { ...object, spec: getEffectiveSpec(object, wantedClass?.defaults) } },
      from,
    )
  const suggested = getSuggestedSource(current)
  if (suggested === undefined) return collectSnapshots(context, current)
  const message = `the class "${className!}" forks a virtual cluster, which needs the permissions for a backup of it. To confirm that you have them, set spec.from to ${JSON.stringify(suggested)}`
  return { reason: 'SourceUnconfirmed', message }
}

/** Lets the claims of a running fork bind to their snapshots. */
export async function cloneVolumes(
  context: ReconcileContext,
  { object, state }: Reconciliation,
  plane: ControlPlane,
): Promise<Pick<Outcome, 'fields' | 'recheckMs'>> {
  const volumes = listVolumes(context, object)
  if (!volumes.some(({ phase }) => phase === 'Cloning')) return {}
  const updated = await createCloner(context, object, state.id).provideSnapshots(volumes, plane.client)
  const isPending = updated.some(({ phase }) => phase === 'Cloning')
  return {
    fields: withVolumes(context, object, updated),
    recheckMs: isPending ? computePollMs(context, object) : undefined,
  }
}

/** Deletes the snapshots that an unfinished fork has on the host. */
export async function deleteForkSnapshots(
  context: ReconcileContext,
  object: VirtualCluster,
  id: StateId,
): Promise<void> {
  const volumes = listVolumes(context, object)
  if (context.host.namespaces === undefined && (object.spec.from?.volumes === true || volumes.length > 0))
    await createCloner(context, object, id).deleteSnapshots(volumes)
}

export const listVolumes = ({ statusWriter }: ReconcileContext, object: VirtualCluster): readonly ForkedVolume[] =>
  statusWriter.getLatest(object).status?.fork?.volumes ?? []

function needsCopy({ states, transfers }: ReconcileContext, object: VirtualCluster, { id, state }: IdentifiedState) {
  const hasState = state === 'lost' || states.getCreationSettings(object, id).id !== undefined
  return !hasState && !transfers.isRestoreRequested(object) && !transfers.hasUpload(id)
}

/** @param current its object has the effective spec */
async function copySource(
  context: ReconcileContext,
  current: Reconciliation,
  from: ForkSource,
): Promise<Blocker | undefined> {
  const { host, store, states, transfers, statusWriter } = context
  const { object } = current
  const { id } = current.state
  // The status is written after the copy, so only the record is missing.
  if (statusWriter.getLatest(object).status?.fork !== undefined && states.identify(object).state === 'kept')
    return states.record(object, id).then(() => undefined)
  const source = await findSource(context, object, from)
  const wait = (cause: string): Blocker => ({
    reason: 'WaitingForSource',
    message: `the source ${keyOf(source.object)} ${cause}`,
  })
  if (source.id === undefined) return wait('has not run under this manager yet')
  // The copy would bring the objects that have ended a manager back into its process.
  if (isQuarantined(source.object)) return wait('is quarantined; see its condition Quarantined')
  if (transfers.hasUploadInAnyWorker(source.id)) return wait('has a restore that is not finished')
  // The copy of a release that Helm is installing would stay pending.
  if (isInitializing(source.object)) return wait('is still applying spec.init; see its condition Initialized')
  validateFork(object, source.object)
  const dataVersion = getDataVersion(source.object)
  const rules = resolveRules(context, object.spec)
  const claims = await listBoundClaims(host, source.id, getPlacement(source.object, source.id))
  const clones = from.volumes === true
  if (clones && claims.length > MAX_FORKED_VOLUMES)
    throw new InvalidSpecError(
      `spec.from.volumes: the source has ${claims.length} volumes, and a fork clones at most ${MAX_FORKED_VOLUMES}; remove the field`,
    )
  if (!(await copyKeyspace(context, object, id, source.id))) return wait('has no stored state')
  if (transfers.hasUploadInAnyWorker(source.id)) {
    context.copies.release(id)
    await store.drop(getKeyspaceId(id))
    return wait('has a restore that is not finished')
  }
  // Once the status has the fork, a state that is not stored counts as lost.
  states.markStored(id)
  const fork = {
    source: keyOf(source.object),
    time: timestamp(context.now()),
    claims: claims.length,
    ...(clones && { volumes: await createCloner(context, object, id).takeSnapshots(claims, rules) }),
  }
  const phase = statusWriter.getLatest(object).status?.phase ?? 'Pending'
  await current.recordFields({ phase, fork, ...(dataVersion !== undefined && { dataVersion }) })
  await states.record(object, id)
  context.event(object, 'Normal', 'Forked', `the objects of ${keyOf(source.object)} were copied`)
  return undefined
}

/** Returns false if the source has no stored state. A rejected copy leaves no data. @throws InvalidSpecError */
async function copyKeyspace(
  context: ReconcileContext,
  object: VirtualCluster,
  id: StateId,
  source: StateId,
): Promise<boolean> {
  const { store, copies } = context
  const target = describeTarget(context, object, id)
  try {
    await copies.admitSource(target, source)
    const result = await store.copy(getKeyspaceId(source), getKeyspaceId(id), IDENTITY_KEY)
    if (result === 'missing') return false
    // The keyspace of a cluster that has served is not an interrupted copy.
    if (result === 'exists' && object.status?.endpoint !== undefined) return true
    await copies.admitFork(target).catch(async (error: unknown) => {
      await store.drop(getKeyspaceId(id))
      throw error
    })
    return true
  } catch (error) {
    copies.release(id)
    if (!(error instanceof CopyRejectedError)) throw error
    throw new (error instanceof NoRoomError ? NoRoomError : InvalidSpecError)(`spec.from: ${error.message}`)
  }
}

/** Returns undefined once all snapshots of the source are taken. */
async function collectSnapshots(context: ReconcileContext, current: Reconciliation): Promise<Blocker | undefined> {
  const { object, state } = current
  const volumes = listVolumes(context, object)
  if (!volumes.some(({ phase }) => phase === 'Snapshotting')) return undefined
  const updated = await createCloner(context, object, state.id).collectSnapshots(volumes, context.now())
  await current.recordFields(withVolumes(context, object, updated))
  const pending = updated.find(({ phase }) => phase === 'Snapshotting')
  if (pending === undefined) return undefined
  const message = `the snapshot of the claim ${pending.namespace}/${pending.name} is not ready yet`
  return { reason: 'Snapshotting', message }
}

const withVolumes = (
  { statusWriter }: ReconcileContext,
  object: VirtualCluster,
  volumes: readonly ForkedVolume[],
): StatusFields => ({ fork: { ...statusWriter.getLatest(object).status!.fork!, volumes } })

/** The delay grows with the time since the creation or the latest start. */
function computePollMs({ now, statusWriter }: ReconcileContext, object: VirtualCluster): number {
  const ready = statusWriter.getLatest(object).status?.conditions?.find(({ type }) => type === 'Ready')
  const since = Date.parse(ready?.lastTransitionTime ?? object.metadata.creationTimestamp!)
  return Math.min(Math.max(MIN_POLL_MS, (now() - since) / 4), MAX_POLL_MS)
}

const getPlacement = ({ spec, metadata }: VirtualCluster, uid: StateId): Placement =>
  placement({ mode: spec.placement, uid, namespace: metadata.namespace!, name: metadata.name! })

const createCloner = ({ host }: ReconcileContext, object: VirtualCluster, id: StateId): VolumeCloner =>
  new VolumeCloner(host, id, getPlacement(object, id))
