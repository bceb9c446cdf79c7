/**
 * A DNS pod of an installation. It serves the zones that managers publish, keeps them while no manager runs, and copies them
 * to new DNS pods. It also maintains the endpoints of the virtual clusters' host Services: it enters the DNS Services of the
 * zones that it has, and removes the addresses of DNS pods and managers that no longer exist.
 */
import { pause, type Clock } from '../../../client/clock.ts'
import type { Client } from '../../../client/contract.ts'
import type { Log } from '../../../controllers/contract.ts'
import { listen, type LinkListener } from '../../../dns/replication/link.ts'
import type { PublisherIdentity } from '../../../dns/replication/protocol.ts'
import { ZonePublisher } from '../../../dns/replication/publisher.ts'
import { ZoneReceiver } from '../../../dns/replication/receiver.ts'
import type { Endpoint } from '../../../machinery/types/kinds.ts'
import {
  buildEndpoint,
  DNS_LINK_PORT,
  Installation,
  ZONE_ANNOTATION,
  type EndpointSlice,
  type InstallationPod,
} from '../installation.ts'
import { readHostDomains } from '../resolv-conf.ts'
import { ZoneListeners } from './listeners.ts'
import { planDnsEndpoints, type DnsSliceFacts } from './plan.ts'
import { isDnsSlice, SliceKeeper } from './slice-keeper.ts'

export interface DnsPodOptions {
  readonly host: Client
  /** This pod. Its namespace is that of the installation. */
  readonly pod: { readonly namespace: string; readonly name: string; readonly ips: readonly string[] }
  /** The address to listen on. */
  readonly address: string
  readonly memoryLimitBytes: number
  readonly clock: Clock
  readonly log: Log
}

/** The share of the memory limit for all zones, by `ZoneReplica.bytes`. Decoded and indexed, they take several times as much. */
export const ZONES_MEMORY_SHARE = 1 / 16
/** How long an exiting pod waits for its last writes to the host. */
const EXIT_TIMEOUT_MS = 5000

export class DnsPod {
  readonly #options: DnsPodOptions
  readonly #installation: Installation
  readonly #receiver: ZoneReceiver
  readonly #publisher: ZonePublisher
  readonly #listeners: ZoneListeners
  readonly #keeper: SliceKeeper
  #link: LinkListener | undefined
  #unsubscribe: (() => void) | undefined
  #dnsPods: readonly InstallationPod[] = []
  #managers: readonly InstallationPod[] = []
  /** The addresses of the DNS pods that have sent all their zones while this pod was starting. */
  readonly #copiedFrom = new Set<string>()
  #hasZones = false
  #shutdown: 'standby' | 'exiting' | undefined

