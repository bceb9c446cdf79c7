/**
 * Notices a host that was restored from a snapshot, whose VirtualClusters may have a time to live that was removed or
 * extended since. Each change of a VirtualCluster increases a counter, first on the host and then in the manager's store,
 * so the host's value is lower only after a restore. Resource versions cannot show that, because a restore can raise them.
 */
import { formatDocsLink } from '../../../build/links.ts'
import type { Clock } from '../../../client/clock.ts'
import type { Client, Informer } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import { listAll } from '../../../client/list-all.ts'
import { resources } from '../../../client/resources.ts'
import type { Log } from '../../../controllers/contract.ts'
import { Coalesced } from '../../../machinery/coalesced.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { KEEP_UNTIL_ANNOTATION, parseTtl } from '../../api/ttl.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { RegistryEntries } from '../../state/registry-entries.ts'

const CONFIG_MAP_NAME = 'tenantry-history'
const COUNTER_KEY = 'tenantry.internal/host-counter//'
const DOUBTFUL_KEY = 'tenantry.internal/doubtful-expiries//'
const RESTORED_KEY = 'tenantry.internal/host-restored//'
const RETRY_DELAY_MS = 10_000
/** A manager that stops waits for the last change to be recorded, also if the host does not respond. */
const REQUEST_TIMEOUT_MS = 5000

export interface HostHistoryOptions {
  readonly host: Client
  /** The namespace of the manager's Lease. */
  readonly namespace: string
  readonly entries: RegistryEntries
  readonly virtualClusters: Informer<VirtualCluster>
  readonly clock: Clock
  readonly log: Log
}

const formatExpiry = ({ spec, metadata }: VirtualCluster): string =>
  `${spec.ttl ?? ''} ${metadata.annotations?.[KEEP_UNTIL_ANNOTATION] ?? ''}`

export class HostHistory {
  /** Milliseconds since the epoch, or 0 for never. */
  restoreNoticedAt = 0
  readonly #options: HostHistoryOptions
  readonly #runs = new Coalesced(() => this.#run())
  #counter = 0
  /** By uid: the times to live that the last restore has brought back. */
  #doubtful: Readonly<Record<string, string>> = {}
  #hasChanges = false
  #cancelRetry: (() => void) | undefined
  #unsubscribe: (() => void) | undefined

  constructor(options: HostHistoryOptions) {
    this.#options = options
    const follow = (key: string, read: (value: string | undefined) => void): void =>
      options.entries.follow((changed, value) => changed === key && read(value), key)
    follow(COUNTER_KEY, (value) => (this.#counter = Number(value ?? 0)))
    follow(RESTORED_KEY, (value) => (this.restoreNoticedAt = Number(value ?? 0)))
    follow(DOUBTFUL_KEY, (value) => (this.#doubtful = parseJson(value ?? '{}') as Record<string, string>))
  }

  /** One replica at a time records the history. A start counts as a change, because no manager may have been running. */
  start(): void {
    this.#recordChange()
    this.#unsubscribe = this.#options.virtualClusters.onEvent((event) => {
      const { object } = event
      const isSame =
        event.type === 'update' &&
        event.old.metadata.generation === object.metadata.generation &&
        event.old.status?.class?.generation === object.status?.class?.generation &&
        formatExpiry(event.old) === formatExpiry(object)
      if (!isSame) this.#recordChange()
    })
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    await this.#runs.settled()
    this.#cancelRetry?.()
    this.#cancelRetry = undefined
  }

  /** Compares the host with the store now. */
  verify(): Promise<void> {
    return this.#runs.run()
  }

  /** Whether nobody has changed or extended a time to live since a restore has brought it back. */
  isDoubtful(object: VirtualCluster): boolean {
    return this.#doubtful[object.metadata.uid!] === formatExpiry(object)
  }

  #recordChange(): void {
    this.#hasChanges = true
    this.verify().catch((error: unknown) => this.#retryLater(error))
  }

  async #run(): Promise<void> {
    const { host } = this.#options
    const stored = this.#counter
    const marker = await ignoreNotFound(host.get(resources.configmaps, CONFIG_MAP_NAME, this.#buildQuery()))
    const onHost = Number(marker?.['data']?.counter) || 0
    if (onHost < stored) await this.#recordRestore(onHost)
    if (!this.#hasChanges) return
    this.#hasChanges = false
    // A full volume or a quota must not hold up an expiry, which may be what makes room.
    await this.#writeCounter(marker, String(onHost + 1)).catch((error: unknown) => this.#retryLater(error))
  }

  async #recordRestore(onHost: number): Promise<void> {
    const { host, namespace, entries, log } = this.#options
    // The cache may be from before the restore.
    const items = await listAll<VirtualCluster>(host, resources.virtualclusters)
    const expiring = items.filter(({ spec }) => parseTtl(spec.ttl) !== undefined)
    await entries.write([
      [DOUBTFUL_KEY, JSON.stringify(Object.fromEntries(expiring.map((one) => [one.metadata.uid!, formatExpiry(one)])))],
      [COUNTER_KEY, String(onHost)],
      [RESTORED_KEY, String(this.#options.clock.now())],
    ])
    log.warn(
      `the host was restored to an earlier state, or has lost the ConfigMap ${namespace}/${CONFIG_MAP_NAME}: VirtualClusters may be missing or have earlier specs, and their expiry is suspended; see ${formatDocsLink('operations/backup-and-restore.md#disaster-recovery')}`,
      { suspended: expiring.length },
    )
  }

  async #writeCounter(marker: KubeObject | undefined, counter: string): Promise<void> {
    const { host, entries } = this.#options
    const metadata = { name: CONFIG_MAP_NAME, ...(marker && { resourceVersion: marker.metadata.resourceVersion! }) }
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { counter } }
    if (marker === undefined) await host.create(resources.configmaps, body, this.#buildQuery())
    else await host.patch(resources.configmaps, CONFIG_MAP_NAME, { type: 'merge', body }, this.#buildQuery())
    await entries.write([[COUNTER_KEY, counter]])
  }

  #buildQuery(): { readonly namespace: string; readonly signal: AbortSignal } {
    return { namespace: this.#options.namespace, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) }
  }

  #retryLater(error: unknown): void {
    const { namespace, clock, log } = this.#options
    if (this.#cancelRetry !== undefined) return
    this.#cancelRetry = clock.after(RETRY_DELAY_MS, () => {
      this.#cancelRetry = undefined
      this.#recordChange()
    })
    const message = `cannot update the ConfigMap ${namespace}/${CONFIG_MAP_NAME}, so a restore of the host may go unnoticed`
    log.warn(message, { error: String(error) })
  }
}
