/** A lost or outdated state needs a decision of the host administrator. Until then, nothing is changed on the host. */
import type { Identified } from './identify.ts'
import { Unacceptable } from '../api/errors.ts'
import { DECISIONS, LOST_STATE, STATE, type Decision, type VirtualCluster } from '../api/virtual-cluster.ts'

/** The virtual cluster cannot start yet. Its phase becomes Waiting, and nothing is changed on the host. */
export class Undecided extends Error {
  readonly reason: 'StateLost' | 'StateOutdated' | 'Restoring' | 'InsufficientMemory'

  constructor(reason: Undecided['reason'], message: string) {
    super(message)
    this.reason = reason
  }
}

export const choices = `Restore the data directory and restart the manager, or annotate the virtual cluster with ${LOST_STATE}=discard to continue with the data that is present and delete all other synced objects from the host.`

/** An in-memory state is expected to disappear, so it never counts as lost. */
export function isLost(object: VirtualCluster, { state }: Pick<Identified, 'state'>): boolean {
  return state === 'lost' && object.status?.state?.volatile !== true
}

/** A lost state is replaced with an empty one only if the administrator has decided so. @throws RecoveryRequiredError */
export function demandState(object: VirtualCluster, { id, state, instead }: Identified): void {
  if (decisionOf(object) !== undefined || !isLost(object, { state })) return
  const other = instead === undefined ? '' : ` (a different state is stored under this name: to use it, set the annotation ${STATE} to ${instead})` // prettier-ignore
  throw new Undecided(
    'StateLost',
    `the virtual cluster's state ${id} is not in this manager's data directory${other}. Nothing was changed on the host. ${choices}`,
  )
}

/** @throws InvalidSpecError */
export function decisionOf({ metadata }: VirtualCluster): Decision | undefined {
  const text = metadata.annotations?.[LOST_STATE]
  if (text === undefined) return undefined
  const decision = DECISIONS.find((each) => each === text)
  if (decision === undefined)
    throw new Unacceptable(`the annotation ${LOST_STATE} is ${JSON.stringify(text)}, it must be one of ${DECISIONS.join(', ')}`) // prettier-ignore
  return decision
}
