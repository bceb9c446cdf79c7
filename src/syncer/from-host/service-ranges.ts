/**
 * The ranges from which the host gives cluster IPs. Found out once for all virtual clusters and followed: by the host's
 * ServiceCIDRs where it serves and allows them, else by asking for an impossible address without effect, because the refusal
 * names a range.
 *
 * Tenants see them as ServiceCIDRs. Node ports need no range: the host gives them.
 */
import type { Client, Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isInRange } from '../../machinery/ip.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'

/** The ranges of one ServiceCIDR: one, or one of each family, the host's preferred family first. */
export type Cidrs = readonly string[]

const RESOURCES: readonly Resource[] = [resources.servicecidrs, { ...resources.servicecidrs, version: 'v1beta1' }]
/** The name of the one that the host was started with. */
const DEFAULT = 'kubernetes'

/** Addresses that no range has. */
const IMPOSSIBLE = { IPv4: '127.0.0.1', IPv6: '::1' } as const
const NAMED = /The range of valid IPs is ([0-9a-fA-F.:]+\/\d+)/
/** Refusals that name nothing new before there is taken to be nothing more: each names any of the host's ranges. */
const REPEATS = 4

export class Ranges {
  readonly #host: Client
  readonly #onChange: () => void
  #known: readonly Cidrs[] = []
  #stop: (() => void) | undefined
  #asking: Promise<void> | undefined

  constructor(host: Client, onChange: () => void) {
    this.#host = host
    this.#onChange = onChange
  }

  /** The default ones first; empty when the host tells nobody. */
  get known(): readonly Cidrs[] {
    return this.#known
  }

  /** Resolves when they are known, or cannot be. @throws Error when the host does not answer */
  async start(): Promise<void> {
    for (const resource of this.#host.namespaces === undefined ? RESOURCES : []) {
      if (!(await this.#serves(resource))) continue
      const informer = this.#host.informer(resource)
      await informer.ready()
      this.#set(fromObjects(informer.list()))
      this.#stop = informer.onEvent(() => this.#set(fromObjects(informer.list())))
      return
    }
    await this.#ask()
  }

  stop(): void {
    this.#stop?.()
  }

  /** The host has given an address: one of an unknown range says that there is a new one. */
  gave(ip: string): void {
    if (this.#stop !== undefined || this.#known.flat().some((range) => isInRange(ip, range))) return
    this.#asking ??= this.#ask().finally(() => (this.#asking = undefined))
    this.#asking.catch(() => {})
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

  async #ask(): Promise<void> {
    const found = { IPv4: await this.#named('IPv4'), IPv6: await this.#named('IPv6') }
    const both = found.IPv4.length > 0 && found.IPv6.length > 0
    const order =
      both && (await this.#preferred()) === 'IPv6' ? (['IPv6', 'IPv4'] as const) : (['IPv4', 'IPv6'] as const)
    const count = Math.max(found.IPv4.length, found.IPv6.length)
    this.#set(Array.from({ length: count }, (_, i) => order.flatMap((family) => found[family].slice(i, i + 1))))
  }

  /** The ranges of a family that refusals name. */
  async #named(family: keyof typeof IMPOSSIBLE): Promise<readonly string[]> {
    const found = new Set<string>()
    for (let same = 0; same < REPEATS; same++) {
      const why = await this.#try({ ipFamilies: [family], clusterIP: IMPOSSIBLE[family] })
      const range = typeof why === 'string' ? NAMED.exec(why)?.[1] : undefined
      if (range === undefined) break
      if (!found.has(range)) same = 0
      found.add(range)
    }
    return [...found].toSorted()
  }

  async #preferred(): Promise<unknown> {
    const made = await this.#try({})
    return typeof made === 'string' ? undefined : made['spec'].ipFamilies?.[0]
  }

  /** What a Service would become, or why it would not. */
  async #try(spec: object): Promise<KubeObject | string> {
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

/** Of ServiceCIDRs that give addresses: the default one first, the others by age and name. */
function fromObjects(objects: readonly KubeObject[]): readonly Cidrs[] {
  const rank = ({ metadata }: KubeObject): string =>
    metadata.name === DEFAULT ? '' : `${metadata.creationTimestamp ?? ''}/${metadata.name!}`
  return objects
    .filter((object) => object.metadata.deletionTimestamp === undefined && isReady(object))
    .toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1))
    .map((object) => object['spec'].cidrs as Cidrs)
}

/** One that nobody has looked at yet counts, as upstream has it. */
function isReady({ status }: KubeObject): boolean {
  const conditions: readonly { type: string; status: string }[] =
    (status as KubeObject | undefined)?.['conditions'] ?? []
  return conditions.every(({ type, status: state }) => type !== 'Ready' || state === 'True')
}
