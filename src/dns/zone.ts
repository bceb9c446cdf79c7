/**
 * A cluster's DNS zone: computes an answer from a question and a view, without I/O. Names and records follow the
 * specification (https://github.com/kubernetes/dns/blob/master/docs/specification.md), and follow CoreDNS where the
 * specification is silent.
 */
import { parseAddress } from '../machinery/ip.ts'
import { DEFAULT_CLUSTER_DOMAIN } from '../machinery/names.ts'
import type { ZoneOptions, ZonePort, ZoneService, ZoneView } from './contract.ts'
import { isWithin, encodeLabel, splitLabels, MAX_NAME_BYTES, parseName, type Name } from './name.ts'
import {
  CODE,
  TYPE,
  type AddressRecord,
  type DnsRecord,
  type PointerRecord,
  type ServiceRecord,
  type SoaRecord,
} from './record.ts'
import { parseDashedLabel, parseReverseName, canonicalizeAddress, toDashedLabel } from './reverse.ts'
import { chargeWork, type Cost } from '../machinery/work-budget.ts'

const LOOKUP_COST: Cost = {
  cause: 'reading the ports and endpoints of a Service',
  fix: 'give the Service fewer EndpointSlices, ports or addresses',
}

export interface Question {
  readonly name: Name
  readonly type: number
}

export interface Answer {
  readonly code: number
  readonly answers: readonly DnsRecord[]
  readonly authority?: readonly DnsRecord[]
  /** Omitted from the response if they do not fit. */
  readonly additional?: readonly DnsRecord[]
  /** An external CNAME target. Its records of the queried type must be appended to the answers. */
  readonly externalTarget?: Name
}

const DEFAULT_APEX = parseName(DEFAULT_CLUSTER_DOMAIN)!
const VERSION = '1.1.0'
const VERSION_TTL_SECONDS = 28_800
/** The longest CNAME chain that is followed. */
const MAX_CNAME_CHAIN = 10
/** No message can hold more records than this. */
const MAX_RECORDS = 4096
/** The steps for comparing a name, or for parsing an address. */
const ENTRY_STEPS = 10
const ADDRESS_STEPS = 50

/** An address that a name resolves to. */
interface ResolvedAddress {
  readonly address: string
  /** Returns the name that resolves to this address alone. */
  host(): Name
  /** The ports that match the query. */
  readonly ports: readonly ZonePort[]
}

/**
 * The result of a lookup: addresses, a CNAME target, or undefined if the name does not exist. The list is empty if the
 * name exists only for its subdomains or for other record types.
 */
type LookupResult = readonly ResolvedAddress[] | { readonly alias: string } | undefined

const EMPTY: readonly ResolvedAddress[] = []

const KUBE_DNS_PORTS: readonly ZonePort[] = [
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' },
]

export class Zone {
  readonly apex: Name
  readonly #server: Name
  readonly #mailbox: Name
  readonly #ttl: number
  readonly #addresses: readonly string[]
  /** `svc.<domain>` for the cluster's domain and each of the host's. */
  readonly #serviceZones: readonly Name[]
  readonly #ownsKubeDns: boolean
  /** Other zones whose names stand for those under `apex`, each with the domain that `apex` replaces. */
  readonly #aliases: readonly (readonly [zone: Name, domain: Name])[]

