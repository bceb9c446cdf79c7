/**
 * Keeps a cluster's served resources in sync with its CustomResourceDefinitions. The manager watches the keyspace,
 * writes each CRD's status, and deletes the custom resources of deleted CRDs. It is event-driven and has no timer while idle.
 *
 * The cost of adding a CRD does not depend on the number of CRDs: the catalog is updated by prefix, discovery joins
 * strings that each resource caches, OpenAPI hashes derive from the CRD's identity, and OpenAPI documents are generated
 * while they are sent. `bench/crds.ts` measures a thousand CRDs.
 */
import { equalJson } from '../../machinery/equality.ts'
import type { Entry, Range } from '../../store/contract.ts'
import { RevisionMismatchError } from '../../store/contract.ts'
import type { Api, ServedResource, UserInfo } from '../contract.ts'
import { objectOf } from '../contract.ts'
import type { Dialer } from '../dial/contract.ts'
import type { HttpLog } from '../http/contract.ts'
import type { LiveCatalog } from '../registry/catalog.ts'
import type { ClusterMetrics } from '../metrics/cluster.ts'
import { createEncoder, orderedMeta, createReencoder } from '../registry/stored.ts'
import { retryAfterOutage } from '../store-retry.ts'
import { webhookConverters } from './conversion.ts'
import type { Definition } from './definition.ts'
import type { Converters, Served } from './definition.ts'
import { FINALIZER, isTrue, prefixOf, servedResources } from './definition.ts'
import { withStatusManager } from './managed.ts'
import { hasFinalizer, computeStatus, withCondition } from './status.ts'
import { timestamp } from '../../machinery/codec/times.ts'

const PREFIX = 'apiextensions.k8s.io/customresourcedefinitions/'
const NONE: readonly ServedResource[] = []
/** Returns the key prefix of a CRD's custom resources. A CRD is named `<plural>.<group>`. */
function instancesOf(key: string): string {
  const name = key.slice(PREFIX.length + 1)
  const dot = name.indexOf('.')
  return `${name.slice(dot + 1)}/${name.slice(0, dot)}/`
}

const USER: UserInfo = { name: 'system:apiserver', groups: ['system:masters', 'system:authenticated'] }

export interface CustomResourcesOptions {
  readonly range: Range
  readonly catalog: LiveCatalog
  /** Deletes the custom resources of deleted CRDs. */
  readonly api: Pick<Api, 'deleteCollection'>
  readonly log: HttpLog
  /** Calls conversion webhooks. @default none: versions of CRDs with a webhook differ in apiVersion only */
  readonly dialer?: Dialer
  /** @default conversions are not counted */
  readonly metrics?: Pick<ClusterMetrics, 'conversions'>
  /** Whether a kube-apiserver writes the status of CRDs and finalizes them. @default false */
  readonly onlyReads?: boolean
  /** Milliseconds since the epoch. */
  now(): number
}

export interface CustomResources {
  /** Resolves when all changes known at the time of the call have been processed. For tests and shutdown. */
  idle(): Promise<void>
  close(): void
}

/** Serves the established CRDs before returning, and then watches for changes until closed. */
export function startCustomResources(options: CustomResourcesOptions): CustomResources {
  return new Follower(options)
}

interface Known {
  readonly definition: Definition
  readonly entry: Entry
  /** Built on first use and cached until the entry changes. */
  served: Served | undefined
}

class Follower implements CustomResources {
  readonly #options: CustomResourcesOptions
  readonly #known = new Map<string, Known>()
  readonly #dirty = new Set<string>()
  /** Watches on the custom resources of terminating CRDs. */
  readonly #waiting = new Map<string, () => void>()
  readonly #converters: Converters
  readonly #stop: () => void
  #working: Promise<void> | undefined
  readonly #published = new Map<string, readonly ServedResource[]>()
  readonly #groups = new Map<string, Set<string>>()
  #closed = false

