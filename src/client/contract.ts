/**
 * The interface of a Kubernetes client. It has two implementations: HTTPS (this folder) and in-process
 * (apiserver/inprocess). Controllers, the syncer and the manager depend only on this interface.
 *
 * Guarantees:
 *  1. Returned objects are shared and must not be modified. The client does not retain objects that are passed in.
 *  2. An API error is a StatusError with the server's Status.
 *  3. Unknown fields are preserved in both directions.
 */
import type { GroupVersionResource, KubeList, KubeObject } from '../machinery/object.ts'
import type { Partitions } from './informer/partitions.ts'

/** An API resource. `resources` lists the built-in ones. */
export interface Resource extends GroupVersionResource {
  readonly kind: string
  readonly namespaced: boolean
}

export interface Where {
  /** Omit it, or pass '', for cluster-scoped resources and to list or watch all namespaces. */
  readonly namespace?: string
  /** For example `status`, `scale` or `binding`. */
  readonly subresource?: string
  readonly signal?: AbortSignal
}

export interface ListQuery extends Where {
  readonly labelSelector?: string
  readonly fieldSelector?: string
  readonly limit?: number
  readonly continue?: string
  readonly resourceVersion?: string
  readonly resourceVersionMatch?: 'Exact' | 'NotOlderThan'
}

export interface WatchQuery extends Where {
  readonly labelSelector?: string
  readonly fieldSelector?: string
  readonly resourceVersion?: string
  /** Requests the current state first, then a bookmark, then changes (WatchList). */
  readonly sendInitialEvents?: boolean
  readonly allowWatchBookmarks?: boolean
  /** The duration of the watch in seconds. @default chosen by the server */
  readonly timeoutSeconds?: number
  /** See {@link InformerOptions}. */
  readonly unmanaged?: boolean
}

export type WatchEvent<T extends KubeObject = KubeObject> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'; readonly object: T }
  | { readonly type: 'ERROR'; readonly object: import('../machinery/status.ts').Status }

/** Called just before a request is sent. If it throws, the request fails with that error and is not sent. */
export type Guard = () => void

/**
 * How a write appears to webhooks, policies and the audit log. It grants no permission, and an API server honours it only
 * from its own engine: see apiserver/authn/engine.ts.
 */
export interface Actor {
  /** The user that would write in Kubernetes. The server derives the groups. @default the client's own */
  readonly user?: string
  /** Whether the write exists only because of Tenantry, and so skips webhooks and policies. @default false */
  readonly isExempt?: boolean
}

export interface WriteQuery extends Where {
  readonly actor?: Actor
  /**
   * Allows the response to omit managed fields and fields that this release does not know. See {@link InformerOptions}.
   */
  readonly unmanaged?: boolean
  readonly guard?: Guard
  readonly dryRun?: boolean
  readonly fieldManager?: string
}

export interface DeleteQuery extends Where {
  readonly actor?: Actor
  /** See {@link WriteQuery}. */
  readonly unmanaged?: boolean
  readonly guard?: Guard
  /** The grace period in seconds. 0 deletes the object immediately. */
  readonly gracePeriodSeconds?: number
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground'
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string }
  readonly dryRun?: boolean
}

/** A patch body with its media type. */
export type Patch =
  | { readonly type: 'json'; readonly body: readonly { op: string; path: string; from?: string; value?: unknown }[] }
  | { readonly type: 'merge'; readonly body: object }
  | { readonly type: 'strategic'; readonly body: object }
  | { readonly type: 'apply'; readonly body: object; readonly force?: boolean }

