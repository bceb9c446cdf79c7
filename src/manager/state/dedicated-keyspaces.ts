/** In a database, a dedicated control plane has a keyspace where it would otherwise have a SQLite file. */
import { ONLY_CLUSTER } from '../../cluster/storage/store.ts'
import type { Backend } from '../../store/backend.ts'
import { scopeBackend } from '../../store/scoped.ts'
import { toStateId, type StateId } from '../api/ids.ts'

/** The subdirectory of a data directory that has one directory for each dedicated control plane. */
export const DEDICATED_DIRECTORY = 'dedicated'
const KEYSPACE_PREFIX = 'dedicated/'

export const isDedicatedKeyspace = (id: string): boolean => id.startsWith(KEYSPACE_PREFIX)

export async function listDedicatedStates(database: Backend): Promise<StateId[]> {
  return (await database.ids()).filter(isDedicatedKeyspace).map((id) => toStateId(id.slice(KEYSPACE_PREFIX.length)))
}

/** Returns a backend that has only this state, as the keyspace ONLY_CLUSTER. */
export function scopeToState(database: Backend, stateId: StateId): Backend {
  return scopeBackend(database, KEYSPACE_PREFIX + stateId, ONLY_CLUSTER)
}
