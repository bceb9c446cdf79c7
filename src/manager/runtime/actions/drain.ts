/**
 * The state Draining: deletes the host pods of a cluster that is paused or goes to sleep. The API server and DNS serve them
 * while they terminate, so that they can release their leases. The tenant's Pod objects stay: see `prepareResume`.
 */
import type { KubeObject } from '../../../machinery/object.ts'
import { identityOf } from '../../../syncer/identity.ts'
import { isQuarantined } from '../../api/quarantine.ts'
import { findEarliestRecheckMs, type Recheck } from '../../lifecycle/recheck.ts'
import type { Outcome } from '../../lifecycle/status.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import type { ClusterRuntime } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'
import { openPort } from './control-plane.ts'
import { exposeApiServer, publishEndpoint } from './expose.ts'
import { ensureControlPlane } from './target.ts'

/** A pod that outlasts its grace period by this long is stuck, for example on a lost node, and needs no API server. */
const STUCK_AFTER_MS = 30_000
/** The same while a user waits for the other pods to return. */
const STUCK_BEFORE_RESUME_MS = 5000
const MIN_POLL_MS = 100
const MAX_POLL_MS = 10_000
const MAX_NAMED_PODS = 3

/** Returns undefined once the wait for the pods is over. */
export async function drain(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings | undefined,
): Promise<Outcome | undefined> {
  const { runtime, plan } = current
  const { next, since } = plan.stop!
  const mayServe = next !== 'Paused' && plan.blocker === undefined
  if (!mayKeepRunning(current)) await runtime.stop()
  runtime.enter('Draining', mayServe ? 'wait' : 'refuse')
  if (runtime.running !== undefined) runtime.running.hasLostPods = true
  const pods = await context.syncer.withdraw(runtime.id)
  const now = context.now()
  const stuckBefore = now - (next === 'Serving' ? STUCK_BEFORE_RESUME_MS : STUCK_AFTER_MS)
  if (pods.every(({ metadata }) => Date.parse(metadata.deletionTimestamp ?? '') < stuckBefore)) {
    runtime.isDrained = true
    // The load that needed a dedicated control plane has ended.
    runtime.target.forgetEngineFailure()
    runtime.hasStuckPods = pods.length > 0
    return undefined
  }
  // Most pods stop within seconds, so the checks start fast and slow down.
  const poll = { recheckMs: Math.min(MAX_POLL_MS, Math.max(MIN_POLL_MS, (now - Date.parse(since)) / 10)) }
  const mustStart = mayServe && runtime.hasCurrentData && runtime.plane === undefined
  const started = mustStart ? await serveWithoutSync(context, current, settings!) : undefined
  const names = listNames(pods.map((pod) => identityOf(pod) ?? pod.metadata))
  return {
    state: 'Draining',
    terminating: `waiting for pods to terminate: ${names}`,
    recheckMs: findEarliestRecheckMs(poll, started),
  }
}

/** Names the host pods that a stopped cluster has left, and looks again for as long as there are any. */
export async function describeStuckPods(
  { syncer }: ReconcileContext,
  runtime: ClusterRuntime,
): Promise<Pick<Outcome, 'terminating' | 'recheckMs'>> {
  const pods = runtime.hasStuckPods ? await syncer.withdraw(runtime.id) : []
  runtime.hasStuckPods = pods.length > 0
  if (pods.length === 0) return {}
  const names = listNames(pods.map(({ metadata }) => metadata))
  const terminating = `host pods are still terminating after their grace period; check their nodes and finalizers: ${names}`
  return { terminating, recheckMs: MAX_POLL_MS }
}

/** A drain can take ten minutes, for which neither a quarantine nor a revocation may wait. */
function mayKeepRunning({ object, runtime: { running }, plan }: Reconciliation): boolean {
  const version = running?.plane.credentialsVersion
  const isRotated = (object.spec.credentialsVersion ?? version) !== version
  const mustLeaveProcess = isQuarantined(object) && running?.engine === 'packed'
  return plan.blocker === undefined && !isRotated && !mustLeaveProcess
}

/** The drain has begun in another process, or the control plane has ended since. */
async function serveWithoutSync(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings,
): Promise<Recheck> {
  const { runtime } = current
  const proxy = await openPort(context, current)
  const addresses = await exposeApiServer(context, current)
  try {
    const { running, recheckMs } = await ensureControlPlane(context, current, { settings, addresses, proxy })
    if (running === undefined) return { recheckMs }
    running.hasLostPods = true
    runtime.quietSince = context.clock.steady()
    await publishEndpoint(context, current, addresses, running.plane).written
    runtime.open(running)
    return { recheckMs }
  } catch (error) {
    // The drain needs no memory, and a later start reports the shortage.
    if (!(error instanceof RecoveryRequiredError)) throw error
    return {}
  }
}

export function listNames(pods: readonly Pick<KubeObject['metadata'], 'namespace' | 'name'>[]): string {
  const names = pods.slice(0, MAX_NAMED_PODS).map(({ namespace, name }) => `${namespace!}/${name!}`)
  return names.join(', ') + (pods.length > names.length ? ` and ${pods.length - names.length} more` : '')
}
