/** Builds host Services and EndpointSlices for tests and benchmarks. */
import type { KubeObject } from '../machinery/object.ts'

export const CLUSTER = 'tenantry/team-a'

export function buildHostService(
  name: string,
  clusterIPs: readonly string[],
  spec: object = {},
  cluster = CLUSTER,
): KubeObject {
  return {
    metadata: { name, namespace: 'host', annotations: { 'tenantry.dev/cluster': cluster } },
    spec: { clusterIP: clusterIPs[0], clusterIPs, ports: [{ port: 80 }], ...spec },
  }
}

export function buildHostSlice(
  service: string,
  name: string,
  endpoints: readonly object[],
  ports: readonly object[] = [{ name: '', protocol: 'TCP', port: 8080 }],
): KubeObject {
  return {
    metadata: { name, namespace: 'host', labels: { 'kubernetes.io/service-name': service } },
    addressType: 'IPv4',
    endpoints,
    ports,
  }
}
