/** The defaults that the clients of both entry points of the library apply. */
import type { Client, DeleteQuery, InformerOptions, Patch, Resource, Where, WriteQuery } from '../client/contract.ts'
import { ClientMiddleware } from '../client/middleware/base.ts'
import type { KubeObject } from '../machinery/object.ts'

/** The name that the API server derives from the user agent for every other kind of write. */
const FIELD_MANAGER = 'tenantry'

export type CollectionQuery = DeleteQuery & { readonly labelSelector?: string; readonly fieldSelector?: string }

export class DefaultingClient extends ClientMiddleware {
  protected readonly inner: Client
  readonly #namespace: string

  /** @param namespace used by calls on a single object that name no namespace */
  constructor(inner: Client, namespace = 'default') {
    super()
    this.inner = inner
    this.#namespace = namespace
  }

  override get<T extends KubeObject>(resource: Resource, name: string, where: Where = {}): Promise<T> {
    return super.get<T>(resource, name, this.#locate(resource, where))
  }

  override create<T extends KubeObject>(
    resource: Resource,
    object: Partial<KubeObject>,
    query: WriteQuery & { readonly name?: string } = {},
  ): Promise<T> {
    return super.create<T>(
      resource,
      { ...object, metadata: object.metadata ?? {} },
      this.#locate(resource, query, object),
    )
  }

  override update<T extends KubeObject>(resource: Resource, object: KubeObject, query: WriteQuery = {}): Promise<T> {
    return super.update<T>(resource, object, this.#locate(resource, query, object))
  }

  override patch<T extends KubeObject>(
    resource: Resource,
    name: string,
    patch: Patch,
    query: WriteQuery = {},
  ): Promise<T> {
    if (patch.type !== 'apply') return super.patch<T>(resource, name, patch, this.#locate(resource, query))
    const fieldManager = query.fieldManager ?? FIELD_MANAGER
    return super.patch<T>(resource, name, patch, { ...this.#locate(resource, query, patch.body), fieldManager })
  }

  override delete(resource: Resource, name: string, query: DeleteQuery = {}): Promise<KubeObject | undefined> {
    return super.delete(resource, name, this.#locate(resource, query))
  }

  /** Without a namespace, this deletes what `list` returns: the matching objects of all namespaces. */
  override async deleteCollection(resource: Resource, query: CollectionQuery = {}): Promise<void> {
    const namespaces =
      resource.namespaced && !query.namespace
        ? (await this.list(resource, selectionOf(query))).items.map(({ metadata }) => metadata.namespace!)
        : [query.namespace ?? '']
    for (const namespace of new Set(namespaces)) await super.deleteCollection(resource, { ...query, namespace })
  }

  override close(): Promise<void> {
    return this.inner.close()
  }

  #locate<Query extends Where>(resource: Resource, query: Query, object: Partial<KubeObject> = {}): Query {
    if (!resource.namespaced) return query
    return { ...query, namespace: query.namespace || object.metadata?.namespace || this.#namespace }
  }
}

export function selectionOf({
  namespace = '',
  labelSelector = '',
  fieldSelector = '',
}: InformerOptions): InformerOptions {
  return { namespace, labelSelector, fieldSelector }
}
