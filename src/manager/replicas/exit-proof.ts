/** Decides from a pod's status that a replica's process has exited, so that its shards need not wait for the Lease. Pure. */
import type { KubeObject } from '../../machinery/object.ts'

const MANAGER_CONTAINER = 'manager'

interface ContainerState {
  readonly terminated?: { readonly reason?: string; readonly startedAt?: string; readonly finishedAt?: string }
}

export interface ManagerPod extends KubeObject {
  readonly status?: {
    readonly containerStatuses?: readonly {
      readonly name: string
      readonly state?: ContainerState
      readonly lastState?: ContainerState
    }[]
  }
}

/**
 * Only the kubelet's report of an exit counts. The process of a pod that was deleted by force, or whose node is lost, may
 * still run. An earlier container, or one of a later pod with the same name, did not run at `startedAt`.
 *
 * @param startedAt when the replica started, in milliseconds since the epoch on the clock of the pod's node
 */
export function hasContainerExited({ status }: ManagerPod, startedAt: number): boolean {
  const container = status?.containerStatuses?.find(({ name }) => name === MANAGER_CONTAINER)
  return [container?.state?.terminated, container?.lastState?.terminated].some(
    (exit) =>
      exit !== undefined &&
      exit.reason !== 'ContainerStatusUnknown' &&
      Date.parse(exit.startedAt ?? '') <= startedAt &&
      Date.parse(exit.finishedAt ?? '') > startedAt,
  )
}
