/**
 * Determines the addresses of the host's pods, nodes and Services, for network isolation.
 *
 * The pod ranges are the nodes' pod CIDRs, widened so that a new node seldom changes a policy. If no node has a pod
 * CIDR, or a pod is outside them (some network plug-ins assign addresses themselves), every private range counts as a
 * pod range.
 */
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import {
  contains,
  firstAddress,
  formatAddress,
  isInRange,
  parseAddress,
  spanning,
  toHostCidr,
} from '../../machinery/ip.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { getPodAddresses } from '../policy/endpoint-addresses.ts'
import { PRIVATE_CIDRS, type HostAddresses } from '../policy/network-isolation.ts'
import type { NodeObject } from '../policy/partial-object.ts'

/** The prefix length to which the pod network is widened, which is the usual size of a cluster's. */
const POD_NETWORK_PREFIX_BITS = { IPv4: 16, IPv6: 56 } as const
/** Limit on the nodes that one policy lists, because host objects have a maximum size. */
const MAX_POLICY_NODES = 1000

export interface AddressSources {
  readonly nodes: readonly NodeObject[]
  /** The Service CIDRs. */
  readonly services: readonly string[]
  /** Addresses of API servers. */
  readonly servers: readonly string[]
  /** Addresses of existing pods. */
  readonly pods: readonly string[]
}

export function hostAddresses({ nodes, services, servers, pods: podIPs }: AddressSources): HostAddresses {
  const nodeCidrs = nodes.map(({ spec }) => (spec?.podCIDRs ?? [spec?.podCIDR ?? '']).filter(Boolean))
  // A new node may have no pod CIDR yet.
  const ranges = widenToNetworks(nodeCidrs.flat())
  const known = ranges.length > 0 && podIPs.every((address) => ranges.some((range) => isInRange(address, range)))
  const pods = known
    ? ranges
    : [...PRIVATE_CIDRS, ...ranges.filter((range) => !PRIVATE_CIDRS.some((one) => contains(one, range)))]
  const nodeIPs = nodes
    .flatMap(({ status }) => status?.addresses ?? [])
    .filter(({ type, address }) => type.endsWith('IP') && address !== '')
    .map(({ address }) => toHostCidr(address))
  const taken = new Set(podIPs)
  const gateways = nodes.slice(0, MAX_POLICY_NODES).flatMap((node, i) => [
    ...listTunnelAddresses(node)
      .filter((address) => !taken.has(address))
      .map(toHostCidr),
    // A node has the first address of its range, or that of the network itself, unless the plug-in ignores the range.
    ...(known && !hasCalicoIpam(node) ? nodeCidrs[i]! : []).flatMap((range) => {
      const block = toPairCidr(firstAddress(range))
      const free = listAddresses(block).filter((address) => !taken.has(address))
      return free.length === 2 ? [block] : free.map(toHostCidr)
    }),
  ])
  return {
    pods,
    nodes: [
      ...new Set([...nodeIPs.slice(0, MAX_POLICY_NODES).filter((one) => !taken.has(one.split('/')[0]!)), ...gateways]),
    ]
      .filter((one) => pods.some((range) => contains(range, one)))
      .sort(),
    own: [...new Set([...nodeIPs, ...services, ...servers.map(toHostCidr)])].sort(),
  }
}

/** Returns the pod CIDRs and the addresses of nodes, as CIDRs. */
export function listNodeRanges(nodes: readonly NodeObject[]): string[] {
  return nodes.flatMap(({ spec, status }) => [
    ...(spec?.podCIDRs ?? []),
    ...(status?.addresses ?? []).filter(({ type }) => type.endsWith('IP')).map(({ address }) => toHostCidr(address)),
  ])
}

/** Annotations in which Calico records the pod-pool addresses from which a node's own traffic reaches pods on other nodes. */
const CALICO_TUNNEL_ANNOTATIONS = [
  'IPv4IPIPTunnelAddr',
  'IPv4VXLANTunnelAddr',
  'IPv6VXLANTunnelAddr',
  'IPv4WireguardInterfaceAddr',
  'IPv6WireguardInterfaceAddr',
].map((name) => `projectcalico.org/${name}`)

function listTunnelAddresses({ metadata }: NodeObject): string[] {
  return CALICO_TUNNEL_ANNOTATIONS.flatMap((key) => {
    const address = parseAddress(metadata.annotations?.[key] ?? '')
    return address === undefined ? [] : [formatAddress(address.bytes)]
  })
}

/** Calico gives pods any address of its pool. With flannel beside it (Canal), addresses follow the node's range. */
function hasCalicoIpam({ metadata }: NodeObject): boolean {
  const keys = Object.keys(metadata.annotations ?? {})
  return keys.some((key) => key.startsWith('projectcalico.org/')) && !keys.some((key) => key.startsWith('flannel.'))
}

