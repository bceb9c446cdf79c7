/**
 * A client with rights in some namespaces only. What is asked of all namespaces is asked of each of them, and nothing that
 * belongs to no namespace is seen.
 */
import type { KubeList, KubeObject } from '../../machinery/object.ts'
import type {
  Client,
  DeleteQuery,
  Informer,
  InformerEvent,
  InformerOptions,
  ListQuery,
  Patch,
  Resource,
  WatchEvent,
  WatchQuery,
  Where,
  WriteQuery,
} from '../contract.ts'

export class ConfinedClient implements Client {
  readonly #whole: Client
  readonly namespaces: readonly [string, ...string[]]

  constructor(client: Client, namespaces: readonly [string, ...string[]]) {
    this.#whole = client
    this.namespaces = namespaces
  }

  async list<T extends KubeObject = KubeObject>(resource: Resource, query: ListQuery = {}): Promise<KubeList<T>> {
    const places = this.#placesOf(resource, query.namespace)
    if (places === undefined) return this.#whole.list<T>(resource, query)
    const lists = await Promise.all(places.map((namespace) => this.#whole.list<T>(resource, { ...query, namespace })))
    const { group, version, kind } = resource
    return {
      kind: `${kind}List`,
      apiVersion: group === '' ? version : `${group}/${version}`,
      metadata: { resourceVersion: '' },
      items: lists.flatMap(({ items }) => items),
    }
  }

  /** Changes of several namespaces have no order that a later watch could go on from. */
  watch<T extends KubeObject = KubeObject>(resource: Resource, query: WatchQuery = {}): AsyncIterable<WatchEvent<T>> {
    if (this.#placesOf(resource, query.namespace) !== undefined) throw new Error('a watch is of one namespace')
    return this.#whole.watch<T>(resource, query)
  }

  informer<T extends KubeObject = KubeObject>(resource: Resource, options: InformerOptions = {}): Informer<T> {
    const places = this.#placesOf(resource, options.namespace)
    if (places === undefined) return this.#whole.informer<T>(resource, options)
    return new Union(
      new Map(places.map((namespace) => [namespace, this.#whole.informer<T>(resource, { ...options, namespace })])),
    )
  }

  get<T extends KubeObject = KubeObject>(resource: Resource, name: string, where?: Where): Promise<T> {
    return this.#whole.get<T>(resource, name, where)
  }

  create<T extends KubeObject = KubeObject>(
    resource: Resource,
    object: KubeObject,
    query?: WriteQuery & { readonly name?: string },
  ): Promise<T> {
    return this.#whole.create<T>(resource, object, query)
  }

  update<T extends KubeObject = KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery): Promise<T> {
    return this.#whole.update<T>(resource, object, query)
  }

  patch<T extends KubeObject = KubeObject>(
    resource: Resource,
    name: string,
    patch: Patch,
    query?: WriteQuery,
  ): Promise<T> {
    return this.#whole.patch<T>(resource, name, patch, query)
  }

  delete(resource: Resource, name: string, query?: DeleteQuery): Promise<KubeObject | undefined> {
    return this.#whole.delete(resource, name, query)
  }

  deleteCollection(resource: Resource, query?: Parameters<Client['deleteCollection']>[1]): Promise<void> {
    return this.#whole.deleteCollection(resource, query)
  }

  raw(...args: Parameters<Client['raw']>): Promise<string> {
    return this.#whole.raw(...args)
  }

  close(): Promise<void> {
    return this.#whole.close()
  }

  /** Where objects are looked for; undefined: where the question says. */
  #placesOf(resource: Resource, namespace = ''): readonly string[] | undefined {
    if (!resource.namespaced) return []
    return namespace === '' ? this.namespaces : undefined
  }
}

/** Informers of several namespaces as one. */
class Union<T extends KubeObject> implements Informer<T> {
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
