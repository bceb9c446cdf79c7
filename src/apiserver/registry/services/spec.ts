/** Accessors for the addresses and ports in a Service spec. */
import type { KubeObject } from '../../../machinery/object.ts'
import type * as api from '../../../machinery/types/kinds.ts'
import type { Sparse } from '../../../machinery/types/sparse.ts'

/** The address and port fields of a Service spec. */
export type ServiceSpec = Sparse<api.ServiceSpec>

export const specOf = (service: KubeObject): ServiceSpec => (service['spec'] ??= {}) as ServiceSpec
export const usesPorts = ({ type }: ServiceSpec): boolean => type === 'NodePort' || type === 'LoadBalancer'
export const isHeadless = (spec: ServiceSpec): boolean => spec.clusterIPs?.[0] === 'None' || spec.clusterIP === 'None'
export const hasIps = (spec: ServiceSpec): boolean => spec.type !== 'ExternalName' && !isHeadless(spec)

/** Addresses of a stored service. */
export const ipsOf = (spec: ServiceSpec): string[] =>
  hasIps(spec)
    ? (spec.clusterIPs ?? (spec.clusterIP === undefined ? [] : [spec.clusterIP])).filter((ip) => ip !== '')
    : []

/** Node ports of a service, each once: the same port number may serve TCP and UDP. */
export function nodePortsOf(spec: ServiceSpec): Set<number> {
  const out = new Set<number>()
  for (const { nodePort } of spec.ports ?? []) if (nodePort !== undefined && nodePort !== 0) out.add(nodePort)
  if (spec.healthCheckNodePort !== undefined && spec.healthCheckNodePort !== 0) out.add(spec.healthCheckNodePort)
  return out
}

type ServicePort = NonNullable<ServiceSpec['ports']>[number]

/** Returns a lookup of the node port that a spec has for the same port and protocol. A Service may have 40,000 ports. */
export function indexNodePorts(spec: ServiceSpec): (port: ServicePort) => number | undefined {
  const toKey = ({ port, protocol = 'TCP' }: ServicePort): string => `${port}/${protocol}`
  const withNodePort = (spec.ports ?? []).filter(({ nodePort }) => nodePort !== undefined)
  const nodePorts = new Map(withNodePort.map((port) => [toKey(port), port.nodePort]))
  return (port) => (nodePorts.size === 0 ? undefined : nodePorts.get(toKey(port)))
}
