/**
 * Determines which state belongs to a virtual cluster. A state's id is the uid of the VirtualCluster that it was
 * first created for. The id is recorded in three places, which are compared here: the manager's store, the VirtualCluster's
 * annotation, and host objects. Its absence from one place never justifies a deletion in another.
 */
import { toStateId, type ObjectUid, type StateId } from '../api/ids.ts'

/** The facts about a virtual cluster that is about to run. */
export interface Evidence {
  readonly uid: ObjectUid
  /** The id in the VirtualCluster's annotation. */
  readonly named: StateId | undefined
  /** The id of a backup for which the cluster waits: see saved-ids.ts. */
  readonly reserved?: StateId | undefined
  /** The id that the manager's store records for the VirtualCluster's namespace and name. */
  readonly recorded: StateId | undefined
  /** The ids on host objects that name this virtual cluster as their owner. */
  readonly onHost: readonly StateId[]
  /** Whether the status shows that the cluster has had data: it has run, or was restored or forked. */
  readonly ran: boolean
  /** Whether the recorded state seems to be that of a deleted cluster, which a restore of the store has brought back. */
  readonly isRecordObsolete: boolean
  /** Whether this manager stores a state with this id. */
  kept(id: StateId): boolean
  /** Returns the `namespace/name` of another virtual cluster that the state belongs to, if there is one. */
  ownerOf(id: StateId): string | undefined
  /** Whether a state was deleted with its virtual cluster. */
  deleted(id: StateId): boolean
}

export interface IdentifiedState {
  readonly id: StateId
  /** `kept`: this manager stores the state. `new`: no state exists yet. `lost`: a state existed but is not stored here. */
  readonly state: 'kept' | 'new' | 'lost'
  /** A different state that is stored under the same namespace and name. */
  readonly instead?: StateId
}

export function identify(evidence: Evidence): IdentifiedState {
  const { recorded, onHost, ran, kept } = evidence
  const uid = toStateId(evidence.uid)
  // A copied VirtualCluster, or one applied from an old manifest, carries an annotation that is not its own.
  const foreign = evidence.named === undefined || evidence.ownerOf(evidence.named) !== undefined
  const named = foreign || evidence.deleted(evidence.named!) ? undefined : evidence.named!
  const here = [recorded, uid].find((id) => id !== undefined && kept(id))
  const other = here !== undefined && { instead: here }
  if (named !== undefined) {
    if (kept(named)) return { id: named, state: 'kept' }
    if (named === evidence.reserved && !ran) return { id: named, state: 'new', ...other }
    // The creation was interrupted before anything was stored.
    if (named === uid && !ran && onHost.length === 0) return { id: uid, state: 'new', ...other }
    return { id: named, state: 'lost', ...other }
  }
  if (here !== undefined && here !== uid && !ran && evidence.isRecordObsolete)
    return { id: uid, state: 'new', ...other }
  if (here !== undefined) return { id: here, state: 'kept' }
  const free = onHost.filter((id) => evidence.ownerOf(id) === undefined)
  const found = free.find(kept)
  if (found !== undefined) return { id: found, state: 'kept' }
  const lost = recorded ?? free[0] ?? (ran ? uid : undefined)
  return lost === undefined ? { id: uid, state: 'new' } : { id: lost, state: 'lost' }
}
