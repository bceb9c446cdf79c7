/** Handles what earlier processes left behind, once at the start of a manager. */
import { forEachInBatches } from '../../client/batches.ts'
import type { Informer } from '../../client/contract.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import { labels } from '../../syncer/identity.ts'
import { toStateId } from '../api/ids.ts'
import { MANAGER_ANNOTATION, STATE_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import type { ControlPlaneServices } from '../networking/host-services.ts'
import type { Coordinator } from '../replicas/coordinator.ts'
import { findPublishedPort } from '../runtime/actions/expose.ts'
import { keyOf, type StateRegistry, type Tombstone } from '../state/registry.ts'
import { ENQUEUE_BATCH_SIZE, type ReconcileQueue, type RunIfHeld } from './queue.ts'
import type { Reconciler } from './reconciler.ts'
import { acceptsRequests } from '../api/lifecycle.ts'

export interface StartupContext {
  readonly virtualClusters: Informer<VirtualCluster>
  readonly states: StateRegistry
  readonly log: Log
}

/** Queues the clusters that a manager finds at its start, or takes over from a replica. */
export async function enqueueExisting(
  queue: ReconcileQueue,
  services: ControlPlaneServices,
  owners: Iterable<Owner>,
): Promise<void> {
  const idle: Owner[] = []
  // A cluster has a DNS Service once it has had a pod, so these are the ones in use.
  const addIfInUse = (owner: Owner): unknown =>
    services.has(owner, 'dns') ? queue.addExisting(owner) : idle.push(owner)
  await forEachInBatches(owners, addIfInUse, ENQUEUE_BATCH_SIZE)
  await forEachInBatches(idle, (owner) => queue.addExisting(owner), ENQUEUE_BATCH_SIZE)
}

/** Listens on the port of a cluster that was being served, so that a client can have it started first. */
export async function reopenPort(
  object: VirtualCluster,
  services: ControlPlaneServices,
  { ports, leadership }: Coordinator,
): Promise<void> {
  if (object.metadata.annotations?.[MANAGER_ANNOTATION] !== leadership.namespace || !acceptsRequests(object)) return
  // The reconciliation tries again, and reports a failure.
  await ports.reopen(keyOf(object), findPublishedPort(services, object)).catch(() => undefined)
}

/** Deletes a state whose VirtualCluster no longer exists, and returns the name that it had. */
export async function finishDeletion(
  { virtualClusters }: Pick<StartupContext, 'virtualClusters'>,
  reconciler: Reconciler,
  services: ControlPlaneServices,
  tombstone: Tombstone,
  stopping: AbortSignal,
): Promise<Owner> {
  const [namespace, name] = tombstone.of.split('/') as [string, string]
  await reconciler.finishDeletion(tombstone, stopping)
  // A new VirtualCluster with the same name reuses the Services.
  if (virtualClusters.get(namespace, name) === undefined) await services.remove({ namespace, name })
  return { namespace, name }
}

/** Resumes interrupted deletions whose VirtualCluster no longer exists. The returned promises never reject. */
export function resumeDeletions(
  { virtualClusters, states, log }: StartupContext,
  reconciler: Reconciler,
  services: ControlPlaneServices,
  runIfHeld: RunIfHeld,
): Promise<void>[] {
  const terminating = new Set(
    virtualClusters
      .list()
      .filter(({ metadata }) => metadata.deletionTimestamp !== undefined)
      .map(keyOf),
  )
  const resume = async (tombstone: Tombstone, stopping: AbortSignal): Promise<void> => {
    const { id, of } = tombstone
    log.info(`resuming the deletion of virtual cluster ${of}`, { id })
    try {
      await finishDeletion({ virtualClusters }, reconciler, services, tombstone, stopping)
    } catch (error) {
      if (!stopping.aborted)
        log.warn(`cannot finish the deletion of virtual cluster ${of}`, { id, error: String(error) })
    }
  }
  return states.tombstones
    .filter(({ of }) => !terminating.has(of))
    .flatMap((tombstone) => runIfHeld(tombstone.of, (signal) => resume(tombstone, signal)) ?? [])
}

/** Removes an earlier manager's address from the endpoints of this manager's clusters, unless a reconciliation replaces it. */
export function clearStaleEndpoints(
  { virtualClusters }: StartupContext,
  services: ControlPlaneServices,
  leaseNamespace: string,
  stopping: AbortSignal,
  isHeld: (cluster: string) => boolean,
): Promise<void> {
  return services.clearStaleEndpoints(({ namespace, name }, hasAddress) => {
    if (!isHeld(`${namespace}/${name}`)) return false
    const object = virtualClusters.get(namespace, name)
    return (
      object?.metadata.annotations?.[MANAGER_ANNOTATION] === leaseNamespace && !(hasAddress && acceptsRequests(object))
    )
  }, stopping)
}

/** Warns about host objects of unknown states. They may be another manager's, so they are never deleted. */
export function warnAboutOrphans(
  { virtualClusters, states, log }: StartupContext,
  onHost: ReadonlyMap<string, ReadonlySet<string>>,
): void {
  const known = new Set<string>(states.tombstones.map(({ id }) => id))
  /** By `namespace/name`: the state that each VirtualCluster names. */
  const named = new Map<string, string | undefined>()
  for (const object of virtualClusters.list()) {
    const state = object.metadata.annotations?.[STATE_ANNOTATION]
    known.add(object.metadata.uid!)
    if (state !== undefined && !states.isDeleted(toStateId(state))) known.add(state)
    named.set(keyOf(object), state)
  }
  let orphans: ReadonlySet<string> | undefined
  for (const [id, owners] of onHost) {
    const fields = { virtualCluster: [...owners].join() }
    if (states.isDeleted(toStateId(id))) {
      orphans ??= new Set(states.listOrphans())
      if (orphans.has(id))
        log.warn(
          `the host has objects of a deleted virtual cluster: restore its backup to use them, or run "tenantry orphans --delete ${id}"`,
          fields,
        )
      continue
    }
    const namesakes = [...owners].filter((of) => named.has(of))
    // A namesake that names no state yet is about to adopt the objects.
    if (known.has(id) || namesakes.some((of) => named.get(of) === undefined)) continue
    const problem =
      namesakes.length === 0
        ? 'a virtual cluster that does not exist: restore its backup or recreate the VirtualCluster to adopt them, or'
        : 'an earlier virtual cluster of this name: to use them, delete the current one and restore a backup of the earlier one; if they are not needed,'
    log.warn(`the host has objects of ${problem} delete the objects with the label ${labels.cluster}=${id}`, fields)
  }
}
