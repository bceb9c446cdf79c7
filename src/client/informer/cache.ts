/** The cache of an informer: objects by namespace and name, their indexes, and the event handlers. */
import type { KubeObject } from '../../machinery/object.ts'
import type { InformerEvent } from '../contract.ts'

type Handler<T extends KubeObject> = (event: InformerEvent<T>) => void

/** Stands for a namespace and a name. V8 would intern a joined key at each lookup. */
interface Slot<T> {
  object: T
}

const listObjects = <T>(slots: Iterable<Slot<T>> = []): T[] => [...slots].map(({ object }) => object)

const MAX_LINEAR_SEARCH = 16

/** Groups objects by the values that a function returns for them. */
class Index<T extends KubeObject> {
  readonly #of: (object: T) => readonly string[]
  readonly #values = new Map<string, Set<Slot<T>>>()

  constructor(of: (object: T) => readonly string[]) {
    this.#of = of
  }

  get(value: string): T[] {
    return listObjects(this.#values.get(value))
  }

  replace(slot: Slot<T>, before: T | undefined, after: T | undefined): void {
    const values = after === undefined ? [] : this.#of(after)
    if (before !== undefined) {
      // An EndpointSlice can have thousands of values, for which a linear search would take quadratic time.
      const kept = values.length > MAX_LINEAR_SEARCH ? new Set(values) : undefined
      for (const value of this.#of(before)) {
        if (kept?.has(value) ?? values.includes(value)) continue
        const bucket = this.#values.get(value)
        bucket?.delete(slot)
        if (bucket?.size === 0) this.#values.delete(value)
      }
    }
    for (const value of values) {
      let bucket = this.#values.get(value)
      if (bucket === undefined) this.#values.set(value, (bucket = new Set()))
      bucket.add(slot)
    }
  }
}

/** Invariant: a change is applied to the objects and all indexes before the first handler is called. */
export class Cache<T extends KubeObject> {
  /** In order of arrival. */
  readonly #slots = new Set<Slot<T>>()
  /** By namespace and name. */
  readonly #namespaces = new Map<string, Map<string, Slot<T>>>()
  readonly #indexes = new Map<string, Index<T>>()
  /** Copied on write, so that an event goes to the handlers that were registered when it happened. */
  #handlers: readonly Handler<T>[] = []
  readonly #onError: (error: unknown) => void

  /** @param onError receives exceptions of handlers */
  constructor(onError: (error: unknown) => void) {
    this.#onError = onError
  }

  get size(): number {
    return this.#slots.size
  }

  get(namespace: string, name: string): T | undefined {
    return this.#namespaces.get(namespace)?.get(name)?.object
  }

  list(namespace?: string): T[] {
    if (namespace === undefined || namespace === '') return listObjects(this.#slots)
    return listObjects(this.#namespaces.get(namespace)?.values())
  }

  /** @throws Error if the index does not exist, which is a bug in the caller */
  byIndex(name: string, value: string): T[] {
    const index = this.#indexes.get(name)
    if (index === undefined) throw new Error(`no index ${JSON.stringify(name)}`)
    return index.get(value)
  }

  addIndex(name: string, of: (object: T) => readonly string[]): void {
    if (this.#indexes.has(name)) return
    const index = new Index(of)
    for (const slot of this.#slots) index.replace(slot, undefined, slot.object)
    this.#indexes.set(name, index)
  }

  onEvent(handler: Handler<T>): () => void {
    // A wrapper, so that one function added twice is two handlers.
    const own: Handler<T> = (event) => handler(event)
    this.#handlers = [...this.#handlers, own]
    for (const object of this.list()) this.#call(own, { type: 'add', object })
    return () => {
      this.#handlers = this.#handlers.filter((other) => other !== own)
    }
  }

  /** Stores an object. An unchanged resourceVersion causes no event. */
  put(object: T): void {
    const events: InformerEvent<T>[] = []
    this.#store(object, events)
    this.#notify(events)
  }

  /** Removes an object. `last` is its last state. */
  delete(last: T): void {
    const slot = this.#findSlot(last)
    if (slot === undefined) return
    this.#remove(slot)
    this.#notify([{ type: 'delete', object: last }])
  }

  /** Replaces the contents of the cache. All changes are applied before the first event is delivered. */
  replace(objects: readonly T[]): void {
    const events: InformerEvent<T>[] = []
    const kept = new Set(this.size === 0 ? [] : objects.map((object) => this.#findSlot(object)))
    for (const slot of this.#slots) {
      if (kept.has(slot)) continue
      this.#remove(slot)
      events.push({ type: 'delete', object: slot.object })
    }
    for (const object of objects) this.#store(object, events)
    this.#notify(events)
  }

  #findSlot({ metadata }: T): Slot<T> | undefined {
    return this.#namespaces.get(metadata.namespace ?? '')?.get(metadata.name ?? '')
  }

  #addSlot(object: T): Slot<T> {
    const { namespace = '', name = '' } = object.metadata
    const slot = { object }
    this.#slots.add(slot)
    this.#namespaces.set(namespace, (this.#namespaces.get(namespace) ?? new Map<string, Slot<T>>()).set(name, slot))
    return slot
  }

  #store(object: T, events: InformerEvent<T>[]): void {
    const found = this.#findSlot(object)
    const old = found?.object
    const { resourceVersion, uid } = object.metadata
    const same = old !== undefined && old.metadata.uid === uid
    if (same && resourceVersion !== undefined && old.metadata.resourceVersion === resourceVersion) return
    const slot = found ?? this.#addSlot(object)
    slot.object = object
    for (const index of this.#indexes.values()) index.replace(slot, old, object)
    if (same) {
      events.push({ type: 'update', object, old })
      return
    }
    // A different uid means that the object was deleted and recreated.
    if (old !== undefined) events.push({ type: 'delete', object: old })
    events.push({ type: 'add', object })
  }

  #remove(slot: Slot<T>): void {
    const { namespace = '', name = '' } = slot.object.metadata
    const names = this.#namespaces.get(namespace)!
    names.delete(name)
    if (names.size === 0) this.#namespaces.delete(namespace)
    this.#slots.delete(slot)
    for (const index of this.#indexes.values()) index.replace(slot, slot.object, undefined)
  }

  /** A handler that is added during delivery has already seen the final state, so it receives none of these events. */
  #notify(events: readonly InformerEvent<T>[]): void {
    const handlers = this.#handlers
    for (const event of events)
      for (const handler of handlers) if (this.#handlers.includes(handler)) this.#call(handler, event)
  }

  #call(handler: Handler<T>, event: InformerEvent<T>): void {
    try {
      handler(event)
    } catch (error) {
      this.#onError(error)
    }
  }
}
