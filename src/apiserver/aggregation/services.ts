/**
 * Tracks the remote APIServices of one cluster and registers the APIServices of custom resources. It watches the
 * keyspace; a cluster without remote services owns no timer and retains no object.
 */
import { localCondition } from '../../machinery/kinds/index.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Entry, Range } from '../../store/contract.ts'
import { RevisionMismatchError } from '../../store/contract.ts'
import { objectOf } from '../contract.ts'
import type { HttpLog } from '../http/contract.ts'
import type { LiveCatalog } from '../registry/catalog.ts'
import { createEncoder, orderedMeta, createReencoder } from '../registry/stored.ts'
import { retryAfterOutage } from '../store-retry.ts'
import {
  AUTOMANAGED_LABEL,
  APISERVICE_PREFIX,
  conditionsOf,
  localApiService,
  remoteServiceOf,
  type LocalGroupVersion,
  type RemoteService,
} from './apiservice.ts'
import { timestamp } from '../../machinery/codec/times.ts'

export interface ApiServicesOptions {
  readonly range: Range
  readonly catalog: LiveCatalog
  readonly log: HttpLog
  /** Whether a kube-apiserver registers the APIServices of custom resources. @default false */
  readonly onlyReads?: boolean
  /** Milliseconds since the epoch. */
  now(): number
  uuid(): string
}

/** `before` is absent for an added APIService, and `now` for a removed one. */
export type ServiceListener = (before: RemoteService | undefined, now: RemoteService | undefined) => void

export class ApiServices {
  readonly #options: ApiServicesOptions
  /** By `group/version`. */
  readonly #remote = new Map<string, RemoteService>()
  /** Keys of the objects that were written in addition to the bootstrap objects. */
  readonly #written = new Set<string>()
  readonly #listeners = new Set<ServiceListener>()
  readonly #stops: (() => void)[]
  #pending = false
  #working: Promise<void> | undefined
  #closed = false

  constructor(options: ApiServicesOptions) {
    this.#options = options
    const { range, catalog } = options
    // APIServices of built-in groups are the same in every cluster; only written ones need to be read.
    const { entries, revision } = range.list(APISERVICE_PREFIX, { written: true })
    for (const entry of entries) this.#learn(entry)
    this.#stops = [
      range.watch(APISERVICE_PREFIX, revision, ({ type, entry, previous }) => {
        if (type === 'put') this.#learn(entry)
        else this.#forget(previous ?? entry)
        this.#schedule()
      }),
      catalog.onChange(() => this.#schedule()),
    ]
    this.#schedule()
  }

  get empty(): boolean {
    return this.#remote.size === 0
  }

  get size(): number {
    return this.#remote.size
  }

  all(): Iterable<RemoteService> {
    return this.#remote.values()
  }

  find(group: string, version: string): RemoteService | undefined {
    return this.#remote.get(`${group}/${version}`)
  }

  onChange(listener: ServiceListener): void {
    this.#listeners.add(listener)
  }

  /** Resolves when all changes known at the time of the call have been processed. */
  async idle(): Promise<void> {
    for (;;) {
      await new Promise(setImmediate)
      if (this.#working === undefined && !this.#pending) return
      await this.#working
    }
  }

  close(): void {
    this.#closed = true
    for (const stop of this.#stops) stop()
  }

  #learn(entry: Entry): void {
    const object = objectOf(entry)
    this.#written.add(entry.key)
    this.#put(keyOf(object), remoteServiceOf(object))
  }

  #forget(entry: Entry): void {
    this.#written.delete(entry.key)
    this.#put(keyOf(objectOf(entry)), undefined)
  }

  #put(key: string, now: RemoteService | undefined): void {
    const before = this.#remote.get(key)
    if (before === undefined && now === undefined) return
    if (now === undefined) this.#remote.delete(key)
    else this.#remote.set(key, now)
    for (const listener of this.#listeners) listener(before, now)
  }

  /** CRD changes come in bursts, so they are processed together after the burst. */
  #schedule(): void {
    if (this.#pending || this.#closed || this.#options.onlyReads === true) return
    this.#pending = true
    setImmediate(() => {
      this.#pending = false
      if (this.#closed || this.#working !== undefined) return
      this.#working = this.#register()
        .catch((error: unknown) => {
          if (!this.#closed && !retryAfterOutage(error, () => this.#schedule()))
            this.#options.log.error('failed to register APIServices for custom resources', { error: String(error) })
        })
        .finally(() => (this.#working = undefined))
    })
  }

  /** Creates APIServices for the served custom resource versions, and deletes those that are no longer served. */
  async #register(): Promise<void> {
    const { range, catalog } = this.#options
    const wanted = new Map<string, LocalGroupVersion>()
    for (const { info, custom } of catalog.all()) {
      if (custom !== undefined) wanted.set(`${APISERVICE_PREFIX}/${info.version}.${info.group}`, info)
    }
    for (const key of this.#written) {
      // Read the latest state, because the object may have been written in the meantime.
      const entry = range.latest(key)
      if (entry === undefined) continue
      const object = objectOf(entry)
      if (!wanted.delete(key) && object.metadata.labels?.[AUTOMANAGED_LABEL] === 'true') await this.#remove(entry)
      else if (remoteServiceOf(object) === undefined && conditionsOf(object).length === 0)
        await this.#writeStatus(entry)
    }
    for (const [key, info] of wanted) {
      // A group version that is both custom and built in is already registered.
      if (range.latest(key) === undefined) await this.#create(key, info)
    }
  }

  async #create(key: string, info: LocalGroupVersion): Promise<void> {
    const time = this.#time()
    const object = localApiService(info, 'true', time)
    const { name = '', labels = {} } = object.metadata
    const metadata = orderedMeta({ name, uid: this.#options.uuid(), creationTimestamp: time, labels })
    await this.#write(key, 0, { ...object, metadata })
  }

  async #writeStatus(entry: Entry): Promise<void> {
    const object = objectOf(entry)
    const conditions = [localCondition(this.#time())]
    await this.#write(entry.key, entry.revision, {
      ...object,
      metadata: orderedMeta({ ...object.metadata }),
      status: { conditions },
    })
  }

  async #write(key: string, expect: number, object: KubeObject): Promise<void> {
    await settled(this.#options.range.write([{ type: 'put', key, expect, encode: createEncoder(object) }]))
  }

  async #remove(entry: Entry): Promise<void> {
    const encode = createReencoder(objectOf(entry))
    await settled(this.#options.range.write([{ type: 'delete', key: entry.key, expect: entry.revision, encode }]))
  }

  #time(): string {
    return timestamp(this.#options.now())
  }
}

/** A concurrent write produced its own event. */
async function settled(write: Promise<unknown>): Promise<void> {
  try {
    await write
  } catch (error) {
    if (!(error instanceof RevisionMismatchError)) throw error
  }
}

function keyOf(object: KubeObject): string {
  const { group = '', version = '' } = (object['spec'] ?? {}) as { group?: string; version?: string }
  return `${group}/${version}`
}
