/** The manager's side of the DNS pods: publishes the zones of its virtual clusters, and knows which pods can serve them. */
import { pause, type Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import type { Log } from '../../controllers/contract.ts'
import type { ClusterContent } from '../../dns/replication/cluster-content.ts'
import type { RejectionReason, ZoneHeader } from '../../dns/replication/protocol.ts'
import { ZonePublisher } from '../../dns/replication/publisher.ts'
import type { PublishedZone } from '../../dns/replication/sender.ts'
import { isReason } from '../../machinery/status.ts'
import { DNS_KEY_SECRET_NAME, Installation } from './installation.ts'

export interface DnsReplicationOptions {
  readonly host: Client
  /** The namespace of the installation. */
  readonly namespace: string
  /** The manager's addresses. */
  readonly addresses: readonly [string, ...string[]]
  readonly clock: Clock
  readonly log: Log
  /** Called when the result of {@link DnsReplication.isServedAt} may have changed for a zone. */
  onServersChange(id: string): void
}

/** The manager serves DNS itself if it cannot find the DNS pods, so its start waits no longer than this. */
const START_TIMEOUT_MS = 10_000
const KEY_RETRY_DELAY_MS = 5000

interface Publication {
  /** Undefined until the cluster's informers have synced. */
  zone: PublishedZone | undefined
  unsubscribe: (() => void) | undefined
  /** The names of the DNS pods that have no room for the zone. */
  readonly tooLargeFor: Set<string | undefined>
}

export class DnsReplication {
  readonly #options: DnsReplicationOptions
  readonly #installation: Installation
  readonly #publisher: ZonePublisher
  readonly #publications = new Map<string, Publication>()
  readonly #stopping = new AbortController()
  readonly #unsubscribe: (() => void)[] = []
  /** The pod name for each address of a ready DNS pod. */
  #readyPods = new Map<string, string | undefined>()

  constructor(options: DnsReplicationOptions) {
    const { host, namespace, addresses, clock, log } = options
    this.#options = options
    this.#installation = new Installation(host, namespace)
    this.#publisher = new ZonePublisher({
      identity: { role: 'manager', addresses },
      clock,
      log,
      getKey: () => this.#installation.getKey(),
      listZones: () => [...this.#publications.values()].flatMap(({ zone }) => zone ?? []),
      onResponse: (address, id, reason) => this.#recordResponse(address, id, reason),
    })
  }

  /** @param onPodsChange called when the set of ready DNS pods has changed */
  async start(onPodsChange: () => void): Promise<void> {
    const { clock, log, namespace } = this.#options
    this.#unsubscribe.push(
      this.#installation.onChange(() => this.#updatePods() && onPodsChange()),
      this.#installation.onKeyChange(() => void this.#ensureKey()),
    )
    const timeout = pause(clock, START_TIMEOUT_MS, this.#stopping.signal)
    await Promise.race([this.#installation.ready(), timeout]).catch(() => undefined)
    await this.#ensureKey()
    if (this.#installation.listDnsPods().length === 0)
      log.warn(
        `no DNS pod was found in namespace ${namespace}; until one is ready, cluster DNS depends on this manager. Check the Deployment tenantry-dns and the manager's RBAC permissions`,
      )
  }

  stop(): void {
    this.#stopping.abort()
    for (const stop of this.#unsubscribe) stop()
    this.#publisher.setTargets([])
  }

  /** Whether a ready DNS pod has this address and has room for the zone. */
  isServedAt(id: string, address: string): boolean {
    return (
      this.#readyPods.has(address) && this.#publications.get(id)?.tooLargeFor.has(this.#readyPods.get(address)) !== true
    )
  }

  /** Sends the zone and its changes to the DNS pods, until {@link release} is called. */
  async publish(header: Omit<ZoneHeader, 'epoch'>, content: ClusterContent): Promise<void> {
    const { id } = header
    this.#publications.get(id)?.unsubscribe?.()
    const publication: Publication = { zone: undefined, unsubscribe: undefined, tooLargeFor: new Set() }
    this.#publications.set(id, publication)
    await content.ready()
    if (this.#publications.get(id) !== publication) return
    // Holders of a virtual cluster follow each other, so the time orders them.
    const zone = { header: { ...header, epoch: this.#options.clock.now() }, content }
    publication.zone = zone
    publication.unsubscribe = content.onChange((key) => {
      for (const sender of this.#publisher.senders) sender.markChanged(id, key)
    })
    for (const sender of this.#publisher.senders) sender.publish(zone)
  }

  /** The DNS pods keep their copy for as long as the zone's EndpointSlices exist. */
  release(id: string): void {
    this.#publications.get(id)?.unsubscribe?.()
    this.#publications.delete(id)
    for (const sender of this.#publisher.senders) sender.release(id)
  }

  /** Returns whether the set of ready pods has changed. */
  #updatePods(): boolean {
    this.#publisher.setTargets(this.#installation.listLinkTargets(this.#options.addresses[0]))
    const before = this.#readyPods
    const ready = this.#installation.listDnsPods().filter(({ isReady }) => isReady)
    this.#readyPods = new Map(ready.map(({ address, name }) => [address, name]))
    return ready.length !== before.size || ready.some(({ address }) => !before.has(address))
  }

  #recordResponse(address: string, id: string, reason: RejectionReason | undefined): void {
    const { zone, tooLargeFor } = this.#publications.get(id) ?? {}
    if (zone === undefined || tooLargeFor === undefined) return
    const pod = this.#installation.listDnsPods().find((one) => one.address === address)?.name
    const isTooLarge = reason === 'too-large'
    if (isTooLarge === tooLargeFor.has(pod)) return
    if (isTooLarge) {
      tooLargeFor.add(pod)
      this.#options.log.warn(
        `the DNS zone of virtual cluster ${zone.header.cluster} does not fit into the DNS pod at ${address}; raise the memory limit in the install option dns.resources`,
      )
    } else tooLargeFor.delete(pod)
    this.#options.onServersChange(id)
  }

  /** Never rejects. */
  async #ensureKey(): Promise<void> {
    const { clock, log, namespace } = this.#options
    if (this.#stopping.signal.aborted) return
    try {
      await this.#installation.ensureKey()
    } catch (error) {
      // The informer reports the version that caused the conflict.
      if (isReason(error, 'Conflict')) return
      log.warn(`cannot write the key of the DNS pods to the Secret ${namespace}/${DNS_KEY_SECRET_NAME}`, {
        error: String(error),
      })
      clock.after(KEY_RETRY_DELAY_MS, () => void this.#ensureKey())
    }
  }
}
