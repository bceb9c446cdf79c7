/**
 * Reconcile steps for `spec.sleep`. Sleep is a pause (pause-status.ts) whose condition Synced has the reason Sleeping, and
 * whose endpoint stays open. The status is its only record, so it lasts across restarts and moves between replicas.
 */
import { getRenewalTime } from '../../../cluster/pki/identity.ts'
import { getEffectiveSpec } from '../../api/effective-spec.ts'
import { isSyncStopped } from '../../api/quarantine.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import { isAsleep, WAKE_ANNOTATION } from '../../api/sleep.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { ControlPlane } from '../../engines/engine.ts'
import { computeNextSleep, getIdleLimitMs, maySleep } from '../../sleep/timing.ts'
import type { IdentifiedState } from '../../state/identify.ts'
import { keyOf } from '../../state/registry.ts'
import { resolveAuthenticationAndAudit } from '../authentication-audit.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { resolveIssuer } from '../issuer.ts'
import { describePausing } from '../pause-status.ts'
import { exposeApiServer, listHostNames, publishEndpoint } from './expose.ts'
import { exportKubeconfigs } from './kubeconfig-secrets.ts'
import { drain, stopSync } from './pause.ts'
import { readAuthenticationText } from './validate.ts'

/** The wall clock may be set, so the time of a schedule is compared at least this often. */
const SCHEDULE_CHECK_MS = 10 * 60_000
const RENEWAL_CHECK_MS = 24 * 3_600_000
/** The delay while a backup, or the request that has woken the cluster, is in progress. */
const POSTPONE_MS = 1000

const SYNC_SLEEPING: ConditionUpdate = ['Synced', 'False', 'Sleeping', 'syncing is stopped because of spec.sleep']
const SLEEPING: ConditionUpdate = [
  'Ready',
  'False',
  'Sleeping',
  'the virtual cluster is asleep; the next API request wakes it',
]

/** Puts a running cluster to sleep, or requests a reconciliation for the time at which that may be due. */
export async function sleepIfDue(
  context: ReconcileContext,
  { object, state: { id } }: Reconciliation,
  plane: ControlPlane,
): Promise<void> {
  const { statusWriter, sleeping, transfers } = context
  const { sleep } = object.spec
  const { status } = statusWriter.getLatest(object)
  if (status?.phase !== 'Running') return
  sleeping.waking.delete(id)
  await statusWriter.removeAnnotations(object, [WAKE_ANNOTATION])
  const next = computeNextSleep(sleep, status.nextSleep, context.now())
  if (next !== status.nextSleep) await statusWriter.updateNextSleep(object, next)
  // Without the syncer, the pods would not return after a wake.
  if (!maySleep(sleep) || isSyncStopped(status.quarantine)) return

  const limitMs = getIdleLimitMs(sleep)
  const startedAt = context.steady()
  const untilIdleMs = limitMs === Infinity ? Infinity : limitMs - (await plane.activity()).idleMs
  const untilScheduleMs = next === undefined ? Infinity : Math.min(Date.parse(next.time) - context.now(), SCHEDULE_CHECK_MS) // prettier-ignore
  const delayMs = Math.min(untilIdleMs, untilScheduleMs)
  if (delayMs > 0) return context.requeue(object, Math.ceil(delayMs))
  if (sleeping.isRelaying(id) || transfers.listBusyClusters().includes(keyOf(object)))
    return context.requeue(object, POSTPONE_MS)

  sleeping.stoppingSince.set(id, startedAt)
  await statusWriter.updateStatus(object, 'Pausing', {}, [describePausing([], context.now()), SYNC_SLEEPING])
  const cause = untilIdleMs <= 0 ? `it has had no API activity for ${sleep!.afterIdle!}` : 'of spec.sleep.schedule'
  context.event(object, 'Normal', 'Sleeping', `the virtual cluster is going to sleep because ${cause}`)
  context.requeue(object, 0)
}

/** Stops what still runs of a sleeping cluster, and serves its endpoint. Returns false if the cluster must run. */
export async function keepAsleep(
  context: ReconcileContext,
  cached: VirtualCluster,
  state: IdentifiedState,
): Promise<boolean> {
  const { statusWriter, sleeping, tracker } = context
  const { id } = state
  const latest = statusWriter.getLatest(cached)
  if (!isAsleep(latest)) return false
  const object = { ...latest, spec: getEffectiveSpec(latest) }
  // The syncer must not see the host pods terminate, also if the cluster wakes before they are gone.
  if (!sleeping.waking.has(id)) stopSync(context, id)
  if (await mustWake(context, object, state)) return wake(context, state)

  const hasSettled = object.status!.phase === 'Sleeping' && sleeping.find(id) !== undefined
  const hasStopped = hasSettled || (await drain(context, object, id))
  if (tracker.running.has(id)) return true
  sleeping.stoppingSince.delete(id)
  const owner = { namespace: object.metadata.namespace!, name: object.metadata.name! }
  const current: Reconciliation = { object, owner, state, running: undefined }
  const endpoint = await serveEndpoint(context, current)
  if (endpoint === undefined) return wake(context, state)
  const conditions = [SLEEPING, SYNC_SLEEPING, ...(current.exportCondition ? [current.exportCondition] : [])]
  if (hasStopped) await statusWriter.updateStatus(object, 'Sleeping', { endpoint }, conditions)
  context.requeue(object, RENEWAL_CHECK_MS)
  return true
}

function wake({ sleeping }: ReconcileContext, { id }: IdentifiedState): false {
  sleeping.waking.add(id)
  sleeping.stoppingSince.delete(id)
  return false
}

async function mustWake(
  context: ReconcileContext,
  object: VirtualCluster,
  { id, state }: IdentifiedState,
): Promise<boolean> {
  const { sleeping, tracker, transfers } = context
  const { metadata, status } = object
  if (sleeping.waking.has(id) || metadata.annotations?.[WAKE_ANNOTATION] !== undefined) return true
  // Only a running cluster can apply a changed spec or a backup, or report what is wrong with its state.
  if (metadata.generation! > status!.observedGeneration! || state !== 'kept') return true
  if (transfers.getPendingRestore(id) !== undefined) return true
  // While the pods terminate, the API server still serves the requests itself.
  const [plane, since] = [tracker.running.get(id)?.plane, sleeping.stoppingSince.get(id)]
  if (plane === undefined || since === undefined) return false
  const elapsedMs = context.steady() - since
  return (await plane.activity()).idleMs < elapsedMs
}

/** Returns `status.endpoint`, or undefined if the control plane must start to create or renew its certificates. */
async function serveEndpoint(context: ReconcileContext, current: Reconciliation): Promise<string | undefined> {
  const { object, owner, state } = current
  const addresses = await exposeApiServer(context, current)
  const text = await readAuthenticationText(context, object)
  const serviceAccountIssuer = resolveIssuer(object)
  const { authentication } = resolveAuthenticationAndAudit(object.spec, text, serviceAccountIssuer)
  const issuers = authentication?.config.jwt?.map(({ issuer }) => issuer.url) ?? []
  const served = await context.sleeping.ensure({
    id: state.id,
    ...owner,
    names: listHostNames(context, addresses),
    issuers,
    serviceAccountIssuer,
  })
  if (served === undefined || getRenewalTime(served.identity) <= context.now()) return undefined
  const publication = publishEndpoint(context, current, addresses, served)
  await publication.written
  current.exportCondition = await exportKubeconfigs(context, current, served, publication)
  return publication.endpoint
}
