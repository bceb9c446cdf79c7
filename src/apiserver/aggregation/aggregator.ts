/**
 * The aggregation layer of one cluster: serves group versions of extension API servers as part of the cluster's API.
 *
 * A cluster without remote APIServices pays for one subscription and a lookup in an empty map. Otherwise availability
 * is checked every 30 seconds and when APIServices, Services or EndpointSlices change. Remote discovery and OpenAPI are
 * refreshed every minute.
 */
import { computeBackoffMs } from '../../machinery/backoff.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'
import type { Range } from '../../store/contract.ts'
import type { Api, UserInfo } from '../contract.ts'
import { objectOf } from '../contract.ts'
import type { Documents, HttpLog } from '../http/contract.ts'
import { after } from '../http/timers.ts'
import type { OpenApiDocuments } from '../openapi/documents.ts'
import type { RenderedDocument } from '../openapi/rendered.ts'
import type { LiveCatalog } from '../registry/catalog.ts'
import { APISERVICE_PREFIX, conditionsOf, hasSameBackend, serviceKey, type RemoteService } from './apiservice.ts'
import { checkAvailability, type Availability } from './availability.ts'
import { Backends, type BackendsOptions } from './backend.ts'
import type { Aggregation } from './contract.ts'
import { mergedDiscovery, type RemoteGroups } from './discovery.ts'
import { mergedOpenApi, type RemoteSpecs } from './openapi.ts'
import { proxyRequest } from './proxy.ts'
import { RemoteDiscovery, type VersionDiscovery } from './remote-discovery.ts'
import { RemoteOpenApi, type SpecV2 } from './remote-openapi.ts'
import { ApiServices } from './services.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { getTransitionTime } from '../../machinery/conditions.ts'

export interface AggregatorOptions extends BackendsOptions {
  readonly range: Range
  readonly catalog: LiveCatalog
  readonly api: Pick<Api, 'update'>
  readonly log: HttpLog
  /** Whether a kube-apiserver writes the APIServices and their status. @default false */
  readonly onlyReads?: boolean
  /** Milliseconds since the epoch. */
  now(): number
  uuid(): string
}

/** A resource that another server serves. */
export interface RemoteResource {
  readonly group: string
  readonly version: string
  readonly resource: string
  readonly kind: string
  readonly namespaced: boolean
  readonly verbs: readonly string[]
}

/** A resource as listed in aggregated discovery. */
interface Discovered {
  readonly resource?: string
  readonly scope?: string
  readonly verbs?: readonly string[]
  readonly responseKind?: { readonly kind?: string } | null
}

const USER: UserInfo = { name: 'system:apiserver', groups: ['system:masters', 'system:authenticated'] }

/** Milliseconds between availability checks. Discovery and OpenAPI are fetched at every second check. */
const PERIOD = 30_000
/** Minimum milliseconds between the periodic checks of two APIServices. */
const EACH = 500
/** Number of APIServices that are checked concurrently. */
const WORKERS = 4
/** Milliseconds until a failed server is checked again; doubled each time, up to PERIOD. */
const RETRY = 500

export class Aggregator implements Aggregation, RemoteGroups, RemoteSpecs {
  readonly #options: AggregatorOptions
  readonly #services: ApiServices
  readonly #backends: Backends
  readonly #discovery: RemoteDiscovery
  readonly #openapi: RemoteOpenApi
  /** Names of the APIServices to check; `true` means that their documents are refreshed too. */
  readonly #due = new Map<string, boolean>()
  /** An APIService has one check at a time, or a slow one would overwrite the result of a later one. */
  readonly #checking = new Set<string>()
  readonly #failures = new Map<string, number>()
  readonly #timers = new Set<() => void>()
  #watches: (() => void)[] = []
  #working = 0
  #idle: (() => void)[] = []
  readonly #listeners = new Set<() => void>()
  #generation = 0
  #beat = 0
  #closed = false

