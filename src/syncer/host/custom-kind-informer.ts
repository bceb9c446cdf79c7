/**
 * The host cache of one custom resource. The rules of tenants may name different API versions of it, so there is one
 * watch per version, and each object is read in the version of its tenant.
 */
import type { Client, Informer, InformerEvent, InformerOptions, Resource } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { labels } from '../identity.ts'
import { OptionalInformer } from './optional-informer.ts'

type Handler = (event: InformerEvent) => void

export class CustomKindInformer implements Informer {
  readonly #client: Client
  readonly #selection: InformerOptions
  readonly #versions = new Map<string, OptionalInformer>()
  readonly #byTenant = new Map<string, OptionalInformer>()
  readonly #indexes = new Map<string, (object: KubeObject) => readonly string[]>()
  readonly #handlers = new Set<Handler>()

  constructor(client: Client, selection: InformerOptions) {
    this.#client = client
    this.#selection = selection
  }

  /** Returns the watch of a version, and uses it for the objects of `tenant`. The caller starts it. */
  use(resource: Resource, tenant?: string): OptionalInformer {
    const key = `${resource.version}/${resource.kind}/${resource.namespaced}`
    const informer = this.#versions.get(key) ?? this.#addVersion(key, resource)
    if (tenant !== undefined) this.#byTenant.set(tenant, informer)
    return informer
  }

  #addVersion(key: string, resource: Resource): OptionalInformer {
    const informer = new OptionalInformer(this.#client, resource, this.#selection)
    this.#versions.set(key, informer)
    for (const [index, of] of this.#indexes) informer.addIndex(index, of)
    informer.onEvent((event) => {
      if (this.#belongsTo(informer, event.object)) for (const handler of this.#handlers) handler(event)
    })
    return informer
  }

  /** Returns the watch that holds a tenant's objects. For an unknown tenant, it is the first one that is available. */
  of(tenant = ''): OptionalInformer {
    const own = this.#byTenant.get(tenant)
    if (own !== undefined) return own
    const all = [...this.#versions.values()]
    return all.find(({ missing }) => missing === undefined) ?? all[0]!
  }

  forget(tenant: string): void {
    this.#byTenant.delete(tenant)
  }

  #belongsTo(informer: Informer, { metadata }: KubeObject): boolean {
    return this.#versions.size === 1 || this.of(metadata.labels?.[labels.cluster]) === informer
  }

  #collect(read: (informer: Informer) => readonly (KubeObject | undefined)[]): KubeObject[] {
    return [...this.#versions.values()].flatMap((informer) =>
      read(informer).filter(
        (object): object is KubeObject => object !== undefined && this.#belongsTo(informer, object),
      ),
    )
  }

  async ready(): Promise<void> {
    await Promise.all(this.#versions.values().map((informer) => informer.ready()))
  }

  get synced(): boolean {
    return this.#versions.values().every(({ synced }) => synced)
  }

  get(namespace: string, name: string): KubeObject | undefined {
    return this.#collect((informer) => [informer.get(namespace, name)])[0]
  }

  list(namespace?: string): KubeObject[] {
    return this.#collect((informer) => informer.list(namespace))
  }

  byIndex(index: string, value: string): KubeObject[] {
    return this.#collect((informer) => informer.byIndex(index, value))
  }

  addIndex(index: string, of: (object: KubeObject) => readonly string[]): void {
    this.#indexes.set(index, of)
    for (const informer of this.#versions.values()) informer.addIndex(index, of)
  }

  onEvent(handler: Handler): () => void {
    this.#handlers.add(handler)
    for (const object of this.list()) handler({ type: 'add', object })
    return () => this.#handlers.delete(handler)
  }
}
