/**
 * Decides which name servers `spec.dns` may name. Pure.
 *
 * The manager and the DNS pods send the queries, and no tenant's network isolation applies to them. A server must therefore
 * pass the egress policy of the manager and that of the tenant's pods, and must be outside the host cluster, whose DNS servers
 * know the names of other tenants.
 */
import { createEgressPolicy, extractEmbeddedIPv4, type EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import { hasPort, type PortRange } from '../../cluster/startup/ports.ts'
import type { Resolver } from '../../dns/contract.ts'
import { formatAddress, isInRange, parseAddress } from '../../machinery/ip.ts'
import {
  getAllowedEgress,
  PRIVATE_CIDRS,
  type HostAddresses,
  type NetworkIsolation,
  type Peer,
  type Port,
} from '../../syncer/policy/network-isolation.ts'
import { formatPortRanges } from './dns-ports.ts'

export interface DnsServerPolicy {
  readonly egress: EgressOptions
  readonly host: HostAddresses
  /** The addresses of the manager and of the host's cluster DNS, which `host` may lack. */
  readonly reserved: readonly string[]
  /** The ports on which the zones of all virtual clusters are served. */
  readonly portRanges: readonly PortRange[]
  /** Undefined without network isolation. */
  readonly isolation: NetworkIsolation | undefined
}

/** Returns why a name server may not be used and what to do, or undefined if it may. */
export function checkDnsServer(server: Required<Resolver>, policy: DnsServerPolicy): string | undefined {
  const { egress, host, reserved, portRanges, isolation } = policy
  const { port } = server
  const address = formatAddress(extractEmbeddedIPv4(parseAddress(server.address)!.bytes))
  const isIn = (ranges: readonly string[]): boolean => ranges.some((range) => isInRange(address, range))
  // Every private range stands in for a pod network that is unknown.
  const isPodNetworkKnown = !PRIVATE_CIDRS.every((range) => host.pods.includes(range))

  if (isIn(host.own) || reserved.includes(address) || (isPodNetworkKnown && isIn(host.pods)))
    return 'it is an address of the host cluster; name a server outside it'
  if (hasPort(portRanges, port))
    return `the ports ${formatPortRanges(portRanges)} serve the zones of virtual clusters; use another port`
  if (createEgressPolicy(egress).classify(address) !== 'any')
    return "the manager's egress policy denies it; ask the host administrator to list it in --allow-calls"
  if (isIn(host.pods) && !isIn(egress.allowed ?? []))
    return "the host's pod network is unknown and may contain it; ask the host administrator to list it in --allow-calls"
  const isReachable =
    isolation === undefined ||
    getAllowedEgress(isolation, host, true).some(
      ({ peers, ports }) =>
        peers.some((peer) => hasAddress(peer, address)) && (ports?.some((one) => hasUdpPort(one, port)) ?? true),
    )
  return isReachable ? undefined : 'network isolation blocks it; allow it in spec.isolation.networkPolicy.egress'
}

const hasAddress = ({ ipBlock }: Peer, address: string): boolean =>
  ipBlock !== undefined &&
  isInRange(address, ipBlock.cidr) &&
  !(ipBlock.except ?? []).some((range) => isInRange(address, range))

const hasUdpPort = ({ protocol, port: first, endPort }: Port, port: number): boolean =>
  protocol === 'UDP' &&
  (first === undefined || (typeof first === 'number' && port >= first && port <= (endPort ?? first)))
