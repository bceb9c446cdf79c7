/** Carries out the plan's choice for `spec.engine: auto`. A packed control plane serves if no dedicated one can. */
import type { EngineName } from '../../api/auto-engine.ts'
import { mayRunPacked, requiresDedicated } from '../../api/engine-name.ts'
import type { UpstreamServer } from '../../api/kubernetes.ts'
import { AUTO_ENGINE, PACKED } from '../../lifecycle/auto-engine.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import type { EngineFailure } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { shortenCause, type Placed } from './server.ts'

/** How often a move for `spec.engine: dedicated` checks whether memory has become free. */
const RECHECK_MEMORY_MS = 30_000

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
    return mayBePacked ? run('packed') : runDedicated(context, current, server, run)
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

/** A packed control plane keeps serving until its replacement fits, if only `spec.engine` requires the move. */
async function runDedicated(
  { engines }: ReconcileContext,
  { object, runtime }: Reconciliation,
  server: UpstreamServer | undefined,
  run: (engine: EngineName) => Promise<Placed>,
): Promise<Placed> {
  const mayStay = runtime.running?.engine === 'packed' && !requiresDedicated(object, server)
  const shortage = mayStay ? await engines.dedicated.explainShortage?.(runtime.id, false) : undefined
  if (shortage === undefined) return run('dedicated')
  runtime.enqueue(RECHECK_MEMORY_MS)
  const placed = await run('packed')
  const message = `the control plane stays packed until a dedicated one fits into memory: ${shortage}`
  return { ...placed, conditions: [...placed.conditions, ['EngineChosen', 'False', 'InsufficientMemory', message]] }
}

/** A packed control plane that runs keeps serving during the wait for a pod, so that wait is no failure. */
async function tryDedicated(
  { engines }: ReconcileContext,
  { runtime, signal }: Reconciliation,
  run: () => Promise<Placed>,
): Promise<Placed | Omit<EngineFailure, 'retryAt'>> {
  // The start checks this too, but only after the packed control plane has stopped.
  const isMove = runtime.running?.engine === 'packed'
  const shortage = isMove ? await engines.dedicated.explainShortage?.(runtime.id, true) : undefined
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
    const cause = shortenCause(error instanceof RecoveryRequiredError ? error.problem : (error as Error).message)
    return { reason: reason === 'InsufficientMemory' ? reason : 'StartFailed', cause }
  }
}
