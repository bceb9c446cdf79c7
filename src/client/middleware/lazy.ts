/** A client of a cluster that begins with its first use: calls wait until it has what a cluster has from the start. */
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
} from '../contract.ts'
import type { KubeObject } from '../../machinery/object.ts'

interface Opened {
  readonly client: Client
  /** What is to be waited for; undefined: nothing any more. */
  readonly ready: Promise<void> | undefined
}

export class PatientClient implements Client {
  readonly #open: () => Opened

  constructor(open: () => Opened) {
    this.#open = open
  }

  get<T extends KubeObject>(resource: Resource, name: string, where?: Where) {
    return this.call((client) => client.get<T>(resource, name, where))
  }

  list<T extends KubeObject>(resource: Resource, query?: ListQuery) {
    return this.call((client) => client.list<T>(resource, query))
  }

  watch<T extends KubeObject>(resource: Resource, query?: WatchQuery) {
    return this.#open().client.watch<T>(resource, query)
  }

  informer<T extends KubeObject>(resource: Resource, options?: InformerOptions) {
    return this.#open().client.informer<T>(resource, options)
  }

  create<T extends KubeObject>(
    resource: Resource,
    object: KubeObject,
    query?: WriteQuery & { readonly name?: string },
  ) {
    return this.call((client) => client.create<T>(resource, object, query))
  }

  update<T extends KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery) {
    return this.call((client) => client.update<T>(resource, object, query))
  }

  patch<T extends KubeObject>(resource: Resource, name: string, patch: Patch, query?: WriteQuery) {
    return this.call((client) => client.patch<T>(resource, name, patch, query))
  }

  delete(resource: Resource, name: string, query?: DeleteQuery) {
    return this.call((client) => client.delete(resource, name, query))
  }

  deleteCollection(
    resource: Resource,
    query?: DeleteQuery & { readonly labelSelector?: string; readonly fieldSelector?: string },
  ) {
    return this.call((client) => client.deleteCollection(resource, query))
  }

  raw(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: string, signal?: AbortSignal) {
    return this.call((client) => client.raw(method, path, body, signal))
  }

  /** What it stands before is the cluster's. */
  close(): Promise<void> {
    return Promise.resolve()
  }

  protected async call<T>(ask: (client: Client) => Promise<T>): Promise<T> {
    const opened = this.#open()
    if (opened.ready !== undefined) await opened.ready
    return ask(opened.client)
  }
}
