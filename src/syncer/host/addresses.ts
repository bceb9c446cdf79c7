/**
 * Determines the addresses of the host's pods, nodes and Services, for network isolation.
 *
 * The known pod ranges are those that the host administrator names, and the nodes' pod CIDRs, widened so that a new node
 * seldom changes a policy. Some network plug-ins assign addresses themselves, so a range is guessed for each pod outside
 * them. If no range is known, or such a pod has a private address, every private range counts as a pod range.
 */
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import {
  contains,
  firstAddress,
  formatAddress,
  parseAddress,
  parsePrefix,
  spanning,
  toHostCidr,
} from '../../machinery/ip.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { getPodAddresses } from '../policy/endpoint-addresses.ts'
import { CidrSet } from '../policy/ip-blocks.ts'
import { PRIVATE_CIDRS, type HostAddresses } from '../policy/network-isolation.ts'
import type { NodeObject } from '../policy/partial-object.ts'
import { findPrivateRange, guessPodRanges, widen, widenToNetworks } from '../policy/pod-ranges.ts'

/** How long a pod range outlasts its last pod or its node, so that short-lived pods do not rewrite the policies. */
export const RANGE_RETENTION_MS = 60 * 60_000
/** Limit on the nodes that one policy lists, because host objects have a maximum size. */
const MAX_POLICY_NODES = 1000

export interface AddressSources {
  readonly nodes: readonly NodeObject[]
  /** The Service CIDRs. */
  readonly services: readonly string[]
  /** Addresses of API servers. */
  readonly servers: readonly string[]
  /** Addresses of the existing pods of tenants. */
  readonly pods: readonly string[]
  /** Further addresses that `pods` of the result must contain. @default none */
  readonly otherPods?: readonly string[]
  /** The pod ranges that the host administrator names. @default none */
  readonly podCidrs?: readonly string[] | undefined
  /** The pod CIDRs of deleted nodes, whose pods may still exist. @default none */
  readonly formerCidrs?: readonly string[]
}

export interface DetectedAddresses extends HostAddresses {
  /** The ranges around the pods that are outside the known pod ranges. `pods` contains them. */
  readonly guessed: readonly string[]
}

const getPodCidrs = ({ spec }: NodeObject): string[] =>
  (spec?.podCIDRs ?? [spec?.podCIDR ?? '']).filter((range) => parsePrefix(range) !== undefined)

/** A node's range is not widened if the host administrator has named the network around it. */
function listKnownRanges({
  nodes,
  podCidrs = [],
  formerCidrs = [],
}: Pick<AddressSources, 'nodes' | 'podCidrs' | 'formerCidrs'>): string[] {
  const isUnnamed = (range: string): boolean => !podCidrs.some((named) => contains(named, range))
  return [...podCidrs, ...widenToNetworks([...nodes.flatMap(getPodCidrs), ...formerCidrs].filter(isUnnamed))]
}

/** Returns the addresses that are outside the ranges, in the canonical form. */
function listOutside(addresses: readonly string[], ranges: CidrSet): string[] {
  return addresses.flatMap((text) => {
    const bytes = parseAddress(text)?.bytes
    return bytes === undefined || ranges.contains(bytes) ? [] : [formatAddress(bytes)]
  })
}

