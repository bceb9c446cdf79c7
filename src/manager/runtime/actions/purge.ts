/** The state Deleting: removes a cluster's host objects and its data, then its finalizer. */
import type { Tombstone } from '../../state/registry.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { deleteKubeconfig } from '../kubeconfigs/secret.ts'
import { deleteForkSnapshots } from './fork.ts'
import { deleteExportedKubeconfigs } from './kubeconfig-secrets.ts'
import { deleteControlPlanePods } from './release.ts'

export async function purge(
  context: ReconcileContext,
  { object, owner, runtime, signal }: Reconciliation,
): Promise<undefined> {
  const { id, key } = runtime
  runtime.enter('Deleting')
  // After a restart, nothing may be watching the kinds that only this cluster has on the host.
  const { rules, withdrawnRules } = object.status ?? {}
  await context.syncer.watchFor({ uid: id, ...owner, ...(rules && { rules }), withdrawnRules })
  await deleteState(context, { id, of: key }, signal)
  await deleteForkSnapshots(context, object, id)
  await context.services.remove(owner)
  await deleteKubeconfig(context.host, object)
  await deleteExportedKubeconfigs(context, object)
  await context.statusWriter.removeFinalizer(object)
  await context.runtimes.close(runtime)
}

/** Deletes a state and its synced host objects. The tombstone lets a restarted manager finish an interrupted deletion. */
export async function deleteState(context: ReconcileContext, tombstone: Tombstone, signal: AbortSignal): Promise<void> {
  const { states, syncer, runtimes, storage, transfers, specs } = context
  const { id } = tombstone
  await states.addTombstone(tombstone)
  syncer.unfence(id)
  await syncer.purge(id, signal)
  // The pods may need their API server and DNS while they terminate.
  await runtimes.findById(id)?.stop()
  await deleteControlPlanePods(context, id)
  await storage.drop(id)
  await Promise.all([transfers.forget(id), specs.write(id, undefined)])
  await states.removeTombstone(id)
}
