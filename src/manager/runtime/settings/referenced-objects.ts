/** The ConfigMaps and Secrets that specs refer to. Each has one watch and one copy, which counts in the memory budget. */
import type { Client } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import { measureData } from '../../api/key-reference.ts'
import type { Charge, Charges } from '../../memory/charges.ts'

export interface ObjectLocation {
  readonly kind: 'Secret' | 'ConfigMap'
  readonly namespace: string
  readonly name: string
}

/** The connection and the informer of a watch. */
const WATCH_BYTES = 64 << 10
/** The informer has the data, and the texts that were read may be copies. */
const COPIES = 2

export class ReferencedObjects {
  readonly #host: Client
  readonly #charges: Charges
  readonly #objects = new Map<string, ReferencedObject>()

  constructor(host: Client, charges: Charges) {
    this.#host = host
    this.#charges = charges
  }

  /**
   * Watches an object until its last listener is removed.
   * @param field the field that refers to the object, whose share of the budget a new watch takes
   * @throws BudgetExceededError
   */
  watch(location: ObjectLocation, field: string, listener: () => void): ReferencedObject {
    const id = JSON.stringify([location.kind, location.namespace, location.name])
    let object = this.#objects.get(id)
    if (object === undefined) {
      const charge = this.#charges.open(describeHolder(field, location.namespace))
      object = new ReferencedObject(this.#host, location, charge)
      this.#objects.set(id, object)
      object.signal.addEventListener('abort', () => this.#objects.delete(id))
    }
    object.addListener(listener)
    return object
  }
}

export const describeHolder = (field: string, namespace: string): string => `${field} in the namespace ${namespace}`

export class ReferencedObject {
  readonly #stopped = new AbortController()
  /** Aborted when the watch has stopped: with a BudgetExceededError if the object did not fit. */
  readonly signal: AbortSignal = this.#stopped.signal
  readonly #listeners = new Set<() => void>()
  /** All readers of a key share one string, also across changes of other keys. */
  readonly #texts = new Map<string, string>()
  readonly #kind: ObjectLocation['kind']
  readonly #charge: Charge
  readonly #synced: Promise<void>
  #data: StringMap | undefined
  dataBytes = 0

  /** @throws BudgetExceededError */
  constructor(host: Client, { kind, namespace, name }: ObjectLocation, charge: Charge) {
    const { signal } = this
    charge.resize(WATCH_BYTES)
    this.#kind = kind
    this.#charge = charge
    const selection = { namespace, fieldSelector: `metadata.name=${name}`, transform: keepData, signal }
    const informer = host.informer(kind === 'Secret' ? resources.secrets : resources.configmaps, selection)
    const update = (): void => this.#update(informer.get(namespace, name))
    // The informer replays a cached object at once, before this watch has a listener.
    const unsubscribe = informer.onEvent(({ object: { metadata } }) => {
      if (metadata.namespace === namespace && metadata.name === name) queueMicrotask(update)
    })
    signal.addEventListener('abort', unsubscribe, { once: true })
    this.#synced = informer.ready().then(update)
  }

  get exists(): boolean {
    return this.#data !== undefined
  }

  /** @throws the reason of `signal` */
  async ready(): Promise<void> {
    await this.#synced.finally(() => this.signal.throwIfAborted())
  }

  read(key: string): string | undefined {
    const text = this.#texts.get(key) ?? this.#decode(key)
    if (text !== undefined) this.#texts.set(key, text)
    return text
  }

  addListener(listener: () => void): void {
    this.#listeners.add(listener)
  }

  removeListener(listener: () => void): void {
    this.#listeners.delete(listener)
    if (this.#listeners.size === 0) this.#stop(new Error('the reference was removed'))
  }

  #decode(key: string): string | undefined {
    if (this.#data === undefined || !Object.hasOwn(this.#data, key)) return undefined
    return this.#kind === 'Secret' ? Buffer.from(this.#data[key]!, 'base64').toString('utf8') : this.#data[key]
  }

  #update(object: KubeObject | undefined): void {
    if (this.signal.aborted) return
    this.#data = object && ((object['data'] ?? {}) as StringMap)
    this.dataBytes = measureData(this.#data ?? {})
    try {
      this.#charge.resize(WATCH_BYTES + COPIES * this.dataBytes)
    } catch (error) {
      this.#stop(error)
    }
    for (const [key, text] of this.#texts) if (this.#decode(key) !== text) this.#texts.delete(key)
    for (const listener of this.#listeners) listener()
  }

  #stop(reason: unknown): void {
    this.#data = undefined
    this.#charge.resize(0)
    this.#stopped.abort(reason)
  }
}

function keepData({ metadata: { namespace, name, uid, resourceVersion }, data }: KubeObject): KubeObject {
  return { metadata: { namespace, name, uid, resourceVersion }, data } as KubeObject
}
