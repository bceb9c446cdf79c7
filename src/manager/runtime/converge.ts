/** Brings what a runtime holds into the state of a plan. The queue runs one call at a time for each cluster. */
import { isStoreFull } from '../../store/error.ts'
import { hasHadData } from '../api/data-history.ts'
import { InvalidSpecError } from '../api/errors.ts'
import type { VirtualClusterStatus } from '../api/virtual-cluster.ts'
import { restoreStopped } from '../backup/stopped-restore.ts'
import { findEarliestRecheckMs, type Recheck } from '../lifecycle/recheck.ts'
import type { Blocker } from '../lifecycle/states.ts'
import type { Outcome } from '../lifecycle/status.ts'
import { RecoveryRequiredError } from '../state/recovery.ts'
import { describeStuckPods, drain } from './actions/drain.ts'
import { ensureFork } from './actions/fork.ts'
import { purge } from './actions/purge.ts'
import { release, shutDown } from './actions/release.ts'
import { serve } from './actions/serve.ts'
import { keepAsleep, openStandby } from './actions/sleep.ts'
import { renewExportedTokens } from './actions/token-renewal.ts'
import { routeTraffic, stopTraffic } from './actions/traffic.ts'
import { unload } from './actions/unload.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from './context.ts'
import { describeStoredState } from '../state/outdated.ts'

/** Has the earliest recheck of all actions. */
interface Convergence extends Recheck {
  /** Undefined if there is nothing to report, as when a copy or a drain is complete and the next plan differs. */
  readonly outcome: Outcome | undefined
}

/**
 * @param settings are present for every plan that starts a control plane or a standby
 * @throws an error after which the reconciliation is retried
 */
export async function converge(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings | undefined,
): Promise<Convergence> {
  current.runtime.checkHeld()
  const traffic = await routeTraffic(context, current, settings)
  const outcome = await actOrBlock(context, current, settings)
  // In the other states, the cluster writes its Secrets itself, or soon will.
  const isHeldUp =
    outcome?.state === 'Paused' || (outcome?.blocker !== undefined && outcome.blocker.reason !== 'Suspected')
  const renewal = isHeldUp && (await renewExportedTokens(context, current))
  return {
    outcome: renewal ? { ...outcome, conditions: [...(outcome.conditions ?? []), renewal] } : outcome,
    recheckMs: findEarliestRecheckMs(traffic, outcome),
  }
}

async function actOrBlock(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings | undefined,
): Promise<Outcome | undefined> {
  const { runtime, plan } = current
  try {
    return await act(context, current, settings)
  } catch (error) {
    // Connections would wait for a start that cannot succeed. A standby responds to them with the cause.
    if (isStoreFull(error) && plan.state === 'Serving' && runtime.hasCurrentData && runtime.running === undefined)
      await openStandby(context, current, settings!)
    const blocked = describeBlock(error)
    if (blocked === undefined) throw error
    // A conflict with an object on the host leaves a cluster that is being served as it is.
    const keepsState =
      plan.state === 'Copying' || (blocked.blocker.reason === 'Invalid' && runtime.route().to === 'local')
    if (keepsState) return { ...blocked, state: runtime.state }
    await runtime.stop()
    runtime.enter('Blocked')
    const traffic = await stopTraffic(context, current)
    return { ...blocked, state: runtime.state, recheckMs: findEarliestRecheckMs(blocked, traffic) }
  }
}

/** Some causes show only during a start or a copy, such as a lack of memory or a Service name that is taken. */
function describeBlock(error: unknown): (Omit<Outcome, 'state'> & { readonly blocker: Blocker }) | undefined {
  if (error instanceof RecoveryRequiredError)
    return { blocker: { reason: error.reason, message: error.message }, recheckMs: error.recheckMs }
  if (!(error instanceof InvalidSpecError)) return undefined
  const { message, awaitedVersion } = error
  return {
    blocker: { reason: 'Invalid', message },
    ...(awaitedVersion !== undefined && { fields: { awaitedVersion } }),
  }
}

async function act(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings | undefined,
): Promise<Outcome | undefined> {
  const { object, runtime, plan } = current
  const { state, blocker } = plan
  switch (state) {
    case 'Foreign':
    case 'Leaving':
      return release(context, runtime)
    case 'Deleting':
      return purge(context, current)
    case 'Copying':
      runtime.enter(state)
      return ensureFork(context, current)
    case 'Blocked':
      // A suspect starts again soon, so it keeps its pod.
      await (blocker?.reason === 'Suspected' ? runtime.stop() : shutDown(context, runtime))
      runtime.enter(state)
      return { state, blocker }
    case 'Draining':
      return drain(context, current, settings)
    case 'Paused':
      await shutDown(context, runtime)
      runtime.enter(state)
      // The restored data must be observed, or scheduled backups would not save it.
      if (await restoreStopped(context, object, runtime.id, () => current.recordFields({ init: undefined })))
        return undefined
      return {
        state,
        ...(await describeStuckPods(context, runtime)),
        fields: { state: await describePausedState(context, current) },
      }
    case 'Asleep':
      return keepAsleep(context, current, settings!)
    case 'Unloaded':
      return unload(context, current)
    case 'Starting':
    case 'Restoring':
    case 'Serving':
      return serve(context, current, settings!)
  }
}

/** An upload that an earlier release has accepted for a paused cluster left no trace in the status, so its loss would go unnoticed. */
async function describePausedState(
  { store, volatile }: ReconcileContext,
  { object, runtime }: Reconciliation,
): Promise<VirtualClusterStatus['state']> {
  if (volatile || !runtime.hasCurrentData || hasHadData(object)) return describeStoredState(store, object, runtime.id)
  return describeStoredState(store, { ...object, status: { phase: 'Paused', state: { revision: 0 } } }, runtime.id)
}
