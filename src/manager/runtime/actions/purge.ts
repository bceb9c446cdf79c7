/** The state Deleting: removes a cluster's host objects and its data, then its finalizer. */
import { pause } from '../../../client/clock.ts'
import { computeBackoffMs } from '../../../machinery/backoff.ts'
import type { StateId } from '../../api/ids.ts'
import type { Tombstone } from '../../state/registry.ts'
import { awaitsSavedState } from '../../state/saved-ids.ts'
import { settle, type ReconcileContext, type Reconciliation } from '../context.ts'
import { deleteKubeconfig } from '../kubeconfigs/secret.ts'
import { listNames } from './drain.ts'
import { deleteForkSnapshots } from './fork.ts'
import { deleteExportedKubeconfigs } from './kubeconfig-secrets.ts'
import { deleteControlPlanePods } from './release.ts'
import { purgeTraffic } from './traffic.ts'

const FIRST_REPORT_MS = 1000
const MAX_REPORT_INTERVAL_MS = 10_000

export async function purge(context: ReconcileContext, current: Reconciliation): Promise<undefined> {
  const { object, owner, runtime, signal } = current
  const { id, key } = runtime
  runtime.enter('Deleting')
  // After a restart, nothing may be watching the kinds that only this cluster has on the host.
  const { rules, withdrawnRules } = object.status ?? {}
  await context.syncer.watchFor({ uid: id, ...owner, ...(rules && { rules }), withdrawnRules })
  if (awaitsSavedState(object, current.state) && !context.states.hasTombstone(id)) {
    // The host objects of a restore that has failed are those that the next attempt needs.
    await dropData(context, id)
  } else {
    const ended = new AbortController()
    const deletion = deleteState(context, { id, of: key }, signal).finally(() => ended.abort())
    await settle(deletion, reportPods(context, current, ended.signal))
  }
  await context.states.cancelReservation(object)
  await deleteForkSnapshots(context, object, id)
  await purgeTraffic(context, key)
  await context.services.remove(owner)
  await deleteKubeconfig(context.host, object)
  await deleteExportedKubeconfigs(context, object)
  await context.statusWriter.removeFinalizer(object)
  await context.runtimes.close(runtime)
}

/** Names the host pods that the deletion waits for, until `ended` is aborted. Never rejects. */
async function reportPods(
  { clock, syncer, log }: ReconcileContext,
  current: Reconciliation,
  ended: AbortSignal,
): Promise<void> {
  const { id, key } = current.runtime
  for (let round = 0; !ended.aborted; round++)
    try {
      await pause(clock, computeBackoffMs(round, FIRST_REPORT_MS, MAX_REPORT_INTERVAL_MS), ended)
      const names = listNames(syncer.listHostPods(id).map(({ metadata }) => metadata))
      const terminating = `host pods are still terminating; if that lasts, check their nodes and finalizers: ${names}`
      await current.reportProgress({ state: 'Deleting', terminating: names === '' ? undefined : terminating })
    } catch (error) {
      if (!ended.aborted) log.debug(`cannot report the deletion of virtual cluster ${key}`, { error: String(error) })
    }
}

/** Deletes a state and its synced host objects. The tombstone lets a restarted manager finish an interrupted deletion. */
export async function deleteState(context: ReconcileContext, tombstone: Tombstone, signal: AbortSignal): Promise<void> {
  const { states, syncer } = context
  const { id } = tombstone
  await states.addTombstone(tombstone)
  await syncer.holdCluster(id)
  syncer.unfence(id)
  await syncer.purge(id, signal)
  // The pods may need their API server and DNS while they terminate.
  await dropData(context, id)
  await states.removeTombstone(id)
}

async function dropData(context: ReconcileContext, id: StateId): Promise<void> {
  const { runtimes, storage, transfers, specs } = context
  await runtimes.findById(id)?.stop()
  await deleteControlPlanePods(context, id)
  await storage.drop(id)
  await Promise.all([transfers.forget(id), specs.write(id, undefined)])
}
