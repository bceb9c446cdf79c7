/** Carries out the plan's choice for `spec.engine: auto`. A packed control plane serves if no dedicated one can. */
import type { EngineName } from '../../api/auto-engine.ts'
import { mayRunPacked } from '../../api/engine-name.ts'
import type { UpstreamServer } from '../../api/kubernetes.ts'
import { AUTO_ENGINE, PACKED } from '../../lifecycle/auto-engine.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import type { EngineFailure } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { shortenCause, type Placed } from './server.ts'

/** @param run makes the control plane run in one engine */
export async function ensureEngine(
  context: ReconcileContext,
  current: Reconciliation,
  server: UpstreamServer | undefined,
  run: (engine: EngineName) => Promise<Placed>,
): Promise<Placed> {
  const { object, runtime, plan } = current
  const mayBePacked = mayRunPacked(object, server)
  if (object.spec.engine !== 'auto' || !mayBePacked) {
    runtime.autoEngine = undefined
    return run(mayBePacked ? 'packed' : 'dedicated')
  }
  const wanted = plan.engine!
  const known = runtime.autoEngine?.failure
  const failure = known !== undefined && context.clock.steady() < known.retryAt ? known : undefined
  runtime.autoEngine = { wanted, failure }
  if (wanted.name === 'packed') return run('packed')

  const result = await tryDedicated(context, current, () => run('dedicated'))
  if ('conditions' in result) return result
  // If this fails too, the cause lies elsewhere, and the next attempt is for a dedicated control plane again.
  const placed = await run('packed')
  runtime.autoEngine = { wanted: PACKED, failure: { ...result, retryAt: context.clock.steady() + AUTO_ENGINE.retryMs } }
  return placed
}

/** A packed control plane that runs keeps serving during the wait for a pod, so that wait is no failure. */
async function tryDedicated(
  { engines }: ReconcileContext,
  { runtime, signal }: Reconciliation,
  run: () => Promise<Placed>,
): Promise<Placed | Omit<EngineFailure, 'retryAt'>> {
  const shortage = runtime.running?.engine === 'packed' ? engines.dedicated.explainCrowding?.(runtime.id) : undefined
  if (shortage !== undefined) return { reason: 'InsufficientMemory', cause: shortage }
  try {
    const placed = await run()
    const isPodBlocked = placed.conditions.some(
      ([type, , reason]) => type === 'ControlPlanePod' && reason === 'Blocked',
    )
    if (placed.running !== undefined || !isPodBlocked) return placed
    return { reason: 'StartFailed', cause: shortenCause(placed.blocker.message) }
  } catch (error) {
    const reason = error instanceof RecoveryRequiredError ? error.reason : undefined
    if (reason === 'StateOutdated' || runtime.running !== undefined || signal.aborted || runtime.isClosed) throw error
    const cause = shortenCause((error as Error).message.replace(/\. The data is kept.*/s, ''))
    return { reason: reason === 'InsufficientMemory' ? reason : 'StartFailed', cause }
  }
}
