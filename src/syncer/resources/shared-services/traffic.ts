/** Computes the traffic that reaches a host Service, for the NetworkPolicies of a tenant that the Service is given to. */
import { toHostCidr } from '../../../machinery/ip.ts'
import type { EndpointSlice, ServicePort } from '../../../machinery/types/generated/kinds.ts'
import type { AllowedTraffic, HostAddresses, Peer, Port } from '../../policy/network-isolation.ts'
import { formatServiceName } from '../../policy/service-mappings.ts'
import type { HostServiceTraffic } from '../../types.ts'
import { selectsPods } from '../service/selector.ts'
import type { HostService } from './mirrored.ts'

/** Limit on the addresses of one Service in a policy, because host objects have a maximum size. */
const MAX_ADDRESSES = 500

const toPeer = (address: string): Peer => ({ ipBlock: { cidr: toHostCidr(address) } })

/** Every entry of the result has peers and ports, because an empty list would allow all. */
export function getHostServiceTraffic(
  { to, from, service, slices }: HostService,
  host: HostAddresses,
): HostServiceTraffic {
  const { type, selector = {}, ports = [], clusterIPs = [] } = service.spec
  if (type === 'ExternalName') return { namespace: to.namespace, traffic: [] }
  const hasSelector = selectsPods(service.spec)
  // Unlike a list of addresses, a selector stays correct while the manager is down.
  const pods: Peer = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': from.namespace } },
    podSelector: { matchLabels: selector },
  }
  // No selector matches a pod on the host network.
  const needsAddress = (address: string): boolean => !hasSelector || host.own.includes(toHostCidr(address))
  const traffic: Required<AllowedTraffic>[] = [
    { peers: hasSelector ? [pods] : [], ports: ports.flatMap((port) => listTargetPorts(port, slices)) },
    ...listEndpointTraffic(slices, ports, needsAddress),
    // The Amazon VPC CNI checks egress before the cluster IP is translated.
    {
      peers: clusterIPs.filter((address) => address !== 'None').map(toPeer),
      ports: ports.map(({ protocol = 'TCP', port }) => ({ protocol, port })),
    },
  ]
  return { namespace: to.namespace, traffic: traffic.filter((one) => one.peers.length > 0 && one.ports.length > 0) }
}

/** Returns why network isolation blocks some endpoints of a host Service, or undefined if it allows all. */
export function describeBlockedTraffic({ from, service, slices }: HostService): string | undefined {
  const { type, ports = [] } = service.spec
  const name = `the host Service ${formatServiceName(from)}`
  if (type === 'ExternalName') return undefined
  if (ports.length === 0)
    return `${name} declares no ports, so network isolation blocks its endpoints; add the ports to that Service`
  if (!selectsPods(service.spec) && slices.flatMap(({ endpoints }) => endpoints ?? []).length > MAX_ADDRESSES)
    return `${name} has more than ${MAX_ADDRESSES} endpoints, and network isolation blocks the rest; allow their range in isolation.networkPolicy.egress`
  return undefined
}

/** A named port is also listed by its numbers, which a tenant's own policy may allow. */
function listTargetPorts(port: ServicePort, slices: readonly EndpointSlice[]): Port[] {
  const { protocol = 'TCP' } = port
  const targetPort = port.targetPort || port.port
  const numbers = typeof targetPort === 'number' ? [] : slices.flatMap((slice) => findEndpointPort(slice, port) ?? [])
  return [...new Set([targetPort, ...numbers])].map((one) => ({ protocol, port: one }))
}

function findEndpointPort(slice: EndpointSlice, { name = '', protocol = 'TCP' }: ServicePort): number | undefined {
  return slice.ports?.find((one) => (one.name ?? '') === name && (one.protocol ?? 'TCP') === protocol)?.port
}

function listEndpointTraffic(
  slices: readonly EndpointSlice[],
  ports: readonly ServicePort[],
  needsAddress: (address: string) => boolean,
): Required<AllowedTraffic>[] {
  let remaining = MAX_ADDRESSES
  return slices.map((slice) => {
    const endpoints = slice.addressType === 'FQDN' ? [] : (slice.endpoints ?? [])
    const addresses = endpoints.map((endpoint) => endpoint.addresses[0]!).filter(needsAddress)
    const peers = addresses.sort().slice(0, remaining).map(toPeer)
    remaining -= peers.length
    const open = ports.flatMap((one) => {
      const port = findEndpointPort(slice, one)
      return port === undefined ? [] : [{ protocol: one.protocol ?? 'TCP', port }]
    })
    return { peers, ports: open }
  })
}
