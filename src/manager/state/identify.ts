/**
 * Which state is a virtual cluster's. A state has an id of its own: the uid of the VirtualCluster that it was made for.
 * It stands in three places that are compared here: in the manager's store, in the VirtualCluster's annotation, and on
 * host objects. What is missing in one of them is no reason to delete anything in another.
 */
import { toStateId, type ObjectUid, type StateId } from '../api/ids.ts'

/** What is known of a virtual cluster when it is to run. */
export interface Evidence {
  /** The VirtualCluster's. */
  readonly uid: ObjectUid
  /** The id that its annotation names. */
  readonly named: StateId | undefined
  /** The id that this manager's store has for its namespace and name. */
  readonly recorded: StateId | undefined
  /** Ids on host objects that say that they are this virtual cluster's. */
  readonly onHost: readonly StateId[]
  /** Whether its status says that it ran. */
  readonly ran: boolean
  /** Whether this manager keeps a state of this id. */
  kept(id: StateId): boolean
  /** The other virtual cluster, `namespace/name`, that a state belongs to. */
  ownerOf(id: StateId): string | undefined
  /** Whether a state was deleted with its virtual cluster. */
  deleted(id: StateId): boolean
}

export interface Identified {
  readonly id: StateId
  /** `kept`: it is here. `new`: there was none yet. `lost`: there was one, and it is not here. */
  readonly state: 'kept' | 'new' | 'lost'
  /** A state that is here under the same name and is not the one that was looked for. */
  readonly instead?: StateId
}

export function identify(evidence: Evidence): Identified {
  const { recorded, onHost, ran, kept } = evidence
  const uid = toStateId(evidence.uid)
  // Who copies a VirtualCluster, or makes one of an old file, brings the old annotation.
  const foreign = evidence.named === undefined || evidence.ownerOf(evidence.named) !== undefined
  const named = foreign || evidence.deleted(evidence.named!) ? undefined : evidence.named!
  const here = [recorded, uid].find((id) => id !== undefined && kept(id))
  if (named !== undefined) {
    if (kept(named)) return { id: named, state: 'kept' }
    // Its creation was cut short before anything was there.
    if (named === uid && !ran && onHost.length === 0) return { id: uid, state: 'new' }
    return { id: named, state: 'lost', ...(here !== undefined && { instead: here }) }
  }
  if (here !== undefined) return { id: here, state: 'kept' }
  const free = onHost.filter((id) => evidence.ownerOf(id) === undefined)
  const found = free.find(kept)
  if (found !== undefined) return { id: found, state: 'kept' }
  const lost = recorded ?? free[0] ?? (ran ? uid : undefined)
  return lost === undefined ? { id: uid, state: 'new' } : { id: lost, state: 'lost' }
}