const hasCilium = ({ status }: NodeObject): boolean =>
  (status?.conditions ?? []).some(({ reason }) => reason === 'CiliumIsUp')

/** The addresses of a block of one or two. */
function listAddresses(block: string): string[] {
  const [first] = block.split('/') as [string]
  return /\/(?:31|127)$/.test(block) ? [first, firstAddress(block)] : [first]
}

/** Returns the block of an odd address and the address before it. */
function toPairCidr(address: string): string {
  const end = address.includes(':') ? 127 : 31
  return spanning([`${address}/${end}`])
}

function widenToNetworks(ranges: readonly string[]): string[] {
  return (['IPv4', 'IPv6'] as const).flatMap((family) => {
    const own = ranges.filter((range) => range.includes(':') === (family === 'IPv6'))
    if (own.length === 0) return []
    const network = spanning(own)
    const [address, bits] = network.split('/') as [string, string]
    return [spanning([`${address}/${Math.min(Number(bits), POD_NETWORK_PREFIX_BITS[family])}`])]
  })
}

export interface HostAddressBookOptions {
  readonly client: Pick<Client, 'list'>
  readonly nodes: Informer
  /** Pods of tenants on the host. */
  readonly pods: Informer
  /** The host's Service CIDRs. */
  ranges(): readonly string[]
  /** Called when the addresses change. */
  onChange(): void
  /** Logs a warning for the host administrator. */
  warn(message: string): void
}

/** Keeps the {@link HostAddresses} of a host up to date. */
export class HostAddressBook {
  readonly #options: HostAddressBookOptions
  #servers: readonly string[] = []
  #known: HostAddresses | undefined
  /** The addresses in `nodes` of {@link current}. */
  #opened: ReadonlySet<string> = new Set()
  #hasWarned = false
  #hasAllPods = false
  readonly #stops: (() => void)[] = []

  constructor(options: HostAddressBookOptions) {
    this.#options = options
  }

  /** Resolves when {@link current} reflects all pods. */
  async ready(): Promise<void> {
    if (!this.#hasAllPods) await this.#options.pods.ready()
    if (this.#hasAllPods) return
    this.#hasAllPods = true
    this.#refresh()
  }

  get current(): HostAddresses {
    if (this.#known !== undefined) return this.#known
    const { nodes, pods, ranges } = this.#options
    this.#known = hostAddresses({
      nodes: nodes.list(),
      services: ranges(),
      servers: this.#servers,
      pods: pods.list().flatMap(getPodAddresses),
    })
    this.#opened = new Set(this.#known.nodes.flatMap(listAddresses))
    return this.#known
  }

  /** Warns once where the network plug-in needs a setting for network isolation, which the manager cannot read. */
  warnOfPlugin(): void {
    if (this.#hasWarned || !this.#options.nodes.list().some(hasCilium)) return
    this.#hasWarned = true
    this.#options.warn(
      'the host runs Cilium, which by default matches no node by ipBlock: virtual clusters with network isolation drop ' +
        "traffic from other nodes, such as that of a host-network ingress controller, unless Cilium's policyCIDRMatchMode is nodes",
    )
  }

  start(): void {
    const { nodes, pods } = this.#options
    const addressFields = (node: NodeObject) => [
      node.spec?.podCIDRs,
      node.status?.addresses,
      listTunnelAddresses(node),
      hasCalicoIpam(node),
    ]
    this.#stops.push(
      nodes.onEvent((event) => {
        if (event.type !== 'update' || !equalJson(addressFields(event.old), addressFields(event.object)))
          this.#refresh()
      }),
      // An opened address that a pod gets is closed at once; the next scan opens it again after the pod has gone.
      pods.onEvent((event) => {
        if (this.#opened.size > 0 && getPodAddresses(event.object).some((address) => this.#opened.has(address)))
          this.#refresh()
      }),
    )
  }

  stop(): void {
    for (const stop of this.#stops.splice(0)) stop()
  }

  /** Rereads the addresses of the host's API servers. */
  async refreshApiServers(): Promise<void> {
    const where = { namespace: 'default', labelSelector: 'kubernetes.io/service-name=kubernetes' }
    const slices = await this.#options.client.list(resources.endpointslices, where).catch((error: unknown) => {
      // A manager with permissions in only some namespaces cannot read them.
      if (isReason(error, 'Forbidden')) return { items: [] }
      throw error
    })
    this.#servers = (slices.items as KubeObject[])
      .flatMap((slice) => (slice['endpoints'] ?? []) as { addresses: string[] }[])
      .flatMap(({ addresses }) => addresses)
    this.#refresh()
  }

  #refresh(): void {
    const before = this.#known
    this.#known = undefined
    if (before !== undefined && !equalJson(before, this.current)) this.#options.onChange()
  }
}
