/** Watches the EndpointSlices of an installation's virtual clusters, and writes the endpoints that a plan decides. */
import type { Clock } from '../../../client/clock.ts'
import type { Client, Informer } from '../../../client/contract.ts'
import { createFairQueue } from '../../../client/fair-queue.ts'
import type { FairQueue, Taken } from '../../../client/queue.ts'
import { resources } from '../../../client/resources.ts'
import type { Log } from '../../../controllers/contract.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { getNamespacedName } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import type { Endpoint } from '../../../machinery/types/kinds.ts'
import { CONTROL_PLANE_ROLE_LABEL, CONTROL_PLANE_SELECTION } from '../../../syncer/host/control-plane-services.ts'
import { INSTALLATION_ANNOTATION } from '../../api/virtual-cluster.ts'
import { ACTIVATOR_SELECTOR } from '../activator-slices.ts'
import { ZONE_SETTINGS_ANNOTATION, type EndpointSlice } from '../installation.ts'

export interface SliceKeeperOptions {
  readonly host: Client
  /** The namespace of the installation. Slices of other installations, and of managers started by hand, stay unchanged. */
  readonly namespace: string
  readonly clock: Clock
  readonly log: Log
  /** @param evicted addresses to remove in this write, even if the host still reports them as ready */
  plan(slice: EndpointSlice, evicted: ReadonlySet<string>): readonly Endpoint[]
  /** Called when a DNS slice that names the port is added, changed or deleted. */
  onPort(port: number): void
}

const WORKERS = 16
const MAX_RETRY_DELAY_MS = 2000
const PORT_INDEX = 'port'
const FLOW = 'slices'

interface SliceName {
  readonly namespace: string
  readonly name: string
}

export const isDnsSlice = ({ metadata }: EndpointSlice): boolean =>
  metadata.labels?.[CONTROL_PLANE_ROLE_LABEL] === 'dns'

export class SliceKeeper {
  readonly #options: SliceKeeperOptions
  readonly #slices: Informer<EndpointSlice>
  readonly #activatorSlices: Informer<EndpointSlice>
  readonly #queue: FairQueue<SliceName>
  /** The addresses that are still to be evicted from each slice. */
  readonly #evictions = new Map<string, Set<string>>()
  #unsubscribe: (() => void)[] = []
  #isFailing = false

  constructor(options: SliceKeeperOptions) {
    this.#options = options
    this.#queue = createFairQueue({ clock: options.clock, maxDelay: MAX_RETRY_DELAY_MS })
    this.#slices = options.host.informer(resources.endpointslices, CONTROL_PLANE_SELECTION)
    this.#activatorSlices = options.host.informer(resources.endpointslices, {
      labelSelector: ACTIVATOR_SELECTOR,
      unmanaged: true,
    })
    this.#slices.addIndex(PORT_INDEX, (slice) => this.#listPorts(slice).map(String))
  }

  async ready(): Promise<void> {
    await Promise.all([this.#slices.ready(), this.#activatorSlices.ready()])
  }

  start(): void {
    const stop = this.#slices.onEvent((event) => {
      for (const slice of event.type === 'update' ? [event.old, event.object] : [event.object])
        for (const port of this.#listPorts(slice)) this.#options.onPort(port)
      this.#enqueue(event.object)
    })
    this.#unsubscribe = [stop, this.#activatorSlices.onEvent(({ object }) => this.#enqueue(object))]
    for (let i = 0; i < WORKERS; i++) void this.#work()
  }

  stop(): void {
    for (const stop of this.#unsubscribe) stop()
    this.#queue.close()
  }

  hasPort(port: number): boolean {
    return this.#slices.byIndex(PORT_INDEX, String(port)).length > 0
  }

  /** Whether the zone on a port has settings, according to its slices. */
  hasSettings(port: number): boolean {
    return this.#slices
      .byIndex(PORT_INDEX, String(port))
      .some(({ metadata }) => metadata.annotations?.[ZONE_SETTINGS_ANNOTATION] === 'true')
  }

  reconcilePort(port: number): void {
    for (const slice of this.#slices.byIndex(PORT_INDEX, String(port))) this.#enqueue(slice)
  }

  reconcileAll(): void {
    for (const slice of [...this.#slices.list(), ...this.#activatorSlices.list()]) this.#enqueue(slice)
  }

  /** Offers the plan once for each DNS slice to remove these addresses. A pod that is alive then adds itself again. */
  evict(addresses: readonly string[]): void {
    for (const slice of this.#slices.list()) {
      if (this.#listPorts(slice).length === 0) continue
      const key = getNamespacedName(slice)
      this.#evictions.set(key, new Set([...(this.#evictions.get(key) ?? []), ...addresses]))
      this.#enqueue(slice)
    }
  }

  /** Resolves when no write is due or in flight. */
  settled(): Promise<void> {
    return this.#queue.settled(FLOW)
  }

  #isKept({ metadata }: EndpointSlice): boolean {
    return metadata.annotations?.[INSTALLATION_ANNOTATION] === this.#options.namespace
  }

  /** Returns the port of a DNS slice as a list of at most one. */
  #listPorts(slice: EndpointSlice): number[] {
    const port = slice.ports?.[0]?.port
    return port !== undefined && isDnsSlice(slice) && this.#isKept(slice) ? [port] : []
  }

  #enqueue(slice: EndpointSlice): void {
    this.#queue.add(FLOW, getNamespacedName(slice), {
      namespace: slice.metadata.namespace!,
      name: slice.metadata.name!,
    })
  }

  async #work(): Promise<void> {
    for (let taken; (taken = await this.#queue.take()) !== undefined; taken.done()) await this.#process(taken)
  }

  /** Never rejects. */
  async #process({ key, item }: Taken<SliceName>): Promise<void> {
    const evicted = this.#evictions.get(key)
    try {
      await this.#write(item, evicted ?? new Set())
      if (this.#evictions.get(key) === evicted) this.#evictions.delete(key)
      this.#queue.forget(FLOW, key)
    } catch (error) {
      // The informer delivers the change that caused either error, which queues the slice again.
      if (isReason(error, 'Conflict') || isReason(error, 'NotFound')) return
      if (!this.#isFailing)
        this.#options.log.warn(`cannot update the EndpointSlice ${key}; retrying`, { error: String(error) })
      this.#isFailing = true
      this.#queue.retry(FLOW, key, item)
    }
  }

  async #write({ namespace, name }: SliceName, evicted: ReadonlySet<string>): Promise<void> {
    const slice = this.#slices.get(namespace, name) ?? this.#activatorSlices.get(namespace, name)
    if (slice === undefined || !this.#isKept(slice)) return
    const endpoints = this.#options.plan(slice, evicted)
    if (equalJson(endpoints, slice.endpoints ?? [])) return
    const body = { metadata: { resourceVersion: slice.metadata.resourceVersion }, endpoints }
    await this.#options.host.patch(resources.endpointslices, name, { type: 'merge', body }, { namespace })
    this.#isFailing = false
  }
}