  constructor(options: CustomResourcesOptions) {
    this.#options = options
    const { dialer } = options
    this.#converters = dialer === undefined ? () => undefined : webhookConverters(dialer, options.metrics)
    const { entries, revision } = options.range.list(PREFIX)
    for (const entry of entries) this.#learn(entry)
    for (const { key } of entries) this.#publish(key)
    this.#stop = options.range.watch(PREFIX, revision, ({ type, entry }) => {
      if (type === 'put') this.#learn(entry)
      else this.#forget(entry)
      this.#publish(entry.key)
      this.#work()
    })
    this.#work()
  }

  #learn(entry: Entry): void {
    const definition = objectOf(entry) as Definition
    // An earlier release may have stored custom resources under the prefix of CRDs.
    if (definition.spec?.names === undefined || !Array.isArray(definition.spec.versions)) return this.#forget(entry)
    const before = this.#known.get(entry.key)
    const same =
      before !== undefined &&
      before.definition.metadata.uid === definition.metadata.uid &&
      before.definition.metadata.generation === definition.metadata.generation &&
      before.definition.metadata.deletionTimestamp === definition.metadata.deletionTimestamp &&
      equalJson(before.definition.status?.acceptedNames, definition.status?.acceptedNames)
    this.#known.set(entry.key, { definition, entry, served: same ? before.served : undefined })
    const { group } = definition.spec
    const siblings = this.#groups.get(group)
    if (siblings === undefined) this.#groups.set(group, new Set([entry.key]))
    else siblings.add(entry.key)
    this.#dirty.add(entry.key)
  }

  #forget(entry: Entry): void {
    const gone = this.#known.get(entry.key)
    this.#known.delete(entry.key)
    this.#dirty.delete(entry.key)
    this.#endWait(entry.key)
    if (gone === undefined) return
    const { group } = gone.definition.spec
    const siblings = this.#groups.get(group)!
    siblings.delete(entry.key)
    if (siblings.size === 0) this.#groups.delete(group)
    // The CRD's names are free again, so requeue the other CRDs of its group.
    for (const key of siblings) this.#dirty.add(key)
  }

  /** Updates the served resources of a CRD if it has changed. */
  #publish(key: string): void {
    const known = this.#known.get(key)
    const established = known !== undefined && isTrue(known.definition, 'Established')
    const resources = established ? this.#serve(known).resources : NONE
    const published = this.#published.get(key) ?? NONE
    if (resources === published || resources.length + published.length === 0) return
    if (resources.length === 0) this.#published.delete(key)
    else this.#published.set(key, resources)
    this.#options.catalog.replace(instancesOf(key), resources)
  }

  #serve(known: Known): Served {
    return (known.served ??= servedResources(known.definition, known.entry.revision, this.#converters))
  }

  #work(): void {
    if (this.#options.onlyReads === true) this.#dirty.clear()
    if (this.#closed || this.#working !== undefined || this.#dirty.size === 0) return
    this.#working = this.#run().finally(() => {
      this.#working = undefined
      this.#work()
    })
  }

  async #run(): Promise<void> {
    const keys = [...this.#dirty]
    this.#dirty.clear()
    for (const key of keys) {
      if (this.#closed) return
      try {
        await this.#reconcile(key)
      } catch (error) {
        // The conflicting write triggers its own event, so no retry is needed.
        if (error instanceof RevisionMismatchError || this.#closed) continue
        const retry = (): void => {
          this.#dirty.add(key)
          this.#work()
        }
        if (retryAfterOutage(error, retry)) continue
        this.#options.log.error('custom resource definition', { key, error: String(error) })
      }
    }
  }

  async #reconcile(key: string): Promise<void> {
    const known = this.#known.get(key)
    if (known === undefined) return
    if (known.definition.metadata.deletionTimestamp !== undefined) {
      if (hasFinalizer(known.definition)) await this.#empty(key, known)
      return
    }
    const { definition } = known
    const others: Definition[] = []
    for (const sibling of this.#groups.get(definition.spec.group) ?? [])
      if (sibling !== key) others.push(this.#known.get(sibling)!.definition)
    const verdict = computeStatus(definition, others, this.#time())
    const next: Definition = {
      ...definition,
      status: { ...definition.status, ...verdict } as NonNullable<Definition['status']>,
    }
    // The field manager is updated only if the status changes.
    const same = equalJson(next.status, definition.status)
    await this.#write(known.entry, definition, same ? next : withStatusManager(next, this.#time()))
  }

  /** Deletes a CRD's custom resources, and finalizes the CRD once none is left. */
  async #empty(key: string, known: Known): Promise<void> {
    const { range, api } = this.#options
    const { definition } = known
    const prefix = prefixOf(definition)
    // Use the storage version, which needs no conversion.
    const resource = known.served?.storage
    if (range.count(prefix) > 0 && resource !== undefined) {
      if (!this.#waiting.has(key)) {
        const stop = range.watch(prefix, range.revision, ({ type }) => {
          if (type !== 'delete' || range.count(prefix) > 0) return
          this.#dirty.add(key)
          this.#work()
        })
        this.#waiting.set(key, stop)
      }
      const progress = 'CustomResource deletion is in progress'
      const marked = withCondition(
        definition,
        'Terminating',
        'True',
        'InstanceDeletionInProgress',
        progress,
        this.#time(),
      )
      await this.#write(known.entry, definition, marked)
      await api.deleteCollection({ user: USER }, { resource, namespace: '', name: '' }, {}, {})
      // Custom resources with finalizers block the CRD's deletion. The watch reports when they are gone.
      if (range.count(prefix) > 0) return
    }
    this.#endWait(key)
    await this.#release(key)
  }

  /** Removes the finalizer, and deletes the CRD if no other finalizer remains. */
  async #release(key: string): Promise<void> {
    const { range } = this.#options
    const entry = range.latest(key)
    if (entry === undefined) return
    const definition = objectOf(entry) as Definition
    const finalizers = (definition.metadata.finalizers ?? []).filter((f) => f !== FINALIZER)
    const done = 'removed all instances'
    const marked = withCondition(definition, 'Terminating', 'False', 'InstanceDeletionCompleted', done, this.#time())
    const next = { ...marked, metadata: orderedMeta({ ...definition.metadata, finalizers }) }
    const type = finalizers.length === 0 ? 'delete' : 'put'
    const encode = type === 'delete' ? createReencoder(next) : createEncoder(next)
    await range.write([{ type, key, expect: entry.revision, encode }])
  }

  async #write(entry: Entry, before: Definition, after: Definition): Promise<void> {
    if (equalJson(before, after)) return
    const own = { ...after, metadata: orderedMeta({ ...after.metadata }) }
    await this.#options.range.write([
      { type: 'put', key: entry.key, expect: entry.revision, encode: createEncoder(own) },
    ])
  }

  #endWait(key: string): void {
    this.#waiting.get(key)?.()
    this.#waiting.delete(key)
  }

  #time(): string {
    return timestamp(this.#options.now())
  }

  async idle(): Promise<void> {
    while (this.#working !== undefined) await this.#working
  }

  close(): void {
    this.#closed = true
    this.#stop()
    for (const stop of this.#waiting.values()) stop()
    this.#waiting.clear()
  }
}
