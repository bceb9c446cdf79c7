/**
 * A cluster that a restore recreates asks for the state id of its backup, because the names and labels of its host objects
 * derive from that id. The id comes from a file that its owner can edit, so it is granted only if nothing else has it.
 */
import type { ObjectUid, StateId } from '../api/ids.ts'
import { RESERVED_STATE, SAVED_STATE_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import type { IdentifiedState } from './identify.ts'

/** Binds a saved id to the VirtualCluster that has asked for it. It lasts until the state is deleted. */
export interface Reservation {
  /** `namespace/name` */
  readonly of: string
  readonly uid: ObjectUid
  /** The registry's entry for the id as a deleted one, which returns if the backup never arrives. */
  readonly deleted?: string | undefined
}

/** What is known about a saved id. */
export interface SavedIdFacts {
  /** Whether the store has data or an upload with the id. */
  readonly hasData: boolean
  /** Each `namespace/name` that the registry, a VirtualCluster or a host object gives as the owner, now or before a deletion. */
  readonly owners: readonly (string | undefined)[]
}

/** The id becomes a label value, and a part of file names. */
export const isStateId = (text: string): text is StateId => /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(text)

/** Returns why the cluster `of` cannot have a saved id, or undefined. */
export function explainTakenId(of: string, { hasData, owners }: SavedIdFacts): string | undefined {
  const other = owners.find((owner) => owner !== undefined && owner !== of)
  if (other !== undefined) return `the id belongs to the virtual cluster ${other}`
  return hasData ? 'the store has data with this id; see "tenantry orphans"' : undefined
}

/** Whether a cluster has asked for a saved id and has never had data. Its host objects are then the administrator's. */
export const awaitsSavedState = ({ metadata }: VirtualCluster, { state }: IdentifiedState): boolean =>
  metadata.annotations?.[SAVED_STATE_ANNOTATION] !== undefined && state !== 'kept'

/** Returns the change of SAVED_STATE_ANNOTATION that must be written together with the state's id. */
export function answerSavedId(
  { metadata }: VirtualCluster,
  { id, state }: IdentifiedState,
  reserved: StateId | undefined,
): Readonly<Record<string, string | null>> {
  const answer = id === reserved && state !== 'kept' ? RESERVED_STATE : null
  const current = metadata.annotations?.[SAVED_STATE_ANNOTATION]
  return current === undefined || current === answer ? {} : { [SAVED_STATE_ANNOTATION]: answer }
}
