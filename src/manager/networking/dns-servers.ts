/**
 * DNS for the pods of virtual clusters. A cluster gets a DNS server and a host Service for it before its first pod is synced,
 * so a cluster without pods has neither.
 *
 * The syncer writes the Service's address into pods (`syncer/resources/pod/dns.ts`). A manager that pods cannot reach serves no
 * DNS; pods then use the host's.
 *
 * In an installation, DNS pods serve copies of the zones on the same ports. The manager's own server then gets queries only
 * while no DNS pod can answer them.
 */
import type { Client } from '../../client/contract.ts'
import { exemptWrites } from '../../client/middleware/acting.ts'
import type { PortRange } from '../../cluster/startup/ports.ts'
import type { Log } from '../../controllers/contract.ts'
import type { DnsSettings, ZoneService, ZoneSource } from '../../dns/contract.ts'
import type { NameServer } from '../../dns/name-server.ts'
import { NameServers } from '../../dns/name-servers.ts'
import { ClusterContent } from '../../dns/replication/cluster-content.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import { DEFAULT_DNS_PORT_RANGES, DnsPorts, type PublishedPorts } from './dns-ports.ts'
import type { DnsReplication } from './dns-replication.ts'
import type { DnsServerPolicy } from './dns-server-policy.ts'
import type { ControlPlaneServices } from './host-services.ts'
import { publishKubeDns } from './kube-dns.ts'
import { parseClusterDnsAddresses, readHostDomains, readResolvConf, type HostDomains } from './resolv-conf.ts'
import type { StateId } from '../api/ids.ts'
import type { Placement } from '../../syncer/types.ts'

export interface DnsServersOptions {
  readonly services: ControlPlaneServices
  /** Where DNS servers listen. @default '127.0.0.1' */
  readonly address?: string
  /** @default DEFAULT_DNS_PORT_RANGES */
  readonly portRange?: PortRange | undefined
  /** @default there are no DNS pods */
  readonly replication?: DnsReplication | undefined
  readonly claimPort?: PublishedPorts['claim']
  readonly log: Log
  now(): number
}

/** A virtual cluster that needs a DNS server. */
export interface DnsCluster extends Owner {
  readonly stateId: StateId
  readonly placement: Placement
  /** Whether the cluster also has nodes of its own. Their DNS add-on owns the Service `kube-dns`. */
  readonly mixed: boolean
  /** Returns a client of the virtual cluster, which the caller closes. */
  newClient(): Client
  /** Returns the syncer's client of the virtual cluster, whose informers are shared. */
  getSharedClient(): Client
}

interface RunningServer {
  readonly owner: Owner
  readonly server: NameServer
  /** Resolves with the port. */
  readonly listening: Promise<number>
  /** The cluster IPs of the host Service. The zone reads this array, so it is changed in place. */
  readonly addresses: string[]
  /** Whether the Service `kube-dns` has these addresses, or is being written. */
  published: boolean
  /** Whether the zone is being sent to the DNS pods with these addresses and the current settings. */
  replicated: boolean
}

export class DnsServers {
  readonly #options: DnsServersOptions
  readonly #open = new Map<StateId, RunningServer>()
  /** Only clusters with settings have an entry, whether or not their server runs. */
  readonly #configured = new Map<StateId, { readonly owner: Owner; readonly settings: DnsSettings }>()
  readonly #portRanges: readonly PortRange[]
  readonly #ports: DnsPorts
  #hostDnsAddresses: readonly string[] | undefined
  #hostDomains: HostDomains | undefined
  /** Created with the first server, because it reads the machine's configuration. */
  #servers: NameServers | undefined

