/**
 * A client whose writes happen within the manager's tenure only.
 *
 * Who wakes from a pause writes nothing: two clocks are looked at when a request gets its connection. One of them goes
 * on while the machine sleeps, nobody sets the other (`elector.ts`). `test/manager/holders.test.ts` pauses holders at
 * random and reads the host's audit log.
 */
import type {
  Client,
  DeleteQuery,
  InformerOptions,
  ListQuery,
  Patch,
  Resource,
  WatchQuery,
  Where,
  WriteQuery,
} from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Tenure } from './elector.ts'

export class FencedClient implements Client {
  readonly namespaces?: readonly string[]
  readonly #client: Client
  readonly #tenure: Tenure

  constructor(client: Client, tenure: Tenure) {
    this.#client = client
    this.#tenure = tenure
    if (client.namespaces !== undefined) this.namespaces = client.namespaces
  }

  get<T extends KubeObject>(resource: Resource, name: string, where?: Where) {
    return this.#client.get<T>(resource, name, where)
  }

  list<T extends KubeObject>(resource: Resource, query?: ListQuery) {
    return this.#client.list<T>(resource, query)
  }

  watch<T extends KubeObject>(resource: Resource, query?: WatchQuery) {
    return this.#client.watch<T>(resource, query)
  }

  informer<T extends KubeObject>(resource: Resource, options?: InformerOptions) {
    return this.#client.informer<T>(resource, options)
  }

  create<T extends KubeObject>(
    resource: Resource,
    object: KubeObject,
    query?: WriteQuery & { readonly name?: string },
  ) {
    return this.#write((guard) => this.#client.create<T>(resource, object, { ...query, guard }))
  }

  update<T extends KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery) {
    return this.#write((guard) => this.#client.update<T>(resource, object, { ...query, guard }))
  }

  patch<T extends KubeObject>(resource: Resource, name: string, patch: Patch, query?: WriteQuery) {
    return this.#write((guard) => this.#client.patch<T>(resource, name, patch, { ...query, guard }))
  }

  delete(resource: Resource, name: string, query?: DeleteQuery) {
    return this.#write((guard) => this.#client.delete(resource, name, { ...query, guard }))
  }

  deleteCollection(
    resource: Resource,
    query?: DeleteQuery & { readonly labelSelector?: string; readonly fieldSelector?: string },
  ) {
    return this.#write((guard) => this.#client.deleteCollection(resource, { ...query, guard }))
  }

  raw(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: string, signal?: AbortSignal) {
    if (method !== 'GET') return Promise.reject(new Error('only reading calls go to any path'))
    return this.#client.raw(method, path, body, signal)
  }

  /** The client that it stands before stays open. */
  close(): Promise<void> {
    return Promise.resolve()
  }

  #write<T>(call: (guard: Tenure['guard']) => Promise<T>): Promise<T> {
    return this.#tenure.within(() => call(this.#tenure.guard))
  }
}
