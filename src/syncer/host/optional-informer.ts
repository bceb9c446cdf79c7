/**
 * An informer for a resource that a cluster may not serve, or may forbid. It is empty while the resource is
 * unavailable. Availability is checked again periodically, because administrators install CRDs and grant permissions
 * later.
 *
 * A missing resource affects only its own kind: the objects get an event, and are synced once it is available.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client, Informer, InformerEvent, InformerOptions, Resource } from '../../client/contract.ts'
import { computeBackoffMs } from '../../machinery/backoff.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'

/** An informer that is always empty, for kinds that are not synced. */
export const EMPTY_INFORMER: Informer = {
  ready: () => Promise.resolve(),
  synced: true,
  get: () => undefined,
  list: () => [],
  byIndex: () => [],
  addIndex: () => undefined,
  onEvent: () => () => undefined,
}

/** Initial delay before the availability of a resource that is still being listed is checked again. */
const INITIAL_RETRY_DELAY_MS = 1000
const MAX_RETRY_DELAY_MS = 10_000

type Selection = Omit<InformerOptions, 'signal'>
type Handler = (event: InformerEvent) => void

/** A watch of the host that a host rule needs. */
export interface RuleWatch {
  readonly rule: string
  readonly informer: OptionalInformer
}

export class OptionalInformer implements Informer {
  readonly #client: Client
  /** One resource per version, the preferred one first. */
  readonly #versions: readonly Resource[]
  readonly #selection: Selection
  readonly #isEnabled: () => boolean
  readonly #indexes = new Map<string, (object: KubeObject) => readonly string[]>()
  readonly #handlers = new Map<Handler, (() => void) | undefined>()
  /** The underlying informer, while the resource is available. */
  #inner: { readonly informer: Informer; readonly end: AbortController } | undefined
  #resource: Resource
  #missing: string | undefined
  /** The next availability check, which all callers of `ready` share. */
  #recheck: Promise<void> | undefined
  #first: Promise<void> | undefined
  #isStopped = false
  #isForbidden = false

  /**
   * @param selection a label selector, or one with a namespace
   * @param versions the versions to try instead of the resource's own @default none
   * @param isEnabled whether to check for the resource at all @default always
   */
  constructor(
    client: Client,
    resource: Resource,
    selection: string | Selection,
    versions: readonly string[] = [],
    isEnabled: () => boolean = () => true,
  ) {
    this.#client = client
    this.#isEnabled = isEnabled
    this.#resource = resource
    this.#versions = versions.length === 0 ? [resource] : versions.map((version) => ({ ...resource, version }))
    this.#selection = typeof selection === 'string' ? { labelSelector: selection } : selection
  }

  /** Why the resource is unavailable, as a message. Undefined if it is available. */
  get missing(): string | undefined {
    return this.#missing
  }

  /** Whether the resource is unavailable for lack of a permission, so that objects may exist. */
  get isForbidden(): boolean {
    return this.#isForbidden
  }

  /** The resource, in the version that is served. */
  get resource(): Resource {
    return this.#resource
  }

  /** Checks whether the cluster serves and permits the resource. */
  async refresh(): Promise<void> {
    for (const resource of this.#isEnabled() ? this.#versions : []) {
      const code = await this.#probe(resource)
      if (this.#isStopped) return
      if (code === 404) continue
      // Other errors are transient, and the informer retries by itself.
      if (code !== 403 && code !== 200 && this.#missing !== undefined) return
      const { kind, group } = resource
      this.#isForbidden = code === 403
      this.#missing =
        code === 403
          ? `the host administrator has not granted the manager RBAC permissions for ${kind}${group === '' ? '' : ` of ${group}`}`
          : undefined
      if (code === 403 || this.#resource !== resource) this.#close()
      this.#resource = resource
      if (code !== 403) this.#open()
      return
    }
    const { kind, group, version } = this.#versions[0]!
    this.#isForbidden = false
    this.#missing = `the host cluster does not serve ${kind} of ${group}/${version}`
    this.#close()
  }

  /** Returns the HTTP status of a list request, or 0 if there was no response. */
  async #probe(resource: Resource): Promise<number> {
    try {
      await this.#client.list(resource, { ...this.#selection, limit: 1 })
      return 200
    } catch (error) {
      return error instanceof StatusError ? error.code : 0
    }
  }

  #open(): void {
    if (this.#inner !== undefined) return
    const end = new AbortController()
    const informer = this.#client.informer(this.#resource, { ...this.#selection, signal: end.signal })
    this.#inner = { informer, end }
    for (const [index, of] of this.#indexes) informer.addIndex(index, of)
    for (const handler of this.#handlers.keys()) this.#handlers.set(handler, informer.onEvent(handler))
  }

  #close(): void {
    if (this.#inner === undefined) return
    const { informer, end } = this.#inner
    this.#inner = undefined
    end.abort()
    for (const [handler, stop] of this.#handlers) {
      stop?.()
      this.#handlers.set(handler, undefined)
    }
    for (const object of informer.list())
      for (const handler of this.#handlers.keys()) handler({ type: 'delete', object })
  }

  /** Resolves when the resource is listed or unavailable. It can become unavailable before any list, also that of a takeover. */
  async ready(): Promise<void> {
    await (this.#first ??= this.refresh())
    for (let retries = 0; this.#inner?.informer.synced === false && !this.#isStopped; retries++) {
      const { informer, end } = this.#inner
      this.#recheck ??= this.#checkLater(retries).finally(() => (this.#recheck = undefined))
      try {
        if (await Promise.race([informer.ready().then(() => true), this.#recheck])) return
      } catch (error) {
        if (!end.signal.aborted) throw error
      }
    }
  }

  async #checkLater(retries: number): Promise<void> {
    await delay(computeBackoffMs(retries, INITIAL_RETRY_DELAY_MS, MAX_RETRY_DELAY_MS), undefined, { ref: false })
    if (!this.synced && !this.#isStopped) await this.refresh()
  }

  /** Ends the watch. The cache keeps its last state, so that work in flight does not take its objects for deleted. */
  stop(): void {
    this.#isStopped = true
    this.#inner?.end.abort()
  }

  get synced(): boolean {
    return this.#inner?.informer.synced ?? this.#missing !== undefined
  }

  get(namespace: string, name: string): KubeObject | undefined {
    return this.#inner?.informer.get(namespace, name)
  }

  list(namespace?: string): KubeObject[] {
    return this.#inner?.informer.list(namespace) ?? []
  }

  byIndex(index: string, value: string): KubeObject[] {
    return this.#inner?.informer.byIndex(index, value) ?? []
  }

  addIndex(index: string, of: (object: KubeObject) => readonly string[]): void {
    if (this.#indexes.has(index)) return
    this.#indexes.set(index, of)
    this.#inner?.informer.addIndex(index, of)
  }

  onEvent(handler: Handler): () => void {
    this.#handlers.set(handler, this.#inner?.informer.onEvent(handler))
    return () => {
      this.#handlers.get(handler)?.()
      this.#handlers.delete(handler)
    }
  }
}