  constructor(options: DnsServersOptions) {
    this.#options = options
    this.#portRanges = options.portRange === undefined ? DEFAULT_DNS_PORT_RANGES : [options.portRange]
    this.#ports = new DnsPorts(this.#portRanges, {
      ...options.services.dnsPorts,
      claim: options.claimPort,
    })
  }

  /** The node's search domains, which pods get after those of their cluster. */
  get searchDomains(): readonly string[] {
    return this.#domains.search
  }

  get #domains(): HostDomains {
    return (this.#hostDomains ??= readHostDomains())
  }

  /** Where the names of other tenants can be resolved. */
  get ownServers(): Pick<DnsServerPolicy, 'reserved' | 'portRanges'> {
    const { services } = this.#options
    this.#hostDnsAddresses ??= parseClusterDnsAddresses(readResolvConf())
    return { reserved: [...services.endpoints, ...this.#hostDnsAddresses], portRanges: this.#portRanges }
  }

  /** Sets the cluster's settings until {@link close}. A running server keeps its sockets and drops its cache. */
  configure(cluster: DnsCluster, settings: DnsSettings | undefined): void {
    const { stateId, namespace, name } = cluster
    if (equalJson(this.#configured.get(stateId)?.settings, settings)) return
    if (settings === undefined) this.#configured.delete(stateId)
    else this.#configured.set(stateId, { owner: { namespace, name }, settings })
    const open = this.#open.get(stateId)
    if (open === undefined) return
    this.#servers!.replaceSource(open.server, this.#toSource(cluster, open.addresses))
    if (open.replicated) void this.#replicate(cluster, open)
  }

  /** Lists the virtual clusters whose settings name DNS servers, even if none of those is allowed. */
  listOwnersWithServers(): Owner[] {
    return [...this.#configured.values()]
      .filter(({ settings }) => settings.forwarders !== undefined || settings.stubZones !== undefined)
      .map(({ owner }) => owner)
  }

  /** Whether this or an earlier process has given the cluster's pods the address of a DNS server. */
  has(cluster: DnsCluster): boolean {
    const { services } = this.#options
    return services.reachable && (this.#open.has(cluster.stateId) || services.has(cluster, 'dns'))
  }

  /**
   * Starts the cluster's DNS server and repairs its host Service. Returns the Service's cluster IPs, or none if pods
   * cannot reach this process. An idle cluster stays idle.
   * @throws ServiceNameTakenError, DnsPortsExhaustedError
   */
  async ensure(cluster: DnsCluster): Promise<readonly string[]> {
    const { services, replication } = this.#options
    if (!services.reachable) return []
    const service = await services.ensure(cluster, 'dns')
    const open = this.#open.get(cluster.stateId) ?? this.#start(cluster)
    if (open.addresses.join() !== service.addresses.join()) {
      open.addresses.splice(0, Infinity, ...service.addresses)
      open.published = open.replicated = false
    }
    const port = await open.listening
    const id = cluster.stateId
    const zone = replication && {
      id,
      hasSettings: this.#configured.has(id),
      isServedAt: (address: string) => replication.isServedAt(id, address),
    }
    await services.setEndpoints(cluster, service, 'dns', { dns: port, 'dns-tcp': port }, zone)
    return service.addresses
  }

  /** Like {@link ensure}, for a cluster that is about to run a pod. */
  async serve(cluster: DnsCluster): Promise<readonly string[]> {
    const addresses = await this.ensure(cluster)
    this.publish(cluster)
    return addresses
  }

  /** Lists the virtual clusters that have a DNS server. */
  listOwners(): Owner[] {
    return Array.from(this.#open.values(), ({ owner }) => owner)
  }

  /** Announces the DNS server of a started cluster, if it has one, to the DNS pods and in the cluster. */
  publish(cluster: DnsCluster): void {
    const open = this.#open.get(cluster.stateId)
    if (open === undefined) return
    if (!open.replicated) void this.#replicate(cluster, open)
    if (!open.published && !cluster.mixed) this.#publishKubeDns(cluster, open)
  }

  /** Never rejects. */
  async #replicate(cluster: DnsCluster, open: RunningServer): Promise<void> {
    const { replication, log } = this.#options
    if (replication === undefined) return
    const { stateId: id, mixed: ownsKubeDns } = cluster
    const key = `${cluster.namespace}/${cluster.name}`
    open.replicated = true
    try {
      const port = await open.listening
      if (this.#open.get(id) !== open) return
      const content = new ClusterContent(cluster.getSharedClient(), (service) => toHostName(cluster.placement, service))
      const settings = this.#configured.get(id)?.settings
      const header = { id, cluster: key, port, addresses: [...open.addresses], ownsKubeDns }
      await replication.publish({ ...header, ...(settings && { settings }) }, content)
    } catch (error) {
      open.replicated = false
      if (this.#open.get(id) === open)
        log.warn(`cannot send the DNS zone of virtual cluster ${key} to the DNS pods`, { error: String(error) })
    }
  }

  /** Pods do not wait for the write, which a quota of the tenant can deny: the zone answers the name anyway. */
  #publishKubeDns(cluster: DnsCluster, open: RunningServer): void {
    open.published = true
    const client = cluster.newClient()
    void publishKubeDns(exemptWrites(client), [...open.addresses])
      .catch((error: unknown) => {
        open.published = false
        const fields = { virtualCluster: `${cluster.namespace}/${cluster.name}`, error: String(error) }
        this.#options.log.warn('cannot write the Service kube-system/kube-dns; its name still resolves', fields)
      })
      .then(() => client.close())
  }

  /** Stops following a cluster's objects until {@link publish}. The DNS pods keep their copy, and a query here reads them. */
  suspend(stateId: StateId): void {
    const open = this.#open.get(stateId)
    if (open === undefined) return
    open.replicated = false
    this.#options.replication?.release(stateId)
  }

  /** Stops the cluster's DNS server. Its host Service stays and reserves the port. */
  async close(stateId: StateId): Promise<void> {
    const open = this.#open.get(stateId)
    this.#open.delete(stateId)
    this.#configured.delete(stateId)
    this.#options.replication?.release(stateId)
    const port = await open?.listening.catch(() => undefined)
    if (open === undefined || port === undefined) return
    const closed = open.server.close()
    // The sockets are closed already, although their callbacks are pending; a restart may need the port at once.
    this.#ports.release(port)
    await closed
  }

  async closeAll(): Promise<void> {
    await Promise.all([...this.#open.keys()].map((stateId) => this.close(stateId)))
  }

  #start(cluster: DnsCluster): RunningServer {
    const addresses: string[] = []
    const owner = { namespace: cluster.namespace, name: cluster.name }
    const { address, log, now } = this.#options
    this.#servers ??= new NameServers({ log, now, withheld: this.#domains.cluster })
    const server = this.#servers.add(this.#toSource(cluster, addresses))
    const listen = (port: number) => server.listen({ port, ...(address !== undefined && { address }) })
    const listening = this.#ports.bind(`${cluster.namespace}/${cluster.name}`, listen)
    const open = { owner, server, addresses, published: false, replicated: false, listening }
    this.#open.set(cluster.stateId, open)
    // The next caller tries again.
    open.listening.catch(() => this.#open.get(cluster.stateId) === open && this.#open.delete(cluster.stateId))
    return open
  }

  #toSource({ stateId, placement, mixed, newClient }: DnsCluster, addresses: readonly string[]): ZoneSource {
    const settings = this.#configured.get(stateId)?.settings
    return {
      id: stateId,
      open: newClient,
      zone: { ...settings, addresses, hostDomains: this.#domains.cluster, ownsKubeDns: mixed },
      hostNameOf: (service) => toHostName(placement, service),
    }
  }
}

function toHostName(placement: Placement, { metadata: { namespace, name } }: ZoneService): string {
  return `${placement.name(namespace!, name!)}.${placement.namespace(namespace!)}`
}
