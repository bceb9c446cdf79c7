/** Moves a cluster between API servers. The previous one serves until the next one can start, and again if that fails. */
import { equalJson } from '../../../machinery/equality.ts'
import type { Owner } from '../../../syncer/host/control-plane-services.ts'
import {
  allowsMove,
  describeServer,
  isDecisionPending,
  RETRY_VERSION_ANNOTATION,
  type UpstreamServer,
} from '../../api/kubernetes.ts'
import type { ConditionUpdate, Reason } from '../../api/reasons.ts'
import type { Blocker } from '../../lifecycle/states.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import type { Running } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'
import { FlagsRejectedError } from '../../../cluster/startup/errors.ts'

/** With `blocker`, no control plane runs yet, and the next reconciliation has been requested. */
export type Placed = { readonly conditions: readonly ConditionUpdate[] } & (
  | { readonly running: Running; readonly blocker?: undefined }
  | { readonly running: undefined; readonly blocker: Blocker; readonly hasRejectedFlags?: boolean | undefined }
)

type Server = UpstreamServer | undefined
type Cause = { readonly reason: Reason<'VersionApplied'>; readonly message: string }

const MAX_CAUSE_LENGTH = 1000
const RETRY_START_MS = 60_000

export const shortenCause = (cause: string): string => cause.slice(0, MAX_CAUSE_LENGTH).replace(/[.\s]+$/, '')

/** @param retry the value of the annotation during the failed attempt */
function formatRetryHint({ namespace, name }: Owner, retry = ''): string {
  const next = /^\d{1,9}$/.test(retry) ? Number(retry) + 1 : 1
  return `Change spec.kubernetes, or try again with "kubectl annotate --overwrite -n ${namespace} virtualcluster ${name} ${RETRY_VERSION_ANNOTATION}=${next}"`
}

/** @param run makes the control plane run with one API server */
export async function ensureServer(
  context: ReconcileContext,
  current: Reconciliation,
  settings: ResolvedSettings,
  run: (server: Server) => Promise<Placed>,
): Promise<Placed> {
  const { runtime, signal } = current
  const wanted = settings.server
  const previous = findPrevious(context, current, settings)
  const retry = current.object.metadata.annotations?.[RETRY_VERSION_ANNOTATION]
  const isRetry = runtime.failedMove !== undefined && retry !== undefined && retry !== runtime.failedMove.retry
  if (isRetry || previous === undefined || !equalJson(runtime.failedMove?.server, wanted))
    runtime.failedMove = undefined

  const attempt = async (server: Server): Promise<Placed> => {
    const isRunning = equalJson(runtime.running?.server, server)
    const missing = server && !isRunning ? await context.engines.dedicated.prepare?.(server.version) : undefined
    if (missing === undefined) return run(server)
    runtime.enqueue(missing.recheckMs)
    return { running: undefined, blocker: missing, conditions: [] }
  }
  const keepPrevious = async ({ reason, message }: Cause): Promise<Placed> => {
    const placed = await attempt(previous!.server)
    return addCondition(placed, 'False', reason, `${describeServer(previous!.server)} stays in use: ${message}`)
  }
  const rollBack = (cause: string): Promise<Placed> => {
    const message = `${describeServer(wanted)} has not become ready: ${shortenCause(cause)}. ${formatRetryHint(runtime.owner, retry)}`
    runtime.failedMove = { server: wanted, message, retry }
    return keepPrevious({ reason: 'RolledBack', message }).catch((error: unknown) => {
      // Both have failed, so the cause may lie elsewhere.
      runtime.failedMove = undefined
      throw error
    })
  }
  // Settings that have served before are not the cause of a failure.
  const isFirstStart = previous === undefined && current.object.status?.version === undefined

  if (runtime.failedMove !== undefined)
    return keepPrevious({ reason: 'RolledBack', message: runtime.failedMove.message })
  // The status would otherwise say throughout the move that the move is rejected or has failed.
  if (previous !== undefined && (isRetry || isDecisionPending(context.statusWriter.getLatest(current.object)))) {
    const message = `${describeServer(wanted)} is replacing ${describeServer(previous.server)}`
    const conditions = [['VersionApplied', 'False', 'Moving', message] as const]
    await current.reportProgress({ state: 'Starting', blocker: { reason: 'Moving', message }, conditions })
  }
  let placed: Placed
  try {
    placed = await attempt(wanted)
  } catch (error) {
    const isOutdated = error instanceof RecoveryRequiredError && error.reason === 'StateOutdated'
    // While the previous control plane runs, the next one has not been tried.
    if (isOutdated || runtime.running || signal.aborted || runtime.isClosed) throw error
    const cause = (error as Error).message
    if (previous !== undefined) return rollBack(cause)
    if (!isFirstStart || !(error instanceof FlagsRejectedError)) throw error
    runtime.enqueue(RETRY_START_MS)
    const blocker = { reason: 'StartFailed', message: `${shortenCause(cause)}. Correct spec.kubernetes` } as const
    return addCondition({ running: undefined, blocker, conditions: [] }, 'False', blocker.reason, blocker.message)
  }
  const pod = placed.conditions.find(([type]) => type === 'ControlPlanePod')
  if (placed.running !== undefined) {
    const { server } = placed.running
    if (!equalJson(server, wanted))
      return addCondition(placed, 'False', 'WaitingForPod', `${describeServer(server)} stays in use: ${pod![3]}`)
    return wanted === undefined ? placed : addCondition(placed, 'True', 'Applied', `${describeServer(wanted)} serves`)
  }
  const { reason, message } = placed.blocker
  if (previous !== undefined && pod?.[2] === 'Blocked') return rollBack(message)
  if (isFirstStart && placed.hasRejectedFlags === true) return addCondition(placed, 'False', 'StartFailed', message)
  if (reason !== 'Downloading' && reason !== 'VersionUnavailable') return placed
  // A cluster that starts with the own API server could only leave it by a downgrade.
  if (previous === undefined || (previous.isSubstitute && reason === 'Downloading'))
    return addCondition(placed, 'False', reason, message)
  return keepPrevious({ reason, message })
}

/** Returns the API server to fall back to, if there is one that differs from `wanted`. */
function findPrevious(
  { statusWriter }: ReconcileContext,
  { object, runtime }: Reconciliation,
  { server: wanted, isMinimumVersion }: ResolvedSettings,
): { readonly server: Server; readonly isSubstitute?: boolean } | undefined {
  const { status } = statusWriter.getLatest(object)
  if (runtime.running !== undefined || status?.version !== undefined) {
    const server = runtime.running === undefined ? status!.kubernetes : runtime.running.server
    return equalJson(server, wanted) ? undefined : { server }
  }
  const hasSubstitute = isMinimumVersion === true && wanted !== undefined && wanted.featureGates === undefined
  const mayGetData = status?.dataVersion === undefined || allowsMove(object, status.dataVersion, undefined)
  return hasSubstitute && mayGetData ? { server: undefined, isSubstitute: true } : undefined
}

function addCondition(placed: Placed, status: 'True' | 'False', reason: Cause['reason'], message: string): Placed {
  return { ...placed, conditions: [...placed.conditions, ['VersionApplied', status, reason, message]] }
}
