/** Publishes the address of a virtual cluster's DNS server as the Service `kube-system/kube-dns`, where charts look for it. */
import {
  CLUSTER_DNS_LABEL,
  CLUSTER_DNS_SERVICE,
  isClusterDnsService,
} from '../../apiserver/registry/services/cluster-dns.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import { DNS_PORTS } from './host-service-identity.ts'

/** Creates the Service or corrects its cluster IPs. A Service of this name that the tenant created stays unchanged. */
export async function publishKubeDns(tenant: Client, clusterIPs: readonly string[]): Promise<void> {
  const { namespace, name } = CLUSTER_DNS_SERVICE
  const addresses = {
    clusterIP: clusterIPs[0],
    clusterIPs,
    ipFamilies: clusterIPs.map((address) => (address.includes(':') ? 'IPv6' : 'IPv4')),
    ipFamilyPolicy: clusterIPs.length > 1 ? 'PreferDualStack' : 'SingleStack',
  }
  const existing = await ignoreNotFound(tenant.get(resources.services, name, { namespace }))
  if (existing === undefined) {
    const labels = { 'k8s-app': 'kube-dns', 'kubernetes.io/cluster-service': 'true', [CLUSTER_DNS_LABEL]: 'true' }
    const spec = { type: 'ClusterIP', ports: DNS_PORTS, ...addresses }
    const service = { apiVersion: 'v1', kind: 'Service', metadata: { name, namespace, labels }, spec }
    await tenant.create(resources.services, service, { namespace })
  } else if (isClusterDnsService(existing) && !equalJson(existing['spec'].clusterIPs, clusterIPs)) {
    const body = { metadata: { resourceVersion: existing.metadata.resourceVersion }, spec: addresses }
    await tenant.patch(resources.services, name, { type: 'merge', body }, { namespace })
  }
}
