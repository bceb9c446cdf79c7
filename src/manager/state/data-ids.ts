/**
 * The identity of the data in a state. The state id is part of the names of host objects, so it must survive a loss of
 * the data. The data id does not, and retention deletes only backups with the current data id.
 */
import { randomBytes } from 'node:crypto'
import type { BackupHeader } from '../../cluster/backup/format.ts'
import type { StateId } from '../api/ids.ts'

const SUFFIX_PATTERN = /^(-[0-9a-f]{8})?$/

/** The first data of a state has the state id itself. */
export const createDataId = (id: StateId): string => `${id}-${randomBytes(4).toString('hex')}`

/**
 * A backup of the same state brings its identity back. The header is input of the tenant, and becomes part of a path.
 * @param ofRecreated the current data id, if the state was recreated. Its retention must spare the backups of the earlier
 * cluster, which may still run on another host.
 */
export function chooseRestoredDataId(
  id: StateId,
  { state, dataId = state.id }: BackupHeader,
  ofRecreated?: string,
): string {
  if (ofRecreated !== undefined) return dataId === ofRecreated ? dataId : createDataId(id)
  const isOwn = typeof dataId === 'string' && dataId.startsWith(id) && SUFFIX_PATTERN.test(dataId.slice(id.length))
  return isOwn ? dataId : createDataId(id)
}
