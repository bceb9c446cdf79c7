/** A ZoneView backed by informers, which run only while the cluster receives queries. */
import type { Informer } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import {
  NotSyncedError,
  type ZoneClient,
  type ZonePod,
  type ZoneService,
  type ZoneSlice,
  type ZoneSource,
  type ZoneView,
} from './contract.ts'
import { canonicalizeAddress } from './reverse.ts'

export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name'
/**
 * Four for each of the 1,000 endpoints that a slice may have. Kubernetes accepts 100 but gives meaning only to the first, and
 * indexing that many would stall DNS for all tenants.
 */
export const MAX_SLICE_ADDRESSES = 4000

/** Returns the number of addresses that each endpoint of a slice keeps. */
export const getAddressShare = (endpoints: number): number => Math.max(1, Math.floor(MAX_SLICE_ADDRESSES / endpoints))

const ADDRESS = 'address'
const SERVICE = 'service'
const HOST_NAME = 'host-name'

export class ClusterView implements ZoneView {
  readonly #client: ZoneClient
  readonly #now: () => number
  readonly #hostNameOf: ZoneSource['hostNameOf']
  readonly #namespaces: Informer
  readonly #services: Informer<ZoneService>
  readonly #slices: Informer<ZoneSlice>
  #pods: Informer<ZonePod> | undefined
  readonly #unsubscribe: (() => void)[] = []
  revision = 0
  changed = 0

  /** @param now returns milliseconds since the epoch. @throws StatusError if the client may not read the objects */
  constructor(client: ZoneClient, now: () => number, hostNameOf?: ZoneSource['hostNameOf']) {
    this.#hostNameOf = hostNameOf
    this.#client = client
    this.#now = now
    this.#namespaces = client.informer(resources.namespaces)
    this.#services = client.informer<ZoneService>(resources.services)
    this.#slices = client.informer<ZoneSlice>(resources.endpointslices)
    this.#slices.addIndex(SERVICE, ({ metadata }) => [`${metadata.namespace}/${metadata.labels?.[SERVICE_NAME_LABEL]}`])
    this.#unsubscribe.push(
      this.#namespaces.onEvent(({ type }) => type !== 'update' && this.#change()),
      this.#services.onEvent(() => this.#change()),
      this.#slices.onEvent(() => this.#change()),
    )
    this.#change()
  }

  hasNamespace(name: string): boolean {
    // Every lookup checks the namespace first, so this is where the other informers are checked too.
    for (const informer of [this.#services, this.#slices]) requireSynced(informer)
    return requireSynced(this.#namespaces).get('', name) !== undefined
  }

  service(namespace: string, name: string): ZoneService | undefined {
    return this.#services.get(namespace, name)
  }

  serviceByHostName(hostName: string): ZoneService | undefined {
    const hostNameOf = this.#hostNameOf
    if (hostNameOf === undefined) return undefined
    requireSynced(this.#slices)
    requireSynced(this.#services).addIndex(HOST_NAME, (service) => [hostNameOf(service)])
    return this.#services.byIndex(HOST_NAME, hostName)[0]
  }

  slices(namespace: string, service: string): readonly ZoneSlice[] {
    return this.#slices.byIndex(SERVICE, `${namespace}/${service}`)
  }

  podsAt(address: string): readonly ZonePod[] {
    this.#pods ??= this.#watchPods()
    return requireSynced(this.#pods).byIndex(ADDRESS, address)
  }

  servicesAt(address: string): readonly ZoneService[] {
    requireSynced(this.#services).addIndex(ADDRESS, ({ spec }) => addresses(spec?.clusterIPs ?? [spec?.clusterIP]))
    return this.#services.byIndex(ADDRESS, address)
  }

  slicesAt(address: string): readonly ZoneSlice[] {
    requireSynced(this.#slices).addIndex(ADDRESS, ({ endpoints }) =>
      addresses((endpoints ?? []).flatMap((one, _, all) => one.addresses?.slice(0, getAddressShare(all.length)) ?? [])),
    )
    return this.#slices.byIndex(ADDRESS, address)
  }

  /** Closes the client, which stops its informers. */
  close(): Promise<void> {
    for (const stop of this.#unsubscribe) stop()
    return this.#client.close()
  }

  #watchPods(): Informer<ZonePod> {
    const pods = this.#client.informer<ZonePod>(resources.pods)
    pods.addIndex(ADDRESS, listPodAddresses)
    const stop = pods.onEvent(
      (event) => {
        // Most pod updates do not affect DNS.
        if (event.type !== 'update' || listPodAddresses(event.object).join() !== listPodAddresses(event.old).join())
          this.#change()
      },
      { existingWith: [] },
    )
    this.#unsubscribe.push(stop)
    return pods
  }

  #change(): void {
    this.revision++
    this.changed = Math.floor(this.#now() / 1000)
  }
}

/** @throws NotSyncedError */
function requireSynced<T extends KubeObject>(informer: Informer<T>): Informer<T> {
  if (!informer.synced) throw new NotSyncedError(informer.ready())
  return informer
}

function addresses(texts: readonly (string | undefined)[]): string[] {
  return texts.map((text = '') => canonicalizeAddress(text)).filter((address) => address !== undefined)
}

/** Returns no addresses for finished and terminating pods, which clients should not connect to. */
export function listPodAddresses({ metadata, status }: ZonePod): string[] {
  const over = ['Succeeded', 'Failed', 'Unknown'].includes(status?.phase ?? '')
  return over || metadata.deletionTimestamp !== undefined ? [] : addresses((status?.podIPs ?? []).map(({ ip }) => ip))
}
