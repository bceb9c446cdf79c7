/**
 * The cache of a resource that a host may not serve, or not to us: empty as long as that is so. Looked at again from time to
 * time, because operators install definitions and give rights later.
 *
 * A host that lacks a kind, or the right to it, lacks only that: objects of it get an event that says so, and go to the
 * host when it is there.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client, Informer, InformerEvent, Resource } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'

/** A cache of what nobody asks for. */
export const NOTHING: Informer = {
  ready: () => Promise.resolve(),
  synced: true,
  get: () => undefined,
  list: () => [],
  byIndex: () => [],
  addIndex: () => undefined,
  onEvent: () => () => undefined,
}

/** Milliseconds before a cluster that could not say whether it has a resource is asked again, at first. */
const AGAIN = 1000

type Handler = (event: InformerEvent) => void

export class OptionalInformer implements Informer {
  readonly #client: Client
  /** One for each version, the best first. */
  readonly #versions: readonly Resource[]
  readonly #labelSelector: string
  readonly #asked: () => boolean
  readonly #indexes = new Map<string, (object: KubeObject) => readonly string[]>()
  readonly #handlers = new Map<Handler, (() => void) | undefined>()
  /** The real one, while the cluster has the resource for us. */
  #inner: { readonly informer: Informer; readonly end: AbortController } | undefined
  #resource: Resource
  #missing: string | undefined
  /** The cluster has not said whether it has the resource: what is open may wait for what never comes. */
  #unsure = false
  #first: Promise<void> | undefined

  /**
   * @param versions in which the resource may be served instead of its own @default none
   * @param asked whether the cluster is to be asked for it at all @default always
   */
  constructor(
    client: Client,
    resource: Resource,
    labelSelector: string,
    versions: readonly string[] = [],
    asked: () => boolean = () => true,
  ) {
    this.#client = client
    this.#asked = asked
    this.#resource = resource
    this.#versions = versions.length === 0 ? [resource] : versions.map((version) => ({ ...resource, version }))
    this.#labelSelector = labelSelector
  }

  /** Why the host has nothing of the kind for tenants, as a sentence; undefined: it has. */
  get missing(): string | undefined {
    return this.#missing
  }

  /** In the version that is served. */
  get resource(): Resource {
    return this.#resource
  }

  /** Asks the cluster whether it has the resource for us. */
  async look(): Promise<void> {
    for (const resource of this.#asked() ? this.#versions : []) {
      const code = await this.#try(resource)
      this.#unsure = code !== 404 && code !== 403 && code !== 200
      if (code === 404) continue
      // Whatever else is wrong passes; the informer waits for that by itself.
      if (code !== 403 && code !== 200 && this.#missing !== undefined) return
      const { kind, group } = resource
      this.#missing =
        code === 403
          ? `the operator of the host cluster has not given its manager the right to ${kind} of ${group}`
          : undefined
      if (code === 403 || this.#resource !== resource) this.#close()
      this.#resource = resource
      if (code !== 403) this.#open()
      return
    }
    const { kind, group, version } = this.#versions[0]!
    this.#missing = `the host cluster does not serve ${kind} of ${group}/${version}`
    this.#close()
  }

  /** Answers 200, or the code of the refusal. */
  async #try(resource: Resource): Promise<number> {
    try {
      await this.#client.list(resource, { labelSelector: this.#labelSelector, limit: 1 })
      return 200
    } catch (error) {
      return error instanceof StatusError ? error.code : 0
    }
  }

  #open(): void {
    if (this.#inner !== undefined) return
    const end = new AbortController()
    const informer = this.#client.informer(this.#resource, { labelSelector: this.#labelSelector, signal: end.signal })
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

  async ready(): Promise<void> {
    await (this.#first ??= this.look())
    for (let pause = AGAIN; this.#unsure && this.#inner !== undefined; pause = Math.min(pause * 2, 10_000)) {
      const ready = this.#inner.informer.ready().then(() => true)
      if (await Promise.race([ready, delay(pause, false, { ref: false })])) return
      await this.look()
    }
    await this.#inner?.informer.ready()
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
