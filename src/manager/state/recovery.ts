/** A lost or outdated state needs a decision of the host administrator. Until then, nothing is changed on the host. */
import type { IdentifiedState } from './identify.ts'
import { InvalidSpecError } from '../api/errors.ts'
import {
  RECOVERY_DECISIONS,
  LOST_STATE_ANNOTATION,
  STATE_ANNOTATION,
  type RecoveryDecision,
  type VirtualCluster,
} from '../api/virtual-cluster.ts'

/** The virtual cluster cannot start yet. Its phase becomes Waiting, and nothing is changed on the host. */
export class RecoveryRequiredError extends Error {
  readonly reason: 'StateLost' | 'StateOutdated' | 'Restoring' | 'InsufficientMemory' | 'Suspected' | 'Quarantined'

  constructor(reason: RecoveryRequiredError['reason'], message: string) {
    super(message)
    this.reason = reason
  }
}

export const RECOVERY_HINT = `Restore the data directory and restart the manager, or annotate the virtual cluster with ${LOST_STATE_ANNOTATION}=discard to continue with the data that is present and delete all other synced objects from the host.`

/** An in-memory state is expected to disappear, so it never counts as lost. */
export function isLost(object: VirtualCluster, { state }: Pick<IdentifiedState, 'state'>): boolean {
  return state === 'lost' && object.status?.state?.volatile !== true
}

/** A lost state is replaced with an empty one only if the administrator has decided so. @throws RecoveryRequiredError */
export function requireState(object: VirtualCluster, { id, state, instead }: IdentifiedState): void {
  if (getRecoveryDecision(object) !== undefined || !isLost(object, { state })) return
  const other = instead === undefined ? '' : ` (a different state is stored under this name: to use it, set the annotation ${STATE_ANNOTATION} to ${instead})` // prettier-ignore
  throw new RecoveryRequiredError(
    'StateLost',
    `the virtual cluster's state ${id} is not in this manager's data directory${other}. Nothing was changed on the host. ${RECOVERY_HINT}`,
  )
}

/** @throws InvalidSpecError */
export function getRecoveryDecision({ metadata }: VirtualCluster): RecoveryDecision | undefined {
  const text = metadata.annotations?.[LOST_STATE_ANNOTATION]
  if (text === undefined) return undefined
  const decision = RECOVERY_DECISIONS.find((each) => each === text)
  if (decision === undefined)
    throw new InvalidSpecError(`the annotation ${LOST_STATE_ANNOTATION} is ${JSON.stringify(text)}, it must be one of ${RECOVERY_DECISIONS.join(', ')}`) // prettier-ignore
  return decision
}
