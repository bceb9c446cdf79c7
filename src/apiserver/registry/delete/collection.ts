/** deletecollection: runs a complete delete for each selected object. */
import type { Call, DeleteOptions, ListCall, Target } from '../../contract.ts'
import { metaOf } from '../../contract.ts'
import type { Entry } from '../../../store/contract.ts'
import { isReason } from '../../../machinery/status.ts'
import { entryHasManyMembers, loadLarge } from '../../large/offload.ts'
import type { Core } from '../core.ts'
import { deleteObject } from './delete.ts'
import { listObjects } from '../read/list.ts'

/** Limits on concurrent deletes and on the bytes of their objects. One commit takes many deletes. */
const PARALLEL = 64
const PARALLEL_BYTES = 256 * 1024

/**
 * Returns the selected objects. Objects that were deleted concurrently are ignored.
 * @throws StatusError the first failure
 */
export async function deleteObjects(
  core: Core,
  call: Call,
  target: Target,
  options: DeleteOptions,
  query: ListCall,
): Promise<readonly Entry[]> {
  const { entries } = await listObjects(core, call, target, query)
  for (let i = 0, end = 0; i < entries.length; i = end) {
    call.signal?.throwIfAborted()
    for (let bytes = 0; end < entries.length && end - i < PARALLEL && bytes < PARALLEL_BYTES; end++)
      bytes += entries[end]!.bytes.length
    const pause = call.seat?.yieldIfDue()
    if (pause !== undefined) await pause
    const results = await Promise.allSettled(
      entries.slice(i, end).map(async (entry) => {
        if (entryHasManyMembers(entry)) await loadLarge(entry, call.seat)
        const { name = '', namespace = '' } = metaOf(entry)
        return deleteObject(core, call, { ...target, namespace, name }, options, 'of a collection')
      }),
    )
    for (const result of results) {
      if (result.status === 'rejected' && !isReason(result.reason, 'NotFound')) throw result.reason
    }
  }
  return entries
}
