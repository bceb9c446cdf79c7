/** A client for one look: its caches are filled once and followed by nobody, and it writes nothing. */
import type { KubeObject } from '../../machinery/object.ts'
import { Cache } from '../informer/cache.ts'
import type { Client, Informer, InformerOptions, Resource } from '../contract.ts'

export function still(client: Client): Client {
  const caches = new Map<string, Informer>()
  const refuse = (): Promise<never> => Promise.reject(new Error('this client writes nothing'))
  return {
    ...(client.namespaces !== undefined && { namespaces: client.namespaces }),
    get: (resource, name, where) => client.get(resource, name, where),
    list: (resource, query) => client.list(resource, query),
    watch: (resource, query) => client.watch(resource, query),
    create: (resource, object, query) => (query?.dryRun === true ? client.create(resource, object, query) : refuse()),
    update: refuse,
    patch: refuse,
    delete: refuse,
    deleteCollection: refuse,
    raw: (method, path, body, signal) => (method === 'GET' ? client.raw(method, path, body, signal) : refuse()),
    informer<T extends KubeObject>(resource: Resource, selection: InformerOptions = {}): Informer<T> {
      const { group, version, resource: plural } = resource
      const key = JSON.stringify([group, version, plural, { ...selection, signal: undefined }])
      let cache = caches.get(key)
      if (cache === undefined) caches.set(key, (cache = listed(client, resource, selection)))
      return cache as unknown as Informer<T>
    },
    close: () => client.close(),
  }
}

/** What a list had. */
function listed(client: Client, resource: Resource, selection: InformerOptions): Informer {
  const cache = new Cache<KubeObject>((error) => {
    throw error
  })
  let synced = false
  const filled = client.list(resource, selection).then(({ items }) => {
    synced = true
    cache.replace(items)
  })
  // Nobody may ask for it.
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
