/** Informers: caches that a reflector fills. Callers share one informer per resource and selection. */
import type { KubeObject } from '../../machinery/object.ts'
import { Cache } from './cache.ts'
import type { Client, Informer, InformerEvent, InformerOptions, Resource } from '../contract.ts'
import { PartitionedReflector } from './partitioned-reflector.ts'
import { Reflector, warn } from './reflector.ts'
import type { ReflectorOptions, Sink } from './reflector.ts'

export class SharedInformer<T extends KubeObject> implements Informer<T> {
  readonly #cache: Cache<T>
  readonly #signal: AbortSignal
  readonly #partitioned: PartitionedReflector<T> | undefined
  /** Exists while a caller of `ready` waits. */
  #waiting: PromiseWithResolvers<void> | undefined
  #isListed = false

  constructor(
    client: Pick<Client, 'list' | 'watch'>,
    resource: Resource,
    { partitions, ...selection }: InformerOptions,
    options: ReflectorOptions,
    signal: AbortSignal,
  ) {
    this.#cache = new Cache<T>(options.onError ?? warn)
    const cache = this.#cache
    this.#signal = signal
    const wake = (): void => {
      this.#waiting?.resolve()
      this.#waiting = undefined
    }
    signal.addEventListener('abort', wake, { once: true })
    const createReflector = (selected: InformerOptions, to: Sink<T>): Reflector<T> =>
      new Reflector(client, resource, selected, to, options)
    if (partitions !== undefined) {
      this.#partitioned = new PartitionedReflector({ cache, partitions, selection, createReflector, onListed: wake })
      void this.#partitioned.run(signal)
      return
    }
    const sink = {
      put: (object: T) => cache.put(object),
      delete: (object: T) => cache.delete(object),
      replace: (objects: readonly T[]) => {
        // Handlers see `synced` as true when they receive the initial state.
        this.#isListed = true
        wake()
        cache.replace(objects)
      },
    }
    void createReflector(selection, sink).run(signal)
  }

  get synced(): boolean {
    return this.#partitioned?.synced ?? this.#isListed
  }

  async ready(): Promise<void> {
    while (!this.synced) {
      if (this.#signal.aborted) throw new Error('the client is closed')
      await (this.#waiting ??= Promise.withResolvers()).promise
    }
  }

  get(namespace: string, name: string): T | undefined {
    return this.#cache.get(namespace, name)
  }

  list(namespace?: string): T[] {
    return this.#cache.list(namespace)
  }

  byIndex(index: string, value: string): T[] {
    return this.#cache.byIndex(index, value)
  }

  addIndex(index: string, of: (object: T) => readonly string[]): void {
    this.#cache.addIndex(index, of)
  }

  onEvent(handler: (event: InformerEvent<T>) => void): () => void {
    return this.#cache.onEvent(handler)
  }
}

/** The informers of one client. */
export class SharedInformers {
  readonly #client: Pick<Client, 'list' | 'watch'>
  readonly #options: ReflectorOptions
  readonly #informers = new Map<string, unknown>()
  readonly #closed = new AbortController()

  constructor(client: Pick<Client, 'list' | 'watch'>, options: ReflectorOptions = {}) {
    this.#client = client
    this.#options = options
  }

  /** @throws Error after `close` */
  get<T extends KubeObject>(resource: Resource, options: InformerOptions): Informer<T> {
    if (this.#closed.signal.aborted) throw new Error('the client is closed')
    const { group, version, resource: plural } = resource
    const { signal, ...selection } = options
    const closed = this.#closed.signal
    const open = (until: AbortSignal) => new SharedInformer<T>(this.#client, resource, selection, this.#options, until)
    if (signal !== undefined) return open(AbortSignal.any([closed, signal]))
    if (selection.partitions !== undefined) return open(closed)
    const { namespace = '', labelSelector = '', fieldSelector = '', unmanaged = false, transform } = selection
    const key = JSON.stringify([
      group,
      version,
      plural,
      namespace,
      labelSelector,
      fieldSelector,
      unmanaged,
      transform?.name,
    ])
    let informer = this.#informers.get(key) as Informer<T> | undefined
    if (informer === undefined) {
      informer = open(closed)
      this.#informers.set(key, informer)
    }
    return informer
  }

  close(): void {
    this.#closed.abort()
  }
}
