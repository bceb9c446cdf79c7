/** A lost or outdated state needs a decision of the host administrator. Until then, nothing is changed on the host. */
import type { IdentifiedState } from './identify.ts'
import { LOST_STATE_ANNOTATION, STATE_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'

/** A start has found that the virtual cluster cannot run yet. Its phase becomes Waiting, and nothing is changed on the host. */
export class RecoveryRequiredError extends Error {
  readonly reason: 'StateOutdated' | 'InsufficientMemory'
  /** The message without the consequence, which does not hold if another engine serves the cluster. */
  readonly problem: string
  /** When to try again, if nothing announces the end of the problem. */
  readonly recheckMs: number | undefined

  constructor(reason: RecoveryRequiredError['reason'], problem: string, consequence?: string, recheckMs?: number) {
    super(consequence === undefined ? problem : `${problem}. ${consequence}`)
    this.reason = reason
    this.problem = problem
    this.recheckMs = recheckMs
  }
}

/** Where the manager's store is. */
export type StorePlace = 'data directory' | 'database'

const STORE_REMEDIES: Readonly<Record<StorePlace, string>> = {
  'data directory':
    'restart the manager with the right volume or a newer copy of its data directory, or with its PostgreSQL database if it had one',
  database: 'restart the managers with the right PostgreSQL database or a newer copy of it',
}

/** Completes the message of StateLost or StateOutdated. */
export function addRecoveryAdvice(problem: string, place: StorePlace): string {
  return `${problem}. The loss has changed nothing on the host. To bring the data back, ${STORE_REMEDIES[place]}, or run "tenantry restore" with a backup. To continue with the data that is present and delete all other synced objects from the host, except for volumes and snapshots, annotate the virtual cluster with ${LOST_STATE_ANNOTATION}=discard.`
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

/** Returns the message of StateLost, if the state is lost. */
export function explainLost(
  object: VirtualCluster,
  { id, state, instead }: IdentifiedState,
  place: StorePlace,
): string | undefined {
  if (!isLost(object, { state })) return undefined
  const other =
    instead === undefined
      ? ''
      : ` (a different state is stored under this name: to use it, set the annotation ${STATE_ANNOTATION} to ${instead})`
  return addRecoveryAdvice(`the virtual cluster's state ${id} is not in this manager's ${place}${other}`, place)
}
