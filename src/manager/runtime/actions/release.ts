/** Stops a control plane for an unknown time. The cluster's data and its synced host objects stay. */
import type { StateId } from '../../api/ids.ts'
import type { ClusterRuntime } from '../cluster-runtime.ts'
import type { ReconcileContext } from '../context.ts'

export async function deleteControlPlanePods({ engines }: ReconcileContext, id: StateId): Promise<void> {
  for (const engine of Object.values(engines)) await engine.vacate(id)
}

/** Frees the memory and the pod of a cluster that this manager still holds. */
export async function shutDown(context: ReconcileContext, runtime: ClusterRuntime): Promise<void> {
  await runtime.stop()
  await context.storage.release(runtime.id)
  await deleteControlPlanePods(context, runtime.id)
}

/** Gives up a cluster that another installation owns now, or whose object has disappeared despite the finalizer. */
export async function release(context: ReconcileContext, runtime: ClusterRuntime): Promise<undefined> {
  // The writes in flight may be waiting for the leadership whose return has led here.
  void context.syncer.fence(runtime.id)
  await context.runtimes.close(runtime)
  deleteControlPlanePods(context, runtime.id).catch((error: unknown) =>
    context.log.warn(`cannot delete the control plane pod of virtual cluster ${runtime.key}`, { error: String(error) }),
  )
}