  constructor(options: DnsPodOptions) {
    const { host, pod, address, clock, log } = options
    this.#options = options
    this.#installation = new Installation(host, pod.namespace)
    this.#receiver = new ZoneReceiver({
      maxBytes: options.memoryLimitBytes * ZONES_MEMORY_SHARE,
      log,
      onZone: (port) => this.#updatePort(port),
      onPublisher: (publisher, event) => this.#observePublisher(publisher, event),
    })
    this.#publisher = new ZonePublisher({
      identity: { role: 'dns', addresses: pod.ips },
      clock,
      log,
      getKey: () => this.#installation.getKey(),
      listZones: () => this.#receiver.zones.values().map((replica) => ({ header: replica.header, content: replica })),
    })
    this.#listeners = new ZoneListeners({
      address,
      hostDomains: readHostDomains().cluster,
      clock,
      log,
      onListening: (port) => this.#keeper.reconcilePort(port),
    })
    this.#keeper = new SliceKeeper({
      host,
      namespace: pod.namespace,
      clock,
      log,
      plan: (slice, evicted) => this.#plan(slice, evicted),
      onPort: (port) => this.#updatePort(port),
    })
  }

  /** Whether this pod has the zones of the other DNS pods, so that a rollout may remove one of them. */
  get hasZones(): boolean {
    return this.#hasZones
  }

  /** @throws Error if the link port is in use */
  async start(): Promise<void> {
    const { address } = this.#options
    await Promise.all([this.#installation.ready(), this.#keeper.ready()])
    const getKey = (): Buffer | undefined => this.#installation.getKey()
    this.#link = await listen({ address, port: DNS_LINK_PORT }, getKey, (socket) => this.#receiver.accept(socket))
    this.#unsubscribe = this.#installation.onChange(() => this.#updatePods())
    this.#updatePods()
    this.#keeper.start()
  }

  /** Leaves every DNS Service that has another server. The pod still answers, because nodes learn of the change later. */
  drain(): void {
    this.#shutdown = 'standby'
    this.#keeper.reconcileAll()
  }

  /** Leaves the remaining DNS Services and closes all sockets. */
  async stop(): Promise<void> {
    this.#shutdown = 'exiting'
    if (this.#link !== undefined) {
      this.#keeper.reconcileAll()
      await Promise.race([
        this.#keeper.settled(),
        pause(this.#options.clock, EXIT_TIMEOUT_MS, new AbortController().signal),
      ])
    }
    this.#keeper.stop()
    this.#unsubscribe?.()
    this.#publisher.setTargets([])
    this.#link?.close()
    this.#link = undefined
    await this.#listeners.closeAll()
  }

  #updatePods(): void {
    const { ips } = this.#options.pod
    this.#dnsPods = this.#installation.listDnsPods()
    this.#managers = this.#installation.listManagers()
    const siblings = this.#installation.listLinkTargets(ips[0]!).filter(({ address }) => !ips.includes(address))
    const ready = siblings.filter(({ isReady }) => isReady)
    this.#hasZones ||= ready.length === 0 || ready.some(({ address }) => this.#copiedFrom.has(address))
    this.#publisher.setTargets(siblings)
    this.#keeper.reconcileAll()
  }

  #observePublisher({ role, addresses }: PublisherIdentity, event: 'connected' | 'synced' | 'disconnected'): void {
    if (this.#link === undefined) return
    if (role === 'dns' && event === 'synced' && !this.#hasZones) {
      for (const address of addresses) this.#copiedFrom.add(address)
      this.#updatePods()
    }
    if (event !== 'disconnected') return
    // The host needs seconds to notice a crashed pod, and most of a minute to notice a lost node.
    if (role === 'dns') this.#keeper.evict(addresses)
    else this.#keeper.reconcileAll()
  }

  #updatePort(port: number): void {
    if (this.#link === undefined) return
    const hasSlice = this.#keeper.hasPort(port)
    if (!hasSlice) this.#receiver.dropIfReleased(port)
    const replica = this.#receiver.getZoneAt(port)
    if (replica !== undefined || hasSlice) this.#listeners.serve(port, replica, this.#keeper.hasSettings(port))
    else void this.#listeners.close(port)
    this.#keeper.reconcilePort(port)
  }

  #plan(slice: EndpointSlice, evicted: ReadonlySet<string>): readonly Endpoint[] {
    const current = slice.endpoints ?? []
    if (!isDnsSlice(slice)) return current.filter(({ addresses }) => this.#isManager(addresses[0]!))
    const { pod } = this.#options
    const ownAddress = pod.ips.find((ip) => ip.includes(':') === (slice.addressType === 'IPv6'))
    return planDnsEndpoints(current, {
      own: ownAddress === undefined ? undefined : buildEndpoint(ownAddress, pod),
      phase: this.#shutdown ?? (this.#isReady(ownAddress) ? 'serving' : 'standby'),
      zone: this.#compareZone(slice),
      isDnsPod: (address) =>
        this.#receiver.isConnected('dns', address) || (this.#isReady(address) && !evicted.has(address)),
      isManager: (address) => this.#isManager(address),
    })
  }

  /** Any user who may write EndpointSlices in one namespace can copy the annotation, so the namespace must match too. */
  #compareZone({ metadata, ports }: EndpointSlice): DnsSliceFacts['zone'] {
    const header = this.#listeners.getServed(ports?.[0]?.port ?? 0)?.header
    if (header === undefined) return 'none'
    return header.id === metadata.annotations?.[ZONE_ANNOTATION] && header.cluster.startsWith(`${metadata.namespace!}/`)
      ? 'this'
      : 'other'
  }

  #isReady(address: string | undefined): boolean {
    return this.#dnsPods.some((pod) => pod.address === address && pod.isReady)
  }

  /** A manager's pod keeps its address while its container restarts, and may lose it as soon as it has terminated. */
  #isManager(address: string): boolean {
    return (
      this.#managers.some((pod) => pod.address === address && !pod.isTerminating) ||
      this.#receiver.isConnected('manager', address)
    )
  }
}