export function hostAddresses(sources: AddressSources): DetectedAddresses {
  const { nodes, services, servers, pods: podIPs, otherPods = [], formerCidrs = [] } = sources
  const known = listKnownRanges(sources)
  const guessed = guessPodRanges(listOutside([...podIPs, ...otherPods], new CidrSet(known)))
  const assumesPrivate = known.length === 0 || guessed.some((range) => findPrivateRange(range) !== undefined)
  const ranges = [...new Set([...(assumesPrivate ? PRIVATE_CIDRS : []), ...known, ...guessed])]
  const pods = ranges.filter((range) => !ranges.some((other) => other !== range && contains(other, range)))
  // A new node may have no pod CIDR yet.
  const nodeCidrs = nodes.map(getPodCidrs)
  const nodeNetworks = new CidrSet(widenToNetworks([...nodeCidrs.flat(), ...formerCidrs]))
  const followsNodes = guessed.length === 0 && listOutside(podIPs, nodeNetworks).length === 0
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
    ...(followsNodes && !hasCalicoIpam(node) ? nodeCidrs[i]! : []).flatMap((range) => {
      const block = toPairCidr(firstAddress(range))
      const free = listAddresses(block).filter((address) => !taken.has(address))
      return free.length === 2 ? [block] : free.map(toHostCidr)
    }),
  ])
  return {
    pods,
    guessed,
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

export interface HostAddressBookOptions {
  readonly client: Pick<Client, 'list'>
  readonly nodes: Informer
  /** Pods of tenants on the host. */
  readonly pods: Informer
  /** The host's Service CIDRs. */
  ranges(): readonly string[]
  /** The pod ranges that the host administrator names. @default none */
  readonly podCidrs?: readonly string[] | undefined
  /** Returns the addresses of the pods that no tenant owns, which no watch reports. */
  listHostPods(): Promise<ReadonlySet<string>>
  /** Monotonic milliseconds. */
  steady(): number
  /** Called when the addresses change. */
  onChange(): void
  /** Called when {@link HostAddressBook.guessed} changes. */
  onGuessesChange(): void
  /** Logs a warning for the host administrator. */
  warn(message: string): void
}

/** Keeps the {@link HostAddresses} of a host up to date. */
export class HostAddressBook {
  readonly #options: HostAddressBookOptions
  #servers: readonly string[] = []
  #known: DetectedAddresses | undefined
  /** The known pod ranges of {@link current}, and those together with the guessed ones. */
  #ranges = { known: new CidrSet([]), covered: new CidrSet([]) }
  /** The latest pod address outside the known ranges, by the network around it. */
  readonly #strays = new Map<string, { readonly address: string; readonly seenAt: number }>()
  /** The pod CIDRs of deleted nodes, with the time of the deletion. */
  readonly #formerCidrs = new Map<string, number>()
  /** The public addresses of the host's own pods. Undefined until they are listed. */
  #hostPods: readonly string[] | undefined
  #hasIsolation = false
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
    if (this.#hasIsolation && this.#hostPods === undefined) await this.refreshHostPods()
    if (!this.#hasAllPods) await this.#options.pods.ready()
    if (this.#hasAllPods) return
    this.#hasAllPods = true
    this.#refresh()
  }

  get current(): DetectedAddresses {
    if (this.#known !== undefined) return this.#known
    const { nodes, pods, ranges, podCidrs, steady } = this.#options
    const oldest = steady() - RANGE_RETENTION_MS
    for (const [range, { seenAt }] of this.#strays) if (seenAt <= oldest) this.#strays.delete(range)
    for (const [range, deletedAt] of this.#formerCidrs) if (deletedAt <= oldest) this.#formerCidrs.delete(range)
    const sources = {
      nodes: nodes.list(),
      services: ranges(),
      servers: this.#servers,
      pods: pods.list().flatMap(getPodAddresses),
      podCidrs,
      formerCidrs: [...this.#formerCidrs.keys()],
    }
    const known = listKnownRanges(sources)
    this.#ranges.known = new CidrSet(known)
    this.#noteStrays([...sources.pods, ...(this.#hostPods ?? [])])
    this.#known = hostAddresses({ ...sources, otherPods: Array.from(this.#strays.values(), ({ address }) => address) })
    this.#ranges.covered = new CidrSet([...known, ...this.#known.guessed])
    this.#opened = new Set(this.#known.nodes.flatMap(listAddresses))
    return this.#known
  }

  /** The guessed pod ranges. Empty until a virtual cluster has network isolation. */
  get guessed(): readonly string[] {
    return this.#hasIsolation ? this.current.guessed : []
  }

  /** Records that a virtual cluster has network isolation, so that the host's own pods count too. */
  noteIsolation(): void {
    this.#hasIsolation = true
  }

  /** Remembers the addresses that are outside the known ranges, and returns them. */
  #noteStrays(addresses: readonly string[]): string[] {
    const outside = listOutside(addresses, this.#ranges.known)
    for (const address of outside)
      this.#strays.set(widen(toHostCidr(address)), { address, seenAt: this.#options.steady() })
    return outside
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
        if (event.type === 'delete' && this.#known !== undefined)
          for (const range of getPodCidrs(event.object)) this.#formerCidrs.set(range, this.#options.steady())
        if (event.type !== 'update' || !equalJson(addressFields(event.old), addressFields(event.object)))
          this.#refresh()
      }),
      pods.onEvent((event) => {
        if (this.#known === undefined) return
        const addresses = getPodAddresses(event.object)
        const isUncovered = listOutside(this.#noteStrays(addresses), this.#ranges.covered).length > 0
        // An opened address that a pod gets is closed at once; the next scan opens it again after the pod has gone.
        if (isUncovered || addresses.some((address) => this.#opened.has(address))) this.#refresh()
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

  /**
   * Rereads the addresses of the host's own pods. Private ones do not count: egress to them is blocked by default, and
   * ingress from the host's pods is allowed.
   */
  async refreshHostPods(): Promise<void> {
    if (!this.#hasIsolation) return
    const listed = await this.#options.listHostPods()
    const before = this.#hostPods ?? []
    this.#hostPods = listOutside([...listed], new CidrSet(PRIVATE_CIDRS))
    if (!equalJson(before, this.#hostPods)) this.#refresh()
  }

  #refresh(): void {
    const before = this.#known
    this.#known = undefined
    if (before === undefined || equalJson(before, this.current)) return
    this.#options.onChange()
    if (this.#hasIsolation && !equalJson(before.guessed, this.guessed)) this.#options.onGuessesChange()
  }
}
