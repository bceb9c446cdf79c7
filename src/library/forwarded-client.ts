/**
 * A client whose methods run on a client in the clusters' process. The syncer's identity has no credentials that could
 * be passed to the test's process, and impersonating its user name does not grant its privileges.
 */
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
} from '../client/contract.ts'
import { SharedInformers } from '../client/informer/informer.ts'
import type { ReflectorOptions } from '../client/informer/reflector.ts'
import { parseJson } from '../machinery/codec/json.ts'
import type { KubeList, KubeObject } from '../machinery/object.ts'
import type { ClustersProcess } from './clusters-process.ts'
import type { ClientMethod } from './messages.ts'

export class ForwardedClient implements Client {
  readonly #process: ClustersProcess
  readonly #id: number
  readonly #informers: SharedInformers
  readonly #closed = new AbortController()

  /** @param id the number under which the clusters' process serves the client */
  constructor(process: ClustersProcess, id: number, reflector?: ReflectorOptions) {
    this.#process = process
    this.#id = id
    this.#informers = new SharedInformers(this, reflector)
  }

  get<T extends KubeObject>(resource: Resource, name: string, where?: Where): Promise<T> {
    return this.#forward('get', [resource, name], where)
  }

  list<T extends KubeObject>(resource: Resource, query?: ListQuery): Promise<KubeList<T>> {
    return this.#forward('list', [resource], query)
  }

  create<T extends KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery): Promise<T> {
    return this.#forward('create', [resource, object], query)
  }

  update<T extends KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery): Promise<T> {
    return this.#forward('update', [resource, object], query)
  }

  patch<T extends KubeObject>(resource: Resource, name: string, patch: Patch, query?: WriteQuery): Promise<T> {
    return this.#forward('patch', [resource, name, patch], query)
  }

  delete(resource: Resource, name: string, query?: DeleteQuery): Promise<KubeObject | undefined> {
    return this.#forward('delete', [resource, name], query)
  }

  deleteCollection(resource: Resource, query?: DeleteQuery): Promise<void> {
    return this.#forward('deleteCollection', [resource], query)
  }

  raw(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: string, signal?: AbortSignal): Promise<string> {
    return this.#forward('raw', body === undefined ? [method, path] : [method, path, body], signal && { signal })
  }

  async *watch<T extends KubeObject>(resource: Resource, query: WatchQuery = {}): AsyncGenerator<WatchEvent<T>> {
    const { signal, ...rest } = query
    const ended = this.#withClose(signal)
    try {
      const request = { do: 'watch', client: this.#id, resource, query: rest } as const
      for await (const event of await this.#process.stream(request, ended)) {
        if (ended.aborted) return
        yield parseJson(Buffer.from(event).toString()) as WatchEvent<T>
      }
    } catch (error) {
      if (!ended.aborted) throw error
    }
  }

  informer<T extends KubeObject>(resource: Resource, options: InformerOptions = {}): Informer<T> {
    return this.#informers.get<T>(resource, options)
  }

  /** Leaves the client in the clusters' process open, because the syncer uses it. */
  async close(): Promise<void> {
    this.#informers.close()
    this.#closed.abort(new Error('the client is closed'))
  }

  #withClose(signal: AbortSignal | undefined): AbortSignal {
    return AbortSignal.any(signal === undefined ? [this.#closed.signal] : [signal, this.#closed.signal])
  }

  /** Arguments and results travel as JSON text, which keeps integers beyond 2^53. */
  async #forward<T>(method: ClientMethod, args: readonly unknown[], query: WriteQuery = {}): Promise<T> {
    const { signal, guard, ...rest } = query
    guard?.()
    const request = { do: 'invoke', client: this.#id, method, args: JSON.stringify(args), query: rest } as const
    const text = await this.#process.request<string | null>(request, this.#withClose(signal))
    return (text === null ? undefined : parseJson(text)) as T
  }
}
