/** A read-only client for a single inspection. Its informers are filled by one list request and never updated. */
import type { KubeObject } from '../../machinery/object.ts'
import { Cache } from '../informer/cache.ts'
import type { Client, Informer, InformerOptions, Resource, WriteQuery } from '../contract.ts'
import { ignoreNotFound } from '../errors.ts'
import { ClientMiddleware } from './base.ts'

export interface SnapshotOptions {
  /** Whether the informer of a resource that the server does not serve is empty. @default it fails */
  readonly ignoresUnserved?: boolean
}

export function snapshotClient(client: Client, options: SnapshotOptions = {}): Client {
  return new SnapshotClient(client, options)
}

const rejectWrite = (): Promise<never> => Promise.reject(new Error('this client is read-only'))

class SnapshotClient extends ClientMiddleware {
  readonly namespaces?: readonly string[]
  protected readonly inner: Client
  readonly #informers = new Map<string, Informer>()
  readonly #options: SnapshotOptions

  constructor(client: Client, options: SnapshotOptions) {
    super()
    this.#options = options
    this.inner = client
    if (client.namespaces !== undefined) this.namespaces = client.namespaces
  }

  override informer<T extends KubeObject>(resource: Resource, selection: InformerOptions = {}): Informer<T> {
    const { group, version, resource: plural } = resource
    const key = JSON.stringify([group, version, plural, { ...selection, signal: undefined }])
    let informer = this.#informers.get(key)
    if (informer === undefined)
      this.#informers.set(key, (informer = listOnce(this.inner, resource, selection, this.#options)))
    return informer as unknown as Informer<T>
  }

  /** A dry-run create is the only write that is allowed. */
  override create<T extends KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery): Promise<T> {
    return query?.dryRun === true ? this.inner.create<T>(resource, object, query) : rejectWrite()
  }

  override raw(...args: Parameters<Client['raw']>): Promise<string> {
    return args[0] === 'GET' ? this.inner.raw(...args) : rejectWrite()
  }

  override close(): Promise<void> {
    return this.inner.close()
  }

  protected override write(): Promise<never> {
    return rejectWrite()
  }
}

/** Returns an informer that holds the result of one list request. */
function listOnce(client: Client, resource: Resource, selection: InformerOptions, options: SnapshotOptions): Informer {
  const cache = new Cache<KubeObject>((error) => {
    throw error
  })
  let synced = false
  const request = client.list(resource, selection)
  const filled = (options.ignoresUnserved === true ? ignoreNotFound(request) : request).then((list) => {
    synced = true
    cache.replace(list?.items ?? [])
  })
  // Avoids an unhandled rejection if `ready` is never called.
  filled.catch(() => undefined)
  return {
    ready: () => filled,
    get synced() {
      return synced
    },
    get: (namespace, name) => cache.get(namespace, name),
    list: (namespace) => cache.list(namespace),
    byIndex: (index, value) => cache.byIndex(index, value),
    addIndex: (index, of) => cache.addIndex(index, of),
    onEvent: (handler) => cache.onEvent(handler),
  }
}
