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
  readonly reason:
    | 'StateLost'
    | 'StateOutdated'
    | 'StateOrphaned'
    | 'Restoring'
    | 'InsufficientMemory'
    | 'Suspected'
    | 'Quarantined'

  constructor(reason: RecoveryRequiredError['reason'], message: string) {
    super(message)
    this.reason = reason
  }
}

/** Where the manager's store is. */
export type StorePlace = 'data directory' | 'database'

const STORE_REMEDIES: Readonly<Record<StorePlace, string>> = {
  'data directory': 'restart the manager with the right volume or a newer copy of its data directory',
  database: 'restart the managers with the right PostgreSQL database or a newer copy of it',
}

/** Completes the message of StateLost or StateOutdated. */
export function addRecoveryAdvice(problem: string, place: StorePlace): string {
  return `${problem}. Nothing was changed on the host. To bring the data back, ${STORE_REMEDIES[place]}, or run "tenantry restore" with a backup. To continue with the data that is present and delete all other synced objects from the host, annotate the virtual cluster with ${LOST_STATE_ANNOTATION}=discard.`
}

/**
 * Returns why a new virtual cluster must wait with the reason StateOrphaned, if it must. The message leaves out the id,
 * with which the new owner of the name could adopt the data.
 */
export function explainOrphaned({ state, instead }: IdentifiedState): string | undefined {
  if (state !== 'new' || instead === undefined) return undefined
  return `the manager's store has the data of an earlier virtual cluster of this name. Choose another name, or ask the host administrator, who finds its ID with "tenantry orphans": "tenantry orphans --delete ID" lets this virtual cluster start without that data, and the annotation ${STATE_ANNOTATION}=ID lets it continue with that data.`
}

/** Returns the message of the event StateAdopted, if the VirtualCluster gets earlier data without having named it. */
export function describeAdoption({ metadata }: VirtualCluster, { id, state }: IdentifiedState): string | undefined {
  if (state !== 'kept' || id === metadata.uid || id === metadata.annotations?.[STATE_ANNOTATION]) return undefined
  return `the virtual cluster continues with the state ${id} of an earlier VirtualCluster of this name; to start without that data, delete the virtual cluster and create it again`
}

/** An in-memory state is expected to disappear, so it never counts as lost. */
export function isLost(object: VirtualCluster, { state }: Pick<IdentifiedState, 'state'>): boolean {
  return state === 'lost' && object.status?.state?.volatile !== true
}

/** A lost state is replaced with an empty one only if the administrator has decided so. @throws RecoveryRequiredError */
export function requireState(object: VirtualCluster, { id, state, instead }: IdentifiedState, place: StorePlace): void {
  if (getRecoveryDecision(object) !== undefined || !isLost(object, { state })) return
  const other = instead === undefined ? '' : ` (a different state is stored under this name: to use it, set the annotation ${STATE_ANNOTATION} to ${instead})` // prettier-ignore
  throw new RecoveryRequiredError(
    'StateLost',
    addRecoveryAdvice(`the virtual cluster's state ${id} is not in this manager's ${place}${other}`, place),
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
