/** A state that is missing or old: its operator decides, and nothing is changed on the host before. */
import type { Identified } from './identify.ts'
import { Unacceptable } from '../api/errors.ts'
import { DECISIONS, LOST_STATE, STATE, type Decision, type VirtualCluster } from '../api/virtual-cluster.ts'

/** Something that the operator has to decide: until then nothing is changed on the host. */
export class Undecided extends Error {
  readonly reason: 'StateLost' | 'StateOutdated' | 'Restoring' | 'InsufficientMemory'

  constructor(reason: Undecided['reason'], message: string) {
    super(message)
    this.reason = reason
  }
}

export const choices = `Bring the state back and start the manager again, or annotate the virtual cluster with ${LOST_STATE}=discard to go on with what is here and delete the rest from the host.`

/** What was never meant to be kept is not lost. */
export function isLost(object: VirtualCluster, { state }: Pick<Identified, 'state'>): boolean {
  return state === 'lost' && object.status?.state?.volatile !== true
}

/** A state that is lost is not made anew unless somebody says so. @throws Undecided */
export function demandState(object: VirtualCluster, { id, state, instead }: Identified): void {
  if (decisionOf(object) !== undefined || !isLost(object, { state })) return
  const other = instead === undefined ? '' : ` (another one of this name is there: to take it, set the annotation ${STATE} to ${instead})` // prettier-ignore
  throw new Undecided(
    'StateLost',
    `its state ${id} is not in this manager's data directory${other}. Nothing was changed on the host. ${choices}`,
  )
}

/** @throws Unacceptable */
export function decisionOf({ metadata }: VirtualCluster): Decision | undefined {
  const text = metadata.annotations?.[LOST_STATE]
  if (text === undefined) return undefined
  const decision = DECISIONS.find((each) => each === text)
  if (decision === undefined)
    throw new Unacceptable(`the annotation ${LOST_STATE} is ${JSON.stringify(text)}, it must be one of ${DECISIONS.join(', ')}`) // prettier-ignore
  return decision
}
