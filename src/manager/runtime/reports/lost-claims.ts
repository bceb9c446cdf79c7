/** Counts the claims whose host claim is missing in the condition ClaimsLost. */
import { formatRecoveryLink } from '../../../syncer/resources/storage/loss.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { Condition, VirtualClusterStatus } from '../../api/virtual-cluster.ts'
import type { Running } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'

const TYPE = 'ClaimsLost'

const findCondition = (status: VirtualClusterStatus | undefined): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === TYPE)

export function observeLostClaims(
  { syncer }: ReconcileContext,
  { object, runtime }: Reconciliation,
  { syncing }: Running,
): ConditionUpdate[] {
  const count = syncer.countLostClaims(runtime.id)
  if (syncing !== undefined) syncing.lostClaims = count
  // An unused cluster is not synced, so its last count stays.
  const message = count === undefined ? findCondition(object.status)?.message : describeLostClaims(count)
  return message === undefined ? [] : [[TYPE, 'True', 'HostClaimsMissing', message]]
}

function describeLostClaims(count: number): string | undefined {
  if (count === 0) return undefined
  return `${count === 1 ? '1 claim is' : `${count} claims are`} Lost; a claim becomes Bound again when its host claim is restored with the host's backup tool: see ${formatRecoveryLink()}`
}

/** Whether the condition needs a reconciliation. @param reported undefined if the condition is from an earlier start */
export function isLostClaimsOutdated(
  status: VirtualClusterStatus,
  reported: number | undefined,
  count: number | undefined,
): boolean {
  return count !== undefined && count !== reported && (count > 0 || findCondition(status) !== undefined)
}
