/** Deletes the host pods of a virtual cluster that is paused or deleted. */
import { resources } from '../../../client/resources.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { isTerminal } from '../../../controllers/pods.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Host } from '../../host/host.ts'
import type { GracefulPurge } from '../hooks.ts'

/** A tenant cannot delay the pause or deletion of its cluster for longer than this. */
const MAX_GRACE_SECONDS = 600

export function createPodPurge(host: Host): GracefulPurge<Pod> {
  return { needsDeletion, delete: (pod) => deletePod(host, pod) }
}

/**
 * Deletes the unfinished pods of a cluster from the host, and returns those that the host still listed. Finished pods stay:
 * they use no resources, and they hold the tenant's logs.
 */
export async function withdrawPods(host: Host, uid: string): Promise<readonly KubeObject[]> {
  await host.waitForCreations(uid)
  const listed = (await host.listLive(resources.pods, uid)) as Pod[]
  const pods = listed.filter((pod) => !isTerminal(pod) || pod.metadata.deletionTimestamp !== undefined)
  await Promise.all(pods.filter(needsDeletion).map((pod) => deletePod(host, pod)))
  return pods
}

function deletePod(host: Host, pod: Pod): Promise<void> {
  const wanted = pod.metadata.deletionGracePeriodSeconds ?? pod.spec.terminationGracePeriodSeconds ?? 0
  return host.delete(resources.pods, pod, wanted > MAX_GRACE_SECONDS ? { gracePeriodSeconds: MAX_GRACE_SECONDS } : {})
}

/** Whether a pod is not terminating yet, or with a grace period above the limit. */
function needsDeletion({ metadata }: Pod): boolean {
  return metadata.deletionTimestamp === undefined || (metadata.deletionGracePeriodSeconds ?? 0) > MAX_GRACE_SECONDS
}

export const listHostPods = (host: Host, uid: string): readonly KubeObject[] => host.listByTenant('Pod', uid)