  constructor(options: AggregatorOptions) {
    this.#options = options
    this.#backends = new Backends(options)
    this.#discovery = new RemoteDiscovery(this.#backends, options.log)
    this.#openapi = new RemoteOpenApi(this.#backends, options.log)
    this.#services = new ApiServices(options)
    this.#services.onChange((before, now) => this.#changed(before, now))
    for (const remote of this.#services.all()) this.#changed(undefined, remote)
  }

  get empty(): boolean {
    return this.#services.empty
  }

  get generation(): number {
    return this.#generation
  }

  all(): Iterable<RemoteService> {
    return this.#services.all()
  }

  /** Whether a remote APIService has this group version. */
  has(group: string, version: string): boolean {
    return this.#services.find(group, version) !== undefined
  }

  /** Resources of the available servers, each in its preferred version. */
  served(): RemoteResource[] {
    const found = new Map<string, RemoteResource>()
    const remotes = [...this.#services.all()].toSorted((a, b) => b.versionPriority - a.versionPriority)
    for (const remote of remotes) {
      const { freshness, resources = [] } = this.#discovery.entry(remote)
      if (freshness === 'Stale') continue
      for (const resource of resources) {
        const { group, version } = remote
        const { resource: plural = '', scope, verbs = [], responseKind } = resource as Discovered
        const key = `${group}/${plural}`
        if (found.has(key)) continue
        const kind = responseKind?.kind ?? ''
        found.set(key, { group, version, resource: plural, kind, namespaced: scope === 'Namespaced', verbs })
      }
    }
    return [...found.values()]
  }

  /** Calls `listener` when the remote resources may have changed. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener)
  }

  entry(remote: RemoteService): VersionDiscovery {
    return this.#discovery.entry(remote)
  }

  url(remote: RemoteService): string | undefined {
    return this.#openapi.url(remote)
  }

  converted(path: string): RenderedDocument | undefined {
    const [, group = '', version = '', ...rest] = path.split('/', 4)
    const remote = rest.length === 0 ? this.#services.find(group, version) : undefined
    return remote === undefined ? undefined : this.#openapi.converted(remote)
  }

  specs(): SpecV2[] {
    return this.#openapi.specs()
  }

  find(path: string): RemoteService | undefined {
    if (this.#services.empty) return undefined
    const [, root, ...rest] = path.split('/', 7)
    if (root === 'apis') return this.#services.find(rest[0] ?? '', rest[1] ?? '')
    if (root === 'api') return this.#services.find('', rest[0] ?? '')
    // Serves a remote group version's document from its server, if that server has one.
    if (root !== 'openapi' || rest[0] !== 'v3' || rest[1] !== 'apis' || rest.length !== 4) return undefined
    const remote = this.#services.find(rest[2]!, rest[3]!)
    if (remote === undefined || this.#openapi.converted(remote) !== undefined) return undefined
    return this.#openapi.url(remote) === undefined ? undefined : remote
  }

  proxy(remote: RemoteService, user: UserInfo, reply: Parameters<Aggregation['proxy']>[2]): Promise<void> {
    return proxyRequest(this.#backends, remote, user, reply, () => this.#scheduleCheck(remote.name, false))
  }

  /** Merges the remote group versions into a cluster's discovery. */
  discovery(inner: Documents): Documents {
    return mergedDiscovery(inner, this, this.#options.catalog)
  }

  /** Merges the remote documents into a cluster's OpenAPI. */
  openapi(inner: OpenApiDocuments): Documents {
    return mergedOpenApi(inner, this)
  }

  /** Resolves when all changes known at the time of the call have been processed. */
  async idle(): Promise<void> {
    await this.#services.idle()
    if (this.#working > 0 || this.#due.size > 0) await new Promise<void>((resolve) => void this.#idle.push(resolve))
  }

  close(): void {
    this.#closed = true
    this.#services.close()
    this.#rest()
    this.#backends.close()
  }

  #changed(before: RemoteService | undefined, now: RemoteService | undefined): void {
    this.#grow()
    if (before !== undefined && (now === undefined || !hasSameBackend(before, now))) {
      this.#backends.forget(before.name)
      this.#discovery.forget(before)
    }
    if (now === undefined) {
      this.#due.delete(before!.name)
      this.#failures.delete(before!.name)
      this.#evictUnused()
      if (this.#services.empty) this.#rest()
      return
    }
    if (this.#watches.length === 0) this.#startWatches()
    this.#scheduleCheck(now.name, before?.available !== now.available || !hasSameBackend(before, now))
  }

  #evictUnused(): void {
    this.#discovery.keep([...this.#services.all()])
    this.#openapi.keep(this.#services.all())
  }

  #grow(): void {
    this.#generation++
    for (const listener of this.#listeners) listener()
  }

  /** Started with the first remote APIService. */
  #startWatches(): void {
    const { range } = this.#options
    const follow = (prefix: string, nameOf: (object: KubeObject) => string | undefined): void => {
      this.#watches.push(
        range.watch(prefix, range.revision, ({ entry }) => {
          const object = objectOf(entry)
          const { namespace } = object.metadata
          const name = nameOf(object)
          for (const { service, name: own } of this.#services.all()) {
            if (service.namespace === namespace && service.name === name) this.#scheduleCheck(own, false)
          }
        }),
      )
    }
    follow('core/services/', (service) => service.metadata.name)
    follow('discovery.k8s.io/endpointslices/', (slice) => slice.metadata.labels?.['kubernetes.io/service-name'])
    this.#next()
  }

  #rest(): void {
    for (const stop of this.#watches.splice(0)) stop()
    for (const cancel of this.#timers) cancel()
    this.#timers.clear()
    this.#failures.clear()
  }

  #later(milliseconds: number, task: () => void): void {
    const cancel = after(milliseconds, () => {
      this.#timers.delete(cancel)
      task()
    })
    this.#timers.add(cancel)
  }

  #next(): void {
    // With many APIServices, each is checked less often.
    this.#later(Math.max(PERIOD, this.#services.size * EACH), () => {
      this.#beat++
      for (const { name } of this.#services.all()) this.#scheduleCheck(name, this.#beat % 2 === 0)
      this.#next()
    })
  }

