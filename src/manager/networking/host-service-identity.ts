/** The names, ports and metadata by which the host Services of a virtual cluster's API server and DNS server are known. Pure. */
import { createHash } from 'node:crypto'
import { isIP } from 'node:net'
import type { KubeObject } from '../../machinery/object.ts'
import { CONTROL_PLANE_ROLE_LABEL, findOwner, type Owner } from '../../syncer/host/control-plane-services.ts'

/** The primary address comes first. */
export type ClusterIps = readonly [string, ...string[]]

/** The server behind a Service. */
export type ServiceRole = 'api' | 'dns'

/** `namespace/name` of the VirtualCluster. */
export const CLUSTER_ANNOTATION = 'tenantry.dev/cluster'

interface Port {
  readonly name: string
  readonly protocol: 'TCP' | 'UDP'
  readonly port: number
}

export const DNS_PORTS: readonly Port[] = [
  { name: 'dns', protocol: 'UDP', port: 53 },
  { name: 'dns-tcp', protocol: 'TCP', port: 53 },
]

export const PORTS: Readonly<Record<ServiceRole, readonly Port[]>> = {
  api: [{ name: 'https', protocol: 'TCP', port: 443 }],
  dns: DNS_PORTS,
}

export const keyOf = ({ namespace, name }: Owner): string => `${namespace}/${name}`

export function buildMetadata({ namespace, name }: Owner, role: ServiceRole, own: string): KubeObject['metadata'] {
  return {
    name: own,
    namespace,
    annotations: {
      [CLUSTER_ANNOTATION]: keyOf({ namespace, name }),
      'tenantry.dev/about': `${role === 'api' ? 'the API server' : 'DNS'} of the virtual cluster ${name}`,
    },
  }
}

export const describeTakenNames = ({ namespace, name }: Pick<Owner, 'namespace' | 'name'>, role: ServiceRole): string =>
  `the Services ${listServiceNames(name, role).join(' and ')} in namespace ${namespace} are not this virtual cluster's; rename one of them`

/** Returns undefined if the virtual cluster cannot use the Service. */
export function getOwnAddresses(
  service: KubeObject,
  owner: Pick<Owner, 'name'>,
  role: ServiceRole,
): ClusterIps | undefined {
  return belongsTo(service, owner, role) ? readClusterIps(service) : undefined
}

export function belongsTo(service: KubeObject, { name }: Pick<Owner, 'name'>, role: ServiceRole): boolean {
  return service.metadata.labels?.[CONTROL_PLANE_ROLE_LABEL] === role && findOwner(service)?.name === name
}

function readClusterIps({
  spec,
}: KubeObject & { spec?: { clusterIP?: string; clusterIPs?: string[] } }): ClusterIps | undefined {
  const [first = spec?.clusterIP ?? '', ...more] = spec?.clusterIPs ?? []
  return isIP(first) === 0 ? undefined : [first, ...more]
}

/** Returns the candidate names: first the one derived from the cluster's name, as users expect, then a fallback. */
export function listServiceNames(cluster: string, role: ServiceRole): readonly string[] {
  // Service names are stricter than those of custom resources: no dots, a letter first.
  const fits = /^[a-z]([-a-z0-9]*[a-z0-9])?$/.test(cluster)
  const hash = () => createHash('sha256').update(cluster).digest('hex').slice(0, 6)
  const base = fits ? cluster : `vc-${cluster.replaceAll('.', '-')}-${hash()}`
  return role === 'api' ? [base, `${base}-api`] : [`${base}-dns`, `${base}-names`]
}

/** Whether Kubernetes accepts the address in an EndpointSlice. */
export function mayBeEndpoint(address: string): boolean {
  return isIP(address) !== 0 && !/^(127\.|0\.0\.0\.0$|169\.254\.|::1?$|fe80:)/i.test(address)
}
