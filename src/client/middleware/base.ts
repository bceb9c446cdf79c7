/** The base class of clients that wrap another client. */
import type { KubeList, KubeObject } from '../../machinery/object.ts'
import type {
  Client,
  DeleteQuery,
  Informer,
  InformerOptions,
  ListQuery,
  Patch,
  Resource,
  WatchEvent,
  WatchQuery,
  Where,
  WriteQuery,
} from '../contract.ts'

/** Sends a write to a client with the given query. */
export type Write<T, Q> = (client: Client, query: Q | undefined) => Promise<T>

/**
 * Forwards every method to `inner`. A subclass overrides `call` to intercept all requests, `write` to intercept the typed
 * writes, or a single method. Watches and informers pass through neither hook.
 */
export abstract class ClientMiddleware implements Client {
  protected abstract readonly inner: Client

  get<T extends KubeObject = KubeObject>(resource: Resource, name: string, where?: Where): Promise<T> {
    return this.call((client) => client.get<T>(resource, name, where))
  }

  list<T extends KubeObject = KubeObject>(resource: Resource, query?: ListQuery): Promise<KubeList<T>> {
    return this.call((client) => client.list<T>(resource, query))
  }

  watch<T extends KubeObject = KubeObject>(resource: Resource, query?: WatchQuery): AsyncIterable<WatchEvent<T>> {
    return this.inner.watch<T>(resource, query)
  }

  informer<T extends KubeObject = KubeObject>(resource: Resource, options?: InformerOptions): Informer<T> {
    return this.inner.informer<T>(resource, options)
  }

  create<T extends KubeObject = KubeObject>(
    resource: Resource,
    object: KubeObject,
    query?: WriteQuery & { readonly name?: string },
  ): Promise<T> {
    return this.write(query, (client, sent) => client.create<T>(resource, object, sent))
  }

  update<T extends KubeObject = KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery): Promise<T> {
    return this.write(query, (client, sent) => client.update<T>(resource, object, sent))
  }

  patch<T extends KubeObject = KubeObject>(
    resource: Resource,
    name: string,
    patch: Patch,
    query?: WriteQuery,
  ): Promise<T> {
    return this.write(query, (client, sent) => client.patch<T>(resource, name, patch, sent))
  }

  delete(resource: Resource, name: string, query?: DeleteQuery): Promise<KubeObject | undefined> {
    return this.write(query, (client, sent) => client.delete(resource, name, sent))
  }

  deleteCollection(resource: Resource, query?: Parameters<Client['deleteCollection']>[1]): Promise<void> {
    return this.write(query, (client, sent) => client.deleteCollection(resource, sent))
  }

  raw(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: string, signal?: AbortSignal): Promise<string> {
    return this.call((client) => client.raw(method, path, body, signal))
  }

  /** Leaves the inner client open, because it is usually shared. A subclass that owns it overrides this method. */
  close(): Promise<void> {
    return Promise.resolve()
  }

  protected call<T>(request: (client: Client) => Promise<T>): Promise<T> {
    return request(this.inner)
  }

  protected write<T, Q extends object>(query: Q | undefined, send: Write<T, Q>): Promise<T> {
    return this.call((client) => send(client, query))
  }
}