  /** @throws Error if the domain is invalid */
  constructor(options: ZoneOptions = {}) {
    const { domain = DEFAULT_CLUSTER_DOMAIN, formerDomains = [] } = options
    const { ttl = 5, addresses = [], hostDomains = [], ownsKubeDns = false } = options
    const apex = parseName(domain)
    if (apex === undefined) throw new Error(`the cluster domain ${JSON.stringify(domain)} is not a valid domain name`)
    this.apex = apex
    this.#server = encodeLabel('ns') + encodeLabel('dns') + apex
    this.#mailbox = encodeLabel('hostmaster') + apex
    this.#ttl = ttl
    this.#addresses = addresses
    this.#serviceZones = [...new Set([domain, DEFAULT_CLUSTER_DOMAIN, ...hostDomains])].flatMap(
      (each) => parseName(`svc.${each}`) ?? [],
    )
    this.#ownsKubeDns = ownsKubeDns
    // A former domain may be in use outside the cluster now, so only its Services and pods stay.
    const former = formerDomains.flatMap((each) => parseName(each) ?? [])
    this.#aliases = [
      ...former.flatMap((each) => ['svc', 'pod'].map((kind) => [encodeLabel(kind) + each, each] as const)),
      ...(apex === DEFAULT_APEX ? [] : [[DEFAULT_APEX, DEFAULT_APEX] as const]),
    ]
  }

  /** Returns the name under `apex` that a name stands for, or undefined if it is not one of the cluster's names. */
  #toOwnName(name: Name): Name | undefined {
    let domain = isWithin(name, this.apex) ? this.apex : undefined
    // One domain can contain another, as `local` contains `cluster.local`.
    for (const [zone, alias] of this.#aliases)
      if (alias.length > (domain?.length ?? 0) && isWithin(name, zone)) domain = alias
    if (domain === undefined) return undefined
    return domain === this.apex ? name : name.slice(0, -domain.length) + this.apex
  }

  /** Returns whether {@link answer} might answer the question. */
  mayAnswer({ name, type }: Question): boolean {
    return (
      type === TYPE.PTR ||
      this.#toOwnName(name) !== undefined ||
      this.#serviceZones.some((zone) => isWithin(name, zone))
    )
  }

  /** Returns `undefined` if the query must be forwarded. */
  answer({ name, type }: Question, view: ZoneView): Answer | undefined {
    if (this.#toOwnName(name) === undefined && this.#findByHostName(name, view) === undefined)
      return type === TYPE.PTR ? this.#reverse(name, view) : undefined
    if (type === TYPE.A || type === TYPE.AAAA) return this.#follow(name, type, view)
    if (name === this.apex && type === TYPE.SOA) return { code: CODE.OK, answers: [this.#soaRecord(view)] }
    if (name === this.apex && type === TYPE.NS) return this.#nsAnswer()
    const found = this.#find(name, view)
    if (found === undefined) return this.#negativeAnswer(CODE.NO_NAME, view)
    if ('alias' in found) {
      const target = type === TYPE.CNAME ? parseName(found.alias) : undefined
      if (target !== undefined) return { code: CODE.OK, answers: [this.#pointer(name, TYPE.CNAME, target)] }
    } else if (type === TYPE.SRV) {
      const services = this.#srvAnswer(name, found)
      if (services.answers.length > 0) return services
    } else if (type === TYPE.TXT && name === encodeLabel('dns-version') + this.apex) {
      return { code: CODE.OK, answers: [{ name, type, ttl: VERSION_TTL_SECONDS, text: VERSION }] }
    }
    return this.#negativeAnswer(CODE.OK, view)
  }

  /**
   * Answers a pod's query for its own FQDN, which must resolve from startup, with or without a Service. In other
   * clusters /etc/hosts provides that name; here the file has the pod's host-side name instead.
   * @param source the client's IP address
   */
  answerSelf({ name, type }: Question, source: string, view: ZoneView): Answer | undefined {
    const own = this.#toOwnName(name)
    if ((type !== TYPE.A && type !== TYPE.AAAA) || own === undefined) return undefined
    const [host, subdomain, namespace = '', kind, ...more] = splitLabels(own, this.apex)
    if (kind !== 'svc' || more.length > 0 || !view.hasNamespace(namespace)) return undefined
    const self = view.podsAt(source).find(({ metadata, spec }) => {
      const { hostname = metadata.name } = spec ?? {}
      return metadata.namespace === namespace && hostname === host && spec?.subdomain === subdomain
    })
    if (self === undefined) return undefined
    const places = (self.status?.podIPs ?? []).map(({ ip = '' }) => ({ address: ip, host: () => name, ports: [] }))
    const answers = this.#addressRecords(name, type, places)
    return answers.length === 0 ? this.#negativeAnswer(CODE.OK, view) : { code: CODE.OK, answers }
  }

  /** Builds an NXDOMAIN or NODATA answer. The SOA record sets how long clients cache it. */
  #negativeAnswer(code: number, view: ZoneView): Answer {
    return { code, answers: [], authority: [this.#soaRecord(view)] }
  }

  #find(name: Name, view: ZoneView): LookupResult {
    const own = this.#toOwnName(name)
    return (own === undefined ? undefined : this.#findOwn(own, view)) ?? this.#findByHostName(name, view)
  }

  /**
   * The host's kubelet writes a pod's host-side name into /etc/hosts, so `hostname -f` and `hostname -d` return it. Members of a
   * StatefulSet announce that name to their peers. Only the cluster's own Services are found this way.
   */
  #findByHostName(name: Name, view: ZoneView): LookupResult {
    const zone = this.#serviceZones.find((each) => isWithin(name, each))
    if (zone === undefined) return undefined
    const labels = splitLabels(name, zone)
    const service = labels.length < 2 ? undefined : view.serviceByHostName(labels.splice(-2).join('.'))
    return service && this.#service(service.metadata.namespace!, service.metadata.name!, labels, view)
  }

  /** `kube-dns.kube-system` resolves to this server while the cluster has no such Service. */
  #findService(namespace: string, name: string, view: ZoneView): ZoneService | undefined {
    const service = view.service(namespace, name)
    const isKubeDns = name === 'kube-dns' && namespace === 'kube-system' && this.#addresses.length > 0
    if (!isKubeDns || (service !== undefined && !this.#ownsKubeDns)) return service
    return { metadata: { namespace, name }, spec: { clusterIPs: this.#addresses, ports: KUBE_DNS_PORTS } }
  }

  #findOwn(name: Name, view: ZoneView): LookupResult {
    const labels = splitLabels(name, this.apex)
    const host = () => name
    const kind = labels.pop()
    if (kind === undefined) return EMPTY
    if (kind === 'dns-version') return labels.length === 0 ? EMPTY : undefined
    if (kind === 'dns') {
      if (labels.length === 0) return EMPTY
      return name === this.#server ? this.#addresses.map((address) => ({ address, host, ports: [] })) : undefined
    }
    if (kind !== 'svc' && kind !== 'pod') return undefined
    const namespace = labels.pop()
    if (namespace === undefined) return EMPTY
    if (!view.hasNamespace(namespace)) return undefined
    const last = labels.pop()
    if (last === undefined) return EMPTY
    if (kind === 'svc') return this.#service(namespace, last, labels, view)
    const address = labels.length === 0 ? parseDashedLabel(last) : undefined
    if (address === undefined || !view.podsAt(address).some(({ metadata }) => metadata.namespace === namespace))
      return undefined
    return [{ address, host, ports: [] }]
  }

  /** @param below the labels before the Service name: none, an endpoint's label, or `_port._protocol` */
  #service(namespace: string, name: string, below: readonly string[], view: ZoneView): LookupResult {
    const service = this.#findService(namespace, name, view)
    if (service === undefined || below.length > 2) return undefined
    const { type, externalName = '', ports = [] } = service.spec ?? {}
    if (type === 'ExternalName')
      return below.length === 0 && parseAddress(externalName) === undefined ? { alias: externalName } : undefined
    const port = below.length === 2 ? stripUnderscore(below[0]!) : ''
    const protocol = below.length === 2 ? stripUnderscore(below[1]!) : ''
    const own = this.#serviceName(namespace, name)
    const addresses = clusterIps(service)
    if (addresses[0] !== 'None' && below.length !== 1) {
      const selected = selectPorts(ports, port, protocol)
      return selected && addresses.map((address) => ({ address, host: () => own, ports: selected }))
    }
    const [endpoint = ''] = below.length === 1 ? below : []
    // `_protocol.service` is an empty non-terminal between the SRV names and the Service name.
    if (endpoint.startsWith('_'))
      return selectPorts(ports, '', stripUnderscore(endpoint))?.some((each) => each.name) ? EMPTY : undefined
    const places: ResolvedAddress[] = []
    for (const slice of view.slices(namespace, name)) {
      chargeWork(ENTRY_STEPS * (1 + (slice.ports?.length ?? 0) + (slice.endpoints?.length ?? 0)), LOOKUP_COST)
      const selected = selectPorts(slice.ports ?? [], port, protocol)
      if (selected === undefined) continue
      for (const { addresses: each = [], hostname, conditions } of slice.endpoints ?? []) {
        if (conditions?.ready === false) continue
        chargeWork(ENTRY_STEPS * each.length, LOOKUP_COST)
        for (const address of each) {
          const label = () => hostname ?? toDashedLabel(address)
          if (endpoint !== '' && label().toLowerCase() !== endpoint) continue
          if (places.push({ address, host: () => encodeLabel(label()) + own, ports: selected }) === MAX_RECORDS)
            return places
        }
      }
    }
    return places.length > 0 ? places : undefined
  }

  #serviceName(namespace: string, service: string): Name {
    return encodeLabel(service) + encodeLabel(namespace) + encodeLabel('svc') + this.apex
  }

  /** Resolves a name to addresses, following CNAMEs. */
  #follow(selected: Name, type: AddressRecord['type'], view: ZoneView): Answer {
    const answers: DnsRecord[] = []
    for (let name = selected; answers.length <= MAX_CNAME_CHAIN;) {
      const found = this.#find(name, view)
      if (found === undefined && answers.length === 0) return this.#negativeAnswer(CODE.NO_NAME, view)
      if (found === undefined) break
      if (!('alias' in found)) {
        const records = this.#addressRecords(name, type, found)
        if (records.length === 0) break
        return { code: CODE.OK, answers: answers.length === 0 ? records : [...answers, ...records] }
      }
      const target = parseName(found.alias)
      // The CNAME is self-referential or is not a valid name.
      if (target === undefined || isWithin(target, name)) break
      answers.push(this.#pointer(name, TYPE.CNAME, target))
      if (this.#toOwnName(target) === undefined) return { code: CODE.OK, answers, externalTarget: target }
      name = target
    }
    return this.#negativeAnswer(CODE.OK, view)
  }

  #addressRecords(name: Name, type: AddressRecord['type'], places: readonly ResolvedAddress[]): AddressRecord[] {
    const records: AddressRecord[] = []
    const seen = new Set<string>()
    for (const { address } of places) {
      if (seen.has(address)) continue
      seen.add(address)
      const record = this.#address(name, address)
      if (record?.type === type) records.push(record)
    }
    return records
  }

  #address(name: Name, address: string): AddressRecord | undefined {
    const bytes = parseAddress(address)?.bytes
    // FQDN endpoints are skipped, because nothing routes to them.
    if (bytes === undefined) return undefined
    return { name, type: bytes.length === 4 ? TYPE.A : TYPE.AAAA, ttl: this.#ttl, address: bytes }
  }

  /** Builds one SRV record per host and port, all with the same weight. */
  #srvAnswer(name: Name, places: readonly ResolvedAddress[]): Answer {
    const count = places.reduce((sum, { ports }) => sum + ports.length, 0)
    const weight = Math.max(1, Math.floor((100 / (count * 100)) * 100))
    const answers = new Map<string, ServiceRecord>()
    const additional = new Map<string, AddressRecord>()
    for (const { address, host: hostOf, ports } of places) {
      const host = hostOf()
      if (host.length > MAX_NAME_BYTES || answers.size >= MAX_RECORDS) continue
      chargeWork(ENTRY_STEPS * ports.length, LOOKUP_COST)
      for (const { port } of ports)
        if (port !== undefined)
          answers.set(host + port, { name, type: TYPE.SRV, ttl: this.#ttl, weight, port, target: host })
      const record = ports.some(({ port }) => port !== undefined) ? this.#address(host, address) : undefined
      if (record !== undefined) additional.set(host + address, record)
    }
    return { code: CODE.OK, answers: [...answers.values()], additional: [...additional.values()] }
  }

  #nsAnswer(): Answer {
    const addresses = this.#addresses.map((address) => this.#address(this.#server, address))
    return {
      code: CODE.OK,
      answers: [this.#pointer(this.apex, TYPE.NS, this.#server)],
      additional: addresses.filter((record) => record !== undefined),
    }
  }

  /** Builds the PTR records of a cluster address: its Service's name, or its endpoint name in each Service. */
  #reverse(name: Name, view: ZoneView): Answer | undefined {
    const address = parseReverseName(name)
    if (address === undefined) return undefined
    const targets = new Set<Name>()
    const [service] = view.servicesAt(address)
    if (service !== undefined) {
      targets.add(this.#serviceName(service.metadata.namespace!, service.metadata.name!))
    } else {
      for (const { metadata, endpoints } of view.slicesAt(address)) {
        const host = this.#serviceName(metadata.namespace!, metadata.labels?.['kubernetes.io/service-name'] ?? '')
        for (const { addresses = [] } of endpoints ?? []) chargeWork(ADDRESS_STEPS * addresses.length, LOOKUP_COST)
        for (const { addresses = [], hostname, conditions } of endpoints ?? [])
          if (conditions?.ready !== false && addresses.some((each) => canonicalizeAddress(each) === address))
            targets.add(encodeLabel(hostname ?? toDashedLabel(address)) + host)
      }
    }
    for (const target of targets) if (target.length > MAX_NAME_BYTES) targets.delete(target)
    if (targets.size === 0) return undefined
    return { code: CODE.OK, answers: Array.from(targets, (target) => this.#pointer(name, TYPE.PTR, target)) }
  }

  #pointer(name: Name, type: PointerRecord['type'], target: Name): PointerRecord {
    return { name, type, ttl: this.#ttl, target }
  }

  #soaRecord(view: ZoneView): SoaRecord {
    return {
      name: this.apex,
      type: TYPE.SOA,
      ttl: Math.min(this.#ttl, 300),
      server: this.#server,
      mailbox: this.#mailbox,
      serial: view.changed,
      minimum: this.#ttl,
    }
  }
}

function clusterIps({ spec }: ZoneService): readonly string[] {
  const { clusterIP = '', clusterIPs = [clusterIP] } = spec ?? {}
  return clusterIPs.filter((address) => address !== '')
}

const stripUnderscore = (label: string): string => (label.startsWith('_') ? label.slice(1) : label)

/**
 * Selects ports by name and protocol; an empty string matches any. Returns `undefined` if a filter is given and no port
 * matches.
 */
function selectPorts(ports: readonly ZonePort[], name: string, protocol: string): readonly ZonePort[] | undefined {
  if (name === '' && protocol === '') return ports
  const selected = ports.filter(
    (port) =>
      (name === '' || port.name?.toLowerCase() === name) &&
      (protocol === '' || port.protocol?.toLowerCase() === protocol),
  )
  return selected.length > 0 ? selected : undefined
}
