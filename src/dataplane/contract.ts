/**
 * Service routing for pods whose traffic bypasses kube-proxy. The node agent keeps a small model of each tenant's
 * Services (model.ts), computes what changed (diff.ts), and applies the change to the pod sandboxes: as nftables rules
 * in network namespaces, and as iptables rules in Kata guest kernels.
 *
 * A tenant's rules exist only in its own sandboxes, so two tenants may use the same addresses.
 */

export type Protocol = 'tcp' | 'udp' | 'sctp'

/** Routes connections to one port of one Service address. */
export interface Rule {
  readonly address: string
  readonly protocol: Protocol
  readonly port: number
  /** Sorted, unique `address port` strings. Connections are rejected if the list is empty. */
  readonly endpoints: readonly string[]
  /** Session affinity: a client keeps its endpoint for as long as the endpoint exists. */
  readonly sticky: boolean
}

/** Rules by {@link getRuleKey}. Immutable: a change creates a new map, in which unchanged rules keep their identity. */
export type Rules = ReadonlyMap<string, Rule>

export const getRuleKey = ({ protocol, address, port }: Pick<Rule, 'protocol' | 'address' | 'port'>): string =>
  `${protocol} ${address} ${port}`

export const isIPv6 = (address: string): boolean => address.includes(':')

/**
 * The probe target of the init container. Connecting fails with EHOSTUNREACH once the rules are applied, and with
 * ECONNREFUSED before.
 */
export const ROUTING_PROBE = { address: '127.84.78.84', port: 1 } as const
