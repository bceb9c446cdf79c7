/**
 * Where endpoints that tenants write themselves may be: at their own pods, and outside the cluster where the operator lets them.
 * Never at the host's machines, its Services, or pods of others. What comes in by a node port or load balancer reaches an
 * endpoint from a node, and nodes are let in by network policies.
 *
 * Each address is looked up on the host before it is carried, again when a pod gets or gives it back, and every ten
 * minutes. The others stay behind, with an event.
 */
import { embedded, reach } from '../../apiserver/dial/reach.ts'
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { formatAddress, maskAddress, parseAddress, parsePrefix } from '../../machinery/ip.ts'
import type { KubeList, KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Pod } from '../../machinery/types/generated/kinds.ts'
import { identityOf } from '../identity.ts'

export interface AddressesOptions {
  readonly client: Pick<Client, 'list'>
  /** The host's. */
  readonly nodes: Informer
  /** Pods of all tenants on the host. */
  readonly pods: Informer
  /** Ranges of the host's Services. */
  ranges(): readonly string[]
  /** See HostRules. */
  readonly outside: readonly string[]
  /** Milliseconds since some moment. */
  steady(): number
}

/** Index of pods by their addresses. */
const BY_ADDRESS = 'address'
/** Addresses outside that one tenant may have: the host is asked about each. */
export const MOST_OUTSIDE = 256
/** Milliseconds after which the host is asked again. */
const FRESH = 10 * 60_000
/** Pods that the host is asked for at a time. */
const PAGE = 500

interface Looked {
  /** Whose it is, as a reason against it; '' is nobody's. */
  readonly by: string
  readonly at: number
}

/** What addresses no endpoint may have anywhere: this machine itself, its link, metadata services, many at once. */
const plain = reach({})

export class Addresses {
  readonly #options: AddressesOptions
  readonly #outside: Prefixes
  /** By tenant and address. */
  readonly #looked = new Map<string, Map<string, Looked>>()
  /** Until a node changes. */
  #machines: Machines | undefined
  /** Addresses that pods of the host have beside their first one. */
  #others: { readonly at: number; readonly addresses: Promise<ReadonlySet<string>> } | undefined

