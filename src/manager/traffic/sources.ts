/**
 * Decides who may connect through the activator. NetworkPolicies admit the manager to a tenant's pods, so the activator must
 * itself keep out the pods that they would.
 */
import { pause, type Clock } from '../../client/clock.ts'
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isInRange } from '../../machinery/ip.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { Semaphore } from '../../machinery/semaphore.ts'
import type { Pod } from '../../machinery/types/generated/kinds.ts'
import { labels } from '../../syncer/identity.ts'
import { getPodAddresses, POD_ADDRESS_INDEX } from '../../syncer/policy/endpoint-addresses.ts'
import type { HostAddresses, NetworkIsolation } from '../../syncer/policy/network-isolation.ts'
import { isInIpBlock } from '../../syncer/resources/network-policy.ts'
import type { Source } from './contract.ts'

export interface SourceCheckOptions {
  readonly host: Pick<Client, 'list' | 'namespaces'>
  /** The host pods of all tenants. */
  readonly pods: Informer<Pod>
  readonly clock: Clock
  getHostAddresses(): HostAddresses
  /** The host's Service CIDRs, that of the primary IP family first. */
  getServiceRange(): string | undefined
}

/** How long the host's response about an address is used. Within it, no other pod gets the address and starts. */
const LOOKUP_TTL_MS = 1000
/** A pod can connect before the kubelet has reported its address. */
const LOOKUP_ATTEMPTS = 3
const CONCURRENT_LOOKUPS = 4
const NEVER = new AbortController().signal

export const getTenant = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[labels.cluster]

export class SourceCheck {
  readonly #options: SourceCheckOptions
  /** By address: whether it belongs to a pod of no tenant. */
  readonly #lookups = new Map<string, Promise<boolean>>()
  readonly #turns = new Semaphore(CONCURRENT_LOOKUPS)

  constructor(options: SourceCheckOptions) {
    this.#options = options
  }

  /** Never rejects. @param protection undefined if every pod of the host can reach the cluster's pods anyway */
  async classify(id: string, address: string, protection: NetworkIsolation | undefined): Promise<Source> {
    const { pods, clock } = this.#options
    for (let attempt = 1; ; attempt++) {
      const tenants = pods.byIndex(POD_ADDRESS_INDEX, address).map(getTenant)
      if (tenants.length > 0 && tenants.every((tenant) => tenant === id)) return 'own'
      if (protection === undefined) return 'allowed'
      if (tenants.length > 0) return 'denied'
      if (this.#isOutsidePods(address, protection) || (await this.#isHostPod(address))) return 'allowed'
      if (attempt === LOOKUP_ATTEMPTS) return 'denied'
      await pause(clock, LOOKUP_TTL_MS, NEVER)
    }
  }

  /** Mirrors the IP blocks of `getAllowedIngress`. */
  #isOutsidePods(address: string, { ingress = [] }: NetworkIsolation): boolean {
    const { pods, nodes } = this.#options.getHostAddresses()
    const isIn = (range: string): boolean => isInRange(address, range)
    const blocks = ingress.flatMap(({ from = [] }) => from.flatMap(({ ipBlock }) => ipBlock ?? []))
    return !pods.some(isIn) || nodes.some(isIn) || blocks.some((block) => isInIpBlock(address, block))
  }

  #isHostPod(address: string): Promise<boolean> {
    let lookup = this.#lookups.get(address)
    if (lookup !== undefined) return lookup
    lookup = this.#turns.take(() => this.#lookUp(address)).catch(() => false)
    this.#lookups.set(address, lookup)
    void lookup.then(() => this.#options.clock.after(LOOKUP_TTL_MS, () => this.#lookups.delete(address)))
    return lookup
  }

  async #lookUp(address: string): Promise<boolean> {
    const { host, pods } = this.#options
    const [primary = address] = this.#options.getServiceRange()?.split(',') ?? []
    // The field selector matches only primary addresses, and only in the manager's namespaces. What remains is to rule
    // out the tenants' pods whose addresses are not known yet.
    if (host.namespaces !== undefined || primary.includes(':') !== address.includes(':'))
      return !pods.list().some(mayHaveUnreportedAddress)
    const { items } = await host.list(resources.pods, { fieldSelector: `status.podIP=${address}` })
    const holders = items.filter((pod) => getPodAddresses(pod).includes(address))
    return holders.length > 0 && holders.every((pod) => getTenant(pod) === undefined)
  }
}

const mayHaveUnreportedAddress = ({ spec, status }: Pod): boolean =>
  spec.nodeName !== undefined && status?.podIP === undefined && (status?.phase ?? 'Pending') === 'Pending'