export interface Client {
  /** If set, the client sees only these namespaces and no cluster-scoped objects. @default no restriction */
  readonly namespaces?: readonly string[]
  get<T extends KubeObject = KubeObject>(resource: Resource, name: string, where?: Where): Promise<T>
  list<T extends KubeObject = KubeObject>(resource: Resource, query?: ListQuery): Promise<KubeList<T>>
  /** The iterator ends without an error when the server closes the watch or `signal` is aborted. */
  watch<T extends KubeObject = KubeObject>(resource: Resource, query?: WatchQuery): AsyncIterable<WatchEvent<T>>
  /** With a subresource (`binding`, `eviction`, `token`), `query.name` is the name of the parent object. */
  create<T extends KubeObject = KubeObject>(
    resource: Resource,
    object: KubeObject,
    query?: WriteQuery & { readonly name?: string },
  ): Promise<T>
  update<T extends KubeObject = KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery): Promise<T>
  patch<T extends KubeObject = KubeObject>(
    resource: Resource,
    name: string,
    patch: Patch,
    query?: WriteQuery,
  ): Promise<T>
  /** Returns the object if it still exists because of finalizers or a grace period, and undefined otherwise. */
  delete(resource: Resource, name: string, query?: DeleteQuery): Promise<KubeObject | undefined>
  deleteCollection(
    resource: Resource,
    query?: DeleteQuery & { readonly labelSelector?: string; readonly fieldSelector?: string },
  ): Promise<void>
  /** Sends a request to any path, such as discovery, version, health or logs. Returns the response body. */
  raw(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: string, signal?: AbortSignal): Promise<string>
  /**
   * Returns this client's shared informer for a resource, and starts it on the first call. Calls with the same resource
   * and selectors share one cache and one watch.
   */
  informer<T extends KubeObject = KubeObject>(resource: Resource, options?: InformerOptions): Informer<T>
  /** Stops all informers and watches, and closes the connections. */
  close(): Promise<void>
}

export interface InformerOptions {
  readonly namespace?: string
  readonly labelSelector?: string
  readonly fieldSelector?: string
  /**
   * Allows objects to omit managed fields and fields that this release does not know, which saves CPU in the client and
   * the server. Use it only for built-in kinds that have `managedFields` nowhere but in their metadata. Such objects
   * may share their parts, so callers must not change them.
   * @default false
   */
  readonly unmanaged?: boolean
  /**
   * Returns a smaller object to be cached in place of a received one. A client that keeps no copies of its own ignores it.
   * Callers share an informer only if their functions have the same name.
   * @default objects are cached as they are
   */
  readonly transform?: (object: KubeObject) => KubeObject
  /**
   * Creates an unshared informer that caches only the selected partitions, and reports the objects of a deselected one as
   * deleted. A client that keeps no copies of its own ignores it. @default all objects are cached
   */
  readonly partitions?: Partitions | undefined
  /**
   * Creates an unshared informer that stops when the signal is aborted. @default a shared informer that stops with the
   * client
   */
  readonly signal?: AbortSignal
}

/** A change in an informer's cache. For `delete`, `object` is the last known state. */
export type InformerEvent<T extends KubeObject = KubeObject> =
  | { readonly type: 'add'; readonly object: T }
  | { readonly type: 'update'; readonly object: T; readonly old: T }
  | { readonly type: 'delete'; readonly object: T }

/** One version of a cached object. */
export interface CachedState<T extends KubeObject = KubeObject> {
  /** Unique among all versions of all objects of the resource. */
  readonly revision: number
  /** Decodes the object. Returns undefined if it does not match the selection. */
  read(): T | undefined
}

/**
 * A cache of a resource that reports its changes.
 *
 * Handlers are called synchronously, in the order of the changes, after the cache is updated. A handler that is added
 * later first receives an `add` for every cached object. Handlers must not throw or block.
 */
export interface Informer<T extends KubeObject = KubeObject> {
  /** Resolves when the cache has synced: it holds the server's state from some time after the informer started. */
  ready(): Promise<void>
  readonly synced: boolean
  get(namespace: string, name: string): T | undefined
  /**
   * Returns all objects, or those of one namespace. The array is new; the objects are shared.
   * @param word allows a cache of encoded objects to omit those whose JSON does not contain it
   */
  list(namespace?: string, word?: string): T[]
  /** Returns `namespace/name` of the objects of `list`. Only caches that hold encoded objects implement this method. */
  keys?(namespace?: string): string[]
  /**
   * Returns the objects for which the index function returned `value`. Indexes are updated with the cache, so this is
   * fast.
   */
  byIndex(index: string, value: string): T[]
  /**
   * Like `list` or `byIndex`, but without decoding, for callers that recognize an object by its revision. Only caches
   * that hold encoded objects implement this method.
   */
  states?(index?: string, value?: string): CachedState<T>[]
  /** Adds an index. Adding the same name again has no effect. */
  addIndex(index: string, of: (object: T) => readonly string[]): void
  /** Adds an event handler. Returns a function that removes it. */
  onEvent(handler: (event: InformerEvent<T>) => void, options?: HandlerOptions): () => void
}

export interface HandlerOptions {
  /**
   * The handler ignores unmodified bootstrap objects, and existing objects whose JSON contains none of these words. A cache of
   * encoded objects need not decode them. Later changes are not filtered. @default the handler needs all existing objects
   */
  readonly existingWith?: readonly string[] | undefined
}