  constructor(options: AddressesOptions) {
    this.#options = options
    this.#outside = new Prefixes(options.outside)
    options.pods.addIndex(BY_ADDRESS, podAddresses)
    options.nodes.onEvent(() => (this.#machines = undefined))
  }

  /** Asks the host about addresses of which caches say nothing. To be called before `refusal`. */
  async look(tenant: string, addresses: readonly string[]): Promise<void> {
    let known = this.#looked.get(tenant)
    const { steady } = this.#options
    for (const address of addresses) {
      if (!this.#isOld(tenant, address)) continue
      if (known === undefined) this.#looked.set(tenant, (known = new Map()))
      const fresh = !known.has(address)
      if (fresh && known.size >= MOST_OUTSIDE) this.#forgetOld(known)
      if (fresh && known.size >= MOST_OUTSIDE) return
      known.set(address, { by: await this.#owner(address), at: steady() })
    }
  }

  /** Whether the host has to be asked about one of these, for the first time or again. */
  isDue(tenant: string, addresses: readonly string[]): boolean {
    return addresses.some((address) => this.#isOld(tenant, address))
  }

  /** Why no endpoint of a tenant may be at an address; undefined: it may. */
  refusal(tenant: string, address: string): string | undefined {
    const evident = this.#evident(tenant, address)
    if (evident !== undefined) return evident === '' ? undefined : evident
    const looked = this.#looked.get(tenant)?.get(address)
    if (looked === undefined) return `there are more than ${MOST_OUTSIDE} addresses outside the cluster`
    return looked.by === '' ? undefined : looked.by
  }

  /** A tenant is gone. */
  forget(tenant: string): void {
    this.#looked.delete(tenant)
  }

  #isOld(tenant: string, address: string): boolean {
    if (this.#evident(tenant, address) !== undefined) return false
    const looked = this.#looked.get(tenant)?.get(address)
    return looked === undefined || this.#options.steady() - looked.at >= FRESH
  }

  /** What the caches know: '' for a pod of the tenant, a reason against the address, or nothing. */
  #evident(tenant: string, text: string): string | undefined {
    const { pods, ranges, outside } = this.#options
    const parsed = parseAddress(text)
    if (parsed === undefined) return 'it is no IP address'
    // A gateway makes an IPv4 address of some IPv6 ones.
    const bytes = embedded(parsed.bytes)
    const address = formatAddress(bytes)
    if (plain.way(address) === 'no') return 'it is a loopback, link-local, multicast or metadata address'
    const machines = (this.#machines ??= new Machines(this.#options.nodes.list()))
    if (machines.has(address)) return MACHINE
    const there = pods.byIndex(BY_ADDRESS, address)
    if (there.length > 0) return there.every((pod) => identityOf(pod)?.tenant === tenant) ? '' : POD
    if (machines.podNetwork.contains(bytes)) return 'it is in the pod network of the host cluster, and no pod of yours'
    if (new Prefixes(ranges()).contains(bytes)) return 'it is in the range of Services of the host cluster'
    if (this.#outside.contains(bytes)) return undefined
    return outside.length === 0
      ? "the host's operator allows pods of yours only"
      : `the host's operator allows pods of yours, and addresses in ${outside.join(', ')}`
  }

  /** Where the pod network is no range of the nodes, only the host knows whether one of its own pods has an address. */
  async #owner(text: string): Promise<string> {
    const { client, ranges } = this.#options
    const address = formatAddress(embedded(parseAddress(text)!.bytes))
    const fieldSelector = `status.podIP=${address}`
    const pods = await client.list(resources.pods, { fieldSelector, resourceVersion: '0', limit: 1 })
    if (pods.items.length > 0) return POD
    const families = new Set(ranges().map((range) => range.includes(':')))
    if (families.size > 1 && (await this.#otherAddresses()).has(address)) return POD
    const labelSelector = 'kubernetes.io/service-name=kubernetes'
    const servers = await client
      .list(resources.endpointslices, { namespace: 'default', labelSelector })
      .catch((error: unknown) => {
        // With rights in some namespaces only: the operator has named the ranges himself.
        if (isReason(error, 'Forbidden')) return { items: [] }
        throw error
      })
    const own = servers.items.flatMap((slice) => slice['endpoints'] ?? []) as { addresses: string[] }[]
    return own.some((endpoint) => endpoint.addresses.includes(address)) ? MACHINE : ''
  }

  /** The host finds pods by their first address only; with two families all have to be looked through, once for all tenants. */
  #otherAddresses(): Promise<ReadonlySet<string>> {
    const { steady } = this.#options
    if (this.#others === undefined || steady() - this.#others.at >= FRESH) {
      const others = { at: steady(), addresses: this.#listOthers() }
      this.#others = others
      others.addresses.catch(() => {
        if (this.#others === others) this.#others = undefined
      })
    }
    return this.#others.addresses
  }

  async #listOthers(): Promise<ReadonlySet<string>> {
    const found = new Set<string>()
    for (let next: string | undefined = ''; next !== undefined;) {
      const { items, metadata }: KubeList = await this.#options.client.list(resources.pods, {
        limit: PAGE,
        ...(next !== '' && { continue: next }),
      })
      for (const pod of items) for (const address of podAddresses(pod).slice(1)) found.add(address)
      next = metadata.continue || undefined
    }
    return found
  }

  #forgetOld(known: Map<string, Looked>): void {
    for (const [address, { at }] of known) if (this.#options.steady() - at >= FRESH) known.delete(address)
  }
}

const POD = 'it is a pod of somebody else'
const MACHINE = 'it is a machine of the host cluster'

/** The addresses of a pod that are not its node's. */
export function podAddresses(pod: KubeObject): readonly string[] {
  const { spec, status } = pod as Partial<Pod>
  if (spec?.hostNetwork === true) return []
  // What has ended has given its address back.
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed') return []
  return status?.podIPs?.map(({ ip }) => ip) ?? (status?.podIP === undefined ? [] : [status.podIP])
}

/** Addresses of nodes, and ranges that they give to pods. */
class Machines {
  readonly #addresses = new Set<string>()
  readonly podNetwork: Prefixes

  constructor(nodes: readonly KubeObject[]) {
    for (const { status } of nodes)
      for (const { address } of (status as { addresses?: { address: string }[] } | undefined)?.addresses ?? []) {
        const parsed = parseAddress(address)
        if (parsed !== undefined) this.#addresses.add(formatAddress(parsed.bytes))
      }
    this.podNetwork = new Prefixes(
      nodes.flatMap(({ spec }) => (spec?.podCIDRs as string[] | undefined) ?? [spec?.podCIDR as string | undefined]),
    )
  }

  has(address: string): boolean {
    return this.#addresses.has(address)
  }
}

/** A set of ranges, asked in the time of its different lengths. */
class Prefixes {
  /** Networks by length in bits and family. */
  readonly #networks = new Map<number, Set<string>>()

  constructor(ranges: readonly (string | undefined)[]) {
    for (const range of ranges) {
      const prefix = range === undefined ? undefined : parsePrefix(range)
      if (prefix === undefined) continue
      const { bits } = prefix
      const networks = this.#networks.get(bits) ?? new Set()
      this.#networks.set(bits, networks.add(formatAddress(maskAddress(prefix.address.bytes, bits))))
    }
  }

  contains(bytes: Uint8Array): boolean {
    for (const [bits, networks] of this.#networks)
      if (networks.has(formatAddress(maskAddress(bytes, bits)))) return true
    return false
  }
}
