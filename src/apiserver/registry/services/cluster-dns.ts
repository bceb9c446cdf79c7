/**
 * The Service `kube-system/kube-dns` that the manager publishes in a virtual cluster. Its cluster IP belongs to the manager's
 * DNS Service on the host, so the host allocates nothing for it and the syncer does not copy it.
 */
import type { KubeObject } from '../../../machinery/object.ts'

export const CLUSTER_DNS_SERVICE = { namespace: 'kube-system', name: 'kube-dns' } as const
export const CLUSTER_DNS_LABEL = 'tenantry.dev/cluster-dns'

/** A tenant that adds a selector, removes the label or changes the type turns it into an ordinary Service. */
export function isClusterDnsService({ metadata, spec }: KubeObject): boolean {
  return (
    metadata.name === CLUSTER_DNS_SERVICE.name &&
    metadata.namespace === CLUSTER_DNS_SERVICE.namespace &&
    metadata.labels?.[CLUSTER_DNS_LABEL] === 'true' &&
    spec?.type === 'ClusterIP' &&
    Object.keys(spec.selector ?? {}).length === 0
  )
}
