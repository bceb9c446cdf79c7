/**
 * Discovers and tracks the host's cluster IP ranges, once for all virtual clusters. If the host serves ServiceCIDRs and
 * the manager may list them, they are watched. Otherwise a dry run requests an invalid address, and the error names a
 * range.
 *
 * Tenants see the ranges as ServiceCIDRs. The node port range is not needed, because the host allocates node ports.
 */
import type { Client, Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isInRange } from '../../machinery/ip.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'
import type { Condition, Service } from '../../machinery/types/generated/kinds.ts'
import type { PartialObject } from '../policy/partial-object.ts'

/** The ranges of one ServiceCIDR: one, or one of each family, the host's preferred family first. */
export type Cidrs = readonly string[]

const RESOURCES: readonly Resource[] = [resources.servicecidrs, { ...resources.servicecidrs, version: 'v1beta1' }]
/** The name of the ServiceCIDR that the host was started with. */
const DEFAULT_SERVICE_CIDR = 'kubernetes'

/** Addresses that are in no Service range. */
const PROBE_ADDRESSES = { IPv4: '127.0.0.1', IPv6: '::1' } as const
const VALID_RANGE_PATTERN = /The range of valid IPs is ([0-9a-fA-F.:]+\/\d+)/
/** Each error names an arbitrary one of the host's ranges. Probing stops after this many errors without a new range. */
const MAX_REPEATED_PROBES = 4

export class ServiceRanges {
  readonly #host: Client
  readonly #onChange: () => void
  #known: readonly Cidrs[] = []
  #stop: (() => void) | undefined
  #probing: Promise<void> | undefined

  constructor(host: Client, onChange: () => void) {
    this.#host = host
    this.#onChange = onChange
  }

  /** The default ranges come first. Empty if the host does not reveal its ranges. */
  get known(): readonly Cidrs[] {
    return this.#known
  }

  /** Resolves when discovery has finished, with or without a result. @throws Error if the host is unavailable */
  async start(): Promise<void> {
    for (const resource of this.#host.namespaces === undefined ? RESOURCES : []) {
      if (!(await this.#serves(resource))) continue
      const informer = this.#host.informer(resource)
      await informer.ready()
      this.#set(listActiveRanges(informer.list()))
      this.#stop = informer.onEvent(() => this.#set(listActiveRanges(informer.list())))
      return
    }
    await this.#probe()
  }

  stop(): void {
    this.#stop?.()
  }

  /** Notes an address that the host has allocated. An address outside the known ranges starts a new probe. */
  observeAllocation(ip: string): void {
    if (this.#stop !== undefined || this.#known.flat().some((range) => isInRange(ip, range))) return
    this.#probing ??= this.#probe().finally(() => (this.#probing = undefined))
    this.#probing.catch(() => {})
  }

  async #serves(resource: Resource): Promise<boolean> {
    try {
      await this.#host.list(resource, { limit: 1 })
      return true
    } catch (error) {
      if (error instanceof StatusError && (error.code === 404 || error.code === 403)) return false
      throw error
    }
  }

  async #probe(): Promise<void> {
    const found = { IPv4: await this.#probeFamily('IPv4'), IPv6: await this.#probeFamily('IPv6') }
    const both = found.IPv4.length > 0 && found.IPv6.length > 0
    const order =
      both && (await this.#probePreferredFamily()) === 'IPv6'
        ? (['IPv6', 'IPv4'] as const)
        : (['IPv4', 'IPv6'] as const)
    const count = Math.max(found.IPv4.length, found.IPv6.length)
    this.#set(Array.from({ length: count }, (_, i) => order.flatMap((family) => found[family].slice(i, i + 1))))
  }

  /** Returns the ranges of an IP family that the host's errors name. */
  async #probeFamily(family: keyof typeof PROBE_ADDRESSES): Promise<readonly string[]> {
    const found = new Set<string>()
    for (let same = 0; same < MAX_REPEATED_PROBES; same++) {
      const why = await this.#dryRun({ ipFamilies: [family], clusterIP: PROBE_ADDRESSES[family] })
      const range = typeof why === 'string' ? VALID_RANGE_PATTERN.exec(why)?.[1] : undefined
      if (range === undefined) break
      if (!found.has(range)) same = 0
      found.add(range)
    }
    return [...found].toSorted()
  }

  async #probePreferredFamily(): Promise<unknown> {
    const result = await this.#dryRun({})
    return typeof result === 'string' ? undefined : (result as Service).spec.ipFamilies?.[0]
  }

  /** Creates a Service as a dry run. Returns the Service, or the message of the host's rejection. */
  async #dryRun(spec: object): Promise<KubeObject | string> {
    const namespace = this.#host.namespaces?.[0] ?? 'default'
    const metadata = { generateName: 'tenantry-range-', namespace }
    const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 1 }], ...spec } }
    try {
      return await this.#host.create(resources.services, service, { namespace, dryRun: true })
    } catch (error) {
      if (error instanceof StatusError && error.code < 500) return error.message
      throw error
    }
  }

  #set(ranges: readonly Cidrs[]): void {
    if (JSON.stringify(ranges) === JSON.stringify(this.#known)) return
    this.#known = ranges
    this.#onChange()
  }
}

/** Returns the ranges of the active ServiceCIDRs: the default first, then by age and name. */
function listActiveRanges(objects: readonly KubeObject[]): readonly Cidrs[] {
  const rank = ({ metadata }: KubeObject): string =>
    metadata.name === DEFAULT_SERVICE_CIDR ? '' : `${metadata.creationTimestamp ?? ''}/${metadata.name!}`
  return objects
    .filter((object) => object.metadata.deletionTimestamp === undefined && isReady(object))
    .toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1))
    .map(({ spec }: ServiceCidr) => spec!.cidrs)
}

export type ServiceCidr = PartialObject<{ spec: { cidrs: Cidrs }; status: { conditions?: readonly Condition[] } }>

/** As in Kubernetes, a ServiceCIDR without a Ready condition counts as ready. */
function isReady({ status }: ServiceCidr): boolean {
  return (status?.conditions ?? []).every(({ type, status: state }) => type !== 'Ready' || state === 'True')
}