  #scheduleCheck(name: string, documents: boolean): void {
    if (this.#closed) return
    this.#due.set(name, documents || this.#due.get(name) === true)
    if (this.#working < WORKERS) void this.#work()
  }

  async #work(): Promise<void> {
    this.#working++
    // A burst of events results in one check.
    await new Promise(setImmediate)
    for (let next = this.#take(); next !== undefined; next = this.#take()) {
      this.#checking.add(next.remote.name)
      try {
        await this.#reconcile(next.remote, next.documents)
      } catch (error) {
        if (!this.#closed) {
          this.#options.log.error('failed to check an APIService', { name: next.remote.name, error: String(error) })
          this.#again(next.remote.name, next.documents)
        }
      }
      this.#checking.delete(next.remote.name)
    }
    if (--this.#working === 0) for (const done of this.#idle.splice(0)) done()
  }

  #take(): { remote: RemoteService; documents: boolean } | undefined {
    for (const [name, documents] of this.#due) {
      if (this.#checking.has(name)) continue
      this.#due.delete(name)
      const remote = this.#byName(name)
      if (remote !== undefined && !this.#closed) return { remote, documents }
    }
    return undefined
  }

  #byName(name: string): RemoteService | undefined {
    const dot = name.indexOf('.')
    return this.#services.find(name.slice(dot + 1), name.slice(0, dot))
  }

  #again(name: string, documents: boolean): void {
    const failures = (this.#failures.get(name) ?? 0) + 1
    this.#failures.set(name, failures)
    const pause = computeBackoffMs(failures - 1, RETRY)
    // The periodic check follows soon enough.
    if (pause < PERIOD) this.#later(pause, () => this.#scheduleCheck(name, documents))
  }

  async #reconcile(remote: RemoteService, documents: boolean): Promise<void> {
    if (this.#options.onlyReads === true) return documents ? this.#refresh(remote) : undefined
    const verdict = await checkAvailability(this.#options.range, this.#backends, remote)
    if (this.#byName(remote.name) === undefined) return
    await this.#writeAvailability(remote.name, verdict)
    const now = this.#byName(remote.name)
    if (now === undefined) return
    // A change of the availability has scheduled a refresh of its own.
    if (documents && now.available === remote.available) await this.#refresh(now)
    if (verdict.status === 'True') this.#failures.delete(remote.name)
    else if (verdict.reason === 'FailedDiscoveryCheck') this.#again(remote.name, documents)
  }

  async #refresh(remote: RemoteService): Promise<void> {
    const together = [...this.#services.all()].filter((one) => serviceKey(one) === serviceKey(remote))
    const changed = await Promise.all([this.#discovery.refresh(remote), this.#openapi.refresh(together)])
    // The documents of an APIService that was deleted or moved meanwhile would count in the limits forever.
    this.#evictUnused()
    if (changed.includes(true)) this.#grow()
  }

  async #writeAvailability(name: string, verdict: Availability): Promise<void> {
    const { range, api, catalog, now } = this.#options
    const entry = range.get(`${APISERVICE_PREFIX}/${name}`)
    const resource = catalog.find('apiregistration.k8s.io', 'v1', 'apiservices')
    if (entry === undefined || resource === undefined) return
    const object = objectOf(entry)
    const conditions = conditionsOf(object)
    const before = conditions.find((condition) => condition.type === 'Available')
    if (before?.status === verdict.status && before.reason === verdict.reason && before.message === verdict.message) {
      return
    }
    const lastTransitionTime = getTransitionTime(before, verdict.status, timestamp(now()))
    const { status: state, reason, message } = verdict
    const fresh = { type: 'Available', status: state, lastTransitionTime, reason, message }
    const rest = conditions.filter((condition) => condition !== before)
    const status = { ...(object['status'] as object | undefined), conditions: [...rest, fresh] }
    const target = { resource, namespace: '', name, subresource: 'status' }
    try {
      const call = { user: USER, fieldManager: 'kube-apiserver' }
      await api.update(call, target, { ...object, metadata: { ...object.metadata }, status })
    } catch (error) {
      // A concurrent write produced its own event, which triggers another check.
      if (!(error instanceof StatusError) || (error.code !== 409 && error.code !== 404)) throw error
    }
  }
}
