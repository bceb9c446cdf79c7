/** Serves the request of a recreated cluster for the state id of its backup: see state/saved-ids.ts. */
import { SAVED_STATE_ANNOTATION, STATE_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import { keyOf } from '../state/registry.ts'
import { isStateId } from '../state/saved-ids.ts'
import type { ControllerContext } from './context.ts'

/** Must precede the choice of the state. Returns the VirtualCluster after the writes of this step. */
export async function reserveSavedId(context: ControllerContext, cached: VirtualCluster): Promise<VirtualCluster> {
  const { states, statusWriter, syncer, log } = context
  const { annotations = {}, deletionTimestamp } = cached.metadata
  const id = annotations[SAVED_STATE_ANNOTATION] ?? ''
  if (!isStateId(id) || annotations[STATE_ANNOTATION] !== undefined || deletionTimestamp !== undefined) return cached
  if (states.getReservedId(cached) !== undefined || states.identify(cached).state === 'kept') return cached
  // With the finalizer, a deletion cancels the reservation.
  const object = await statusWriter.ensureMetadata(cached, undefined, false)
  const cause = await states.reserve(object, id, await syncer.readOwnersOnHost(id))
  if (cause !== undefined)
    log.warn(`virtual cluster ${keyOf(object)} does not get the state id of its backup, because ${cause}`, { id })
  return object
}
