/**
 * A client that has permissions in some namespaces only. It sends an all-namespaces request to each of them, and returns
 * empty lists and informers for cluster-scoped resources.
 */
import type { KubeList, KubeObject } from '../../machinery/object.ts'
import type {
  Client,
  Informer,
  InformerEvent,
  InformerOptions,
  ListQuery,
  Resource,
  WatchEvent,
  WatchQuery,
} from '../contract.ts'
import { ClientMiddleware } from './base.ts'

export class MultiNamespaceClient extends ClientMiddleware {
  protected readonly inner: Client
  readonly namespaces: readonly [string, ...string[]]

  constructor(client: Client, namespaces: readonly [string, ...string[]]) {
    super()
    this.inner = client
    this.namespaces = namespaces
  }

  override async list<T extends KubeObject = KubeObject>(
    resource: Resource,
    query: ListQuery = {},
  ): Promise<KubeList<T>> {
    const namespaces = this.#findNamespaces(resource, query.namespace)
    if (namespaces === undefined) return this.inner.list<T>(resource, query)
    const lists = await Promise.all(
      namespaces.map((namespace) => this.inner.list<T>(resource, { ...query, namespace })),
    )
    const { group, version, kind } = resource
    return {
      kind: `${kind}List`,
      apiVersion: group === '' ? version : `${group}/${version}`,
      metadata: { resourceVersion: '' },
      items: lists.flatMap(({ items }) => items),
    }
  }

  /** Events of several namespaces have no common order, so a merged watch could not be resumed. */
  override watch<T extends KubeObject = KubeObject>(
    resource: Resource,
    query: WatchQuery = {},
  ): AsyncIterable<WatchEvent<T>> {
    if (this.#findNamespaces(resource, query.namespace) !== undefined)
      throw new Error('cannot watch across namespaces: this client is limited to a list of namespaces, so name one')
    return this.inner.watch<T>(resource, query)
  }

  override informer<T extends KubeObject = KubeObject>(resource: Resource, options: InformerOptions = {}): Informer<T> {
    const namespaces = this.#findNamespaces(resource, options.namespace)
    if (namespaces === undefined) return this.inner.informer<T>(resource, options)
    return new UnionInformer(
      new Map(namespaces.map((namespace) => [namespace, this.inner.informer<T>(resource, { ...options, namespace })])),
    )
  }

  override close(): Promise<void> {
    return this.inner.close()
  }

  /** Returns the namespaces to query, or undefined if the request already names one. */
  #findNamespaces(resource: Resource, namespace = ''): readonly string[] | undefined {
    if (!resource.namespaced) return []
    return namespace === '' ? this.namespaces : undefined
  }
}

/** Combines the informers of several namespaces. */
class UnionInformer<T extends KubeObject> implements Informer<T> {
  readonly #parts: ReadonlyMap<string, Informer<T>>

  constructor(parts: ReadonlyMap<string, Informer<T>>) {
    this.#parts = parts
  }

  async ready(): Promise<void> {
    await Promise.all(this.#all.map((part) => part.ready()))
  }

  get synced(): boolean {
    return this.#all.every((part) => part.synced)
  }

  get(namespace: string, name: string): T | undefined {
    return this.#parts.get(namespace)?.get(namespace, name)
  }

  list(namespace = ''): T[] {
    return namespace === ''
      ? this.#all.flatMap((part) => part.list())
      : (this.#parts.get(namespace)?.list(namespace) ?? [])
  }

  byIndex(index: string, value: string): T[] {
    return this.#all.flatMap((part) => part.byIndex(index, value))
  }

  addIndex(index: string, of: (object: T) => readonly string[]): void {
    for (const part of this.#all) part.addIndex(index, of)
  }

  onEvent(handler: (event: InformerEvent<T>) => void): () => void {
    const stops = this.#all.map((part) => part.onEvent(handler))
    return () => stops.forEach((stop) => stop())
  }

  get #all(): Informer<T>[] {
    return [...this.#parts.values()]
  }
}
