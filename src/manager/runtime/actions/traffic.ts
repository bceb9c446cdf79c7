/** Applies `spec.sleep.wakeOnTraffic` in every state. No failure here holds back a start or a stop. */
import { messageOf } from '../../../controllers/errors.ts'
import type { IsolationPolicy } from '../../../syncer/policy/isolation.ts'
import { isSyncStopped } from '../../api/quarantine.ts'
import type { Plan } from '../../lifecycle/plan.ts'
import type { Recheck } from '../../lifecycle/recheck.ts'
import { chooseTrafficMode } from '../../lifecycle/traffic.ts'
import { ClusterTraffic } from '../../traffic/cluster-traffic.ts'
import { allowActivator } from '../../traffic/policies.ts'
import type { ClusterRuntime } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings, Subject } from '../context.ts'

const RETRY_DELAY_MS = 2000
/** A tenant decides how many Services there are. */
const MAX_WARNINGS = 20

/** Runs before the other actions, so that the activator is an endpoint before the first pod is deleted. */
export async function routeTraffic(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings | undefined,
): Promise<Recheck> {
  const { object, owner, runtime, plan } = current
  // The slices are the next holder's.
  if (plan.state === 'Foreign' || plan.state === 'Leaving') return {}
  const mode = chooseTrafficMode(plan)
  const sleep = settings?.spec.sleep
  if (mode === undefined || sleep?.wakeOnTraffic !== true || isSyncStopped(object.status?.quarantine))
    return stopTraffic(context, current)
  const { isolation, rules, withdrawnRules } = settings!
  const traffic = (runtime.traffic ??= new ClusterTraffic(context.activator, runtime))
  traffic.configure({ mode, ignoredUserAgents: sleep.ignoreUserAgents ?? [], isolation: isolation.networkPolicy })
  return attempt(context, current, async () => {
    // After a restart, nothing else watches the Ingresses and routes that only this cluster's rules allow.
    await context.syncer.watchFor({ uid: runtime.id, ...owner, rules, withdrawnRules })
    return traffic.update()
  })
}

/** Puts the activator beside the pods of a serving cluster, or takes it away. */
export async function sampleTraffic(context: ReconcileContext, subject: Subject, plan: Plan): Promise<Recheck> {
  const { traffic } = subject.runtime
  return traffic?.setSampling(plan.samplesTraffic === true) ? attempt(context, subject, () => traffic.update()) : {}
}

/** Ends the held connections and deletes the slices. The cluster keeps its port numbers. */
export function stopTraffic(context: ReconcileContext, subject: Subject): Promise<Recheck> {
  const { slices } = context.activator
  const { runtime } = subject
  runtime.closeTraffic()
  return attempt(context, subject, async () => {
    for (const slice of slices.list(runtime.key)) await slices.delete(slice)
    return []
  })
}

/** Deletes the slices of a deleted cluster, before its ports are released. */
export async function purgeTraffic({ activator }: ReconcileContext, key: string): Promise<void> {
  const { slices, ports } = activator
  if (ports.claims.listTrafficPorts(key).length + slices.list(key).length > 0) await slices.purge(key)
}

/** Returns the isolation settings for the syncer. */
export function extendIsolation(
  { activator }: ReconcileContext,
  { key, traffic }: ClusterRuntime,
  isolation: IsolationPolicy,
): IsolationPolicy {
  if (traffic === undefined) return isolation
  return allowActivator(isolation, activator.ports.claims.listTrafficPorts(key), activator.policyAddresses)
}

/** Records an event for each new warning, and retries after a failure. */
async function attempt(
  context: ReconcileContext,
  { object, runtime }: Subject,
  update: () => Promise<string[]>,
): Promise<Recheck> {
  const { traffic } = runtime
  let recheckMs: number | undefined
  const warnings = await update().catch((error: unknown) => {
    if (runtime.isClosed) return []
    context.activator.metrics.countFailedUpdate()
    context.log.warn(`cannot update the activator of virtual cluster ${runtime.key}`, { error: messageOf(error) })
    recheckMs = RETRY_DELAY_MS
    return [...(traffic?.reported ?? []), `spec.sleep.wakeOnTraffic is not applied yet: ${messageOf(error)}`]
  })
  if (traffic === undefined) return { recheckMs }
  const unique = [...new Set(warnings)]
  const more = unique.length > MAX_WARNINGS ? [`further Services are not covered by spec.sleep.wakeOnTraffic`] : []
  const current = new Set([...unique.slice(0, MAX_WARNINGS), ...more])
  for (const message of current.difference(traffic.reported))
    context.event(object, 'Warning', 'ServiceNotCovered', message)
  traffic.reported = current
  return { recheckMs }
}
