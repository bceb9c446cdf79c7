/** The requests, limits and usage of the pods of virtual clusters on the host. */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { podLimits } from '../machinery/pod-resources.ts'
import { isReason } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { annotations, identityOf, labels } from '../syncer/identity.ts'
import type { Used } from '../ui/contract.ts'
import { toAmounts, fetchPodUsage, getRequests } from '../ui/measures.ts'

export interface PodUsage {
  /** `namespace/name` of the virtual cluster. */
  readonly cluster: string
  /** The namespace in the virtual cluster. */
  readonly namespace: string
  readonly name: string
  readonly host: { readonly namespace: string; readonly name: string; readonly node?: string }
  readonly requests: Used
  readonly limits: Used
  /** Absent when the host has no metrics for the pod. */
  readonly used?: Used
}

export interface Usage {
  readonly pods: readonly PodUsage[]
  /** Whether the host serves the metrics API to this user. */
  readonly measured: boolean
}

/** Returns the usage of the pods of these virtual clusters, except for pods that have terminated. */
export async function readUsage(host: Client, clusters: readonly VirtualCluster[]): Promise<Usage> {
  const wanted = new Set(clusters.map(({ metadata }) => `${metadata.namespace!}/${metadata.name!}`))
  const [items, used] = await Promise.all([listActivePods(host, clusters), fetchPodUsage(host, labels.cluster)])
  const pods = items.flatMap((pod) => {
    const identity = identityOf(pod)
    const owner = pod.metadata.annotations?.[annotations.cluster]
    if (identity === undefined || owner === undefined || !wanted.has(owner)) return []
    return [toPodUsage(pod, owner, identity, used?.get(`${pod.metadata.namespace!}/${pod.metadata.name!}`))]
  })
  return { pods, measured: used !== undefined }
}

/** With the placement `single`, permission for the virtual cluster's own namespace is enough. */
async function listActivePods(host: Client, clusters: readonly VirtualCluster[]): Promise<readonly KubeObject[]> {
  const query = { labelSelector: labels.cluster, fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed' }
  try {
    return (await host.list(resources.pods, query)).items
  } catch (error) {
    if (!isReason(error, 'Forbidden') || clusters.some(({ spec }) => spec.placement !== 'single')) throw error
    const namespaces = [...new Set(clusters.map(({ metadata }) => metadata.namespace!))]
    const lists = await Promise.all(namespaces.map((namespace) => host.list(resources.pods, { ...query, namespace })))
    return lists.flatMap(({ items }) => items)
  }
}

function toPodUsage(
  pod: KubeObject,
  cluster: string,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  used: Used | undefined,
): PodUsage {
  const { metadata, spec } = pod
  const node = spec.nodeName as string | undefined
  return {
    cluster,
    namespace,
    name,
    host: { namespace: metadata.namespace!, name: metadata.name!, ...(node !== undefined && { node }) },
    requests: getRequests(pod),
    limits: toAmounts(podLimits(pod)),
    ...(used !== undefined && { used }),
  }
}
