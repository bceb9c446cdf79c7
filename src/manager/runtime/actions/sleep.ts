/** The state Asleep: a standby with only the cluster's keys serves its port. */
import type { Clock } from '../../../client/clock.ts'
import { toDialAddress } from '../../../cluster/listener.ts'
import { isRenewalDue, withNames } from '../../../cluster/pki/identity.ts'
import type { ControlPlane } from '../../engines/engine.ts'
import type { Plan } from '../../lifecycle/plan.ts'
import { findEarliestRecheckMs } from '../../lifecycle/recheck.ts'
import type { Outcome } from '../../lifecycle/status.ts'
import type { Standby } from '../../ports/standby.ts'
import { getKeyspaceId } from '../../state/keyspaces.ts'
import type { ClusterRuntime } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings, Subject } from '../context.ts'
import { openPort } from './control-plane.ts'
import { describeStuckPods } from './drain.ts'
import { exposeApiServer, listHostNames, publishEndpoint, type ApiAddresses } from './expose.ts'
import { exportKubeconfigs } from './kubeconfig-secrets.ts'
import { shutDown } from './release.ts'
import { describeStoredState } from '../../state/outdated.ts'

const RENEWAL_CHECK_MS = 24 * 3_600_000

/** Returns undefined if the control plane must start: for a last request, or to create or renew its certificates. */
export async function keepAsleep(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings,
): Promise<Outcome | undefined> {
  const { runtime } = current
  const { plane } = runtime
  runtime.enter('Asleep')
  if (runtime.standby === undefined || runtime.running !== undefined) await shutDown(context, runtime)
  if (await wasUsedSince(context.clock, plane, runtime.quietSince)) {
    runtime.requestWake('an API request')
    return undefined
  }
  const opened = await openStandby(context, current, settings)
  if (opened === undefined) {
    runtime.requestWake('the renewal of its certificates')
    return undefined
  }
  const { standby, addresses } = opened
  const publication = publishEndpoint(context, current, addresses, standby)
  await publication.written
  const exported = await exportKubeconfigs(context, current, standby, publication)
  const stuck = await describeStuckPods(context, runtime)
  return {
    state: 'Asleep',
    terminating: stuck.terminating,
    fields: {
      endpoint: publication.endpoint,
      state: await describeStoredState(context.store, current.object, runtime.id),
    },
    conditions: exported.conditions,
    recheckMs: findEarliestRecheckMs({ recheckMs: RENEWAL_CHECK_MS }, stuck, exported),
  }
}

/** Whether a control plane has served a user after a time on the steady clock. */
export async function wasUsedSince(
  clock: Pick<Clock, 'steady'>,
  plane: ControlPlane | undefined,
  since: number | undefined,
): Promise<boolean> {
  if (plane === undefined || since === undefined) return false
  const elapsedMs = clock.steady() - since
  const { idleMs, requests } = await plane.activity()
  // A control plane that does not respond reports no requests.
  return requests > 0 && idleMs < elapsedMs
}

/** Adds the stored revision to the drain of a sleep, unless a user may have written. Newer data cancels the sleep after a crash. */
export async function addUnusedRevision(
  { clock, store }: ReconcileContext,
  { object, runtime }: Subject,
  { stop }: Plan,
  outcome: Outcome,
): Promise<Outcome> {
  const { plane } = runtime
  if (outcome.state !== 'Draining' || stop?.next !== 'Asleep' || plane === undefined) return outcome
  // The revision is read first, so that each write up to it belongs to a request that the check sees.
  const state = await describeStoredState(store, object, runtime.id)
  if (await wasUsedSince(clock, plane, runtime.quietSince)) return outcome
  return { ...outcome, fields: { ...outcome.fields, state } }
}

/** Writes nothing to the cluster's data. Returns undefined if the certificates are missing or due for renewal. */
export async function openStandby(
  context: ReconcileContext,
  current: Reconciliation,
  { access, spec }: ResolvedSettings,
): Promise<{ readonly standby: Standby; readonly addresses: ApiAddresses } | undefined> {
  const { owner, runtime } = current
  const { port } = await openPort(context, current)
  const addresses = await exposeApiServer(context, current)
  const host = toDialAddress(context.address)
  const naming = { name: owner.name, addresses: [host, ...listHostNames(context, addresses)], now: context.now() }
  const stored = runtime.standby?.identity ?? (await context.storage.readIdentity(runtime.id, naming))
  if (stored === undefined || isRenewalDue(stored, naming.now)) return undefined
  const names = [...new Set([...stored.server.addresses, ...naming.addresses])]
  const settings = {
    name: owner.name,
    endpoint: { host, port },
    identity: withNames(stored, { ...naming, addresses: names }),
    authentication: access.authentication,
    // The standby of a cluster that cannot start responds to every user with the cause.
    ignoredClients: current.plan.state === 'Asleep' ? spec.sleep?.ignoreClients : undefined,
    grants: access.tokenGrants ?? [],
    serviceAccountIssuer: access.serviceAccountIssuer,
  }
  runtime.checkHeld()
  runtime.standby?.configure(settings)
  runtime.standby ??= context.createStandby(getKeyspaceId(runtime.id), settings, wake.bind(undefined, runtime))
  context.coordinator.ports.router.wake()
  return { standby: runtime.standby, addresses }
}

function wake(runtime: ClusterRuntime, cause: string): void {
  if (!runtime.isWakeRequested) runtime.enqueue()
  runtime.requestWake(cause)
}
