/** Reads the ConfigMap or Secret key that a VirtualCluster refers to, and watches it for as long as the reference exists. */
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { KeyReference, TextSource } from '../api/virtual-cluster.ts'
import type { ObjectUid } from '../api/ids.ts'

/** The reference is malformed, or its object or key does not exist. */
export class ReferenceError extends Error {}

interface Followed {
  readonly id: string
  readonly informer: Informer
  /** The value that was last read, or UNREAD before the first read. */
  text: string | undefined | typeof UNREAD
  readonly stop: () => void
}

const UNREAD = Symbol('unread')

export class References {
  readonly #host: Client
  readonly #onChange: (uid: ObjectUid) => void
  readonly #followed = new Map<ObjectUid, Followed>()

  /** `onChange` is called when the value that a VirtualCluster refers to changes, appears or disappears. */
  constructor(host: Client, onChange: (uid: ObjectUid) => void) {
    this.#host = host
    this.#onChange = onChange
  }

  /** Returns the referenced value, and watches it in place of any previous reference. @throws ConfigReferenceError */
  async read(uid: ObjectUid, namespace: string, source: TextSource): Promise<string> {
    const [kind, { name, key }] = whichOf(source)
    const id = JSON.stringify([kind, namespace, name, key])
    let watch = this.#followed.get(uid)
    if (watch?.id !== id) {
      this.forget(uid)
      watch = this.#follow(uid, id, namespace, { kind, name, key })
    }
    const { informer } = watch
    await informer.ready()
    const object = informer.get(namespace, name)
    const text = object === undefined ? undefined : textOf(object, kind, key)
    watch.text = text
    if (object === undefined) throw new ReferenceError(`${kind} ${JSON.stringify(name)} not found`)
    if (text === undefined)
      throw new ReferenceError(`${kind} ${JSON.stringify(name)} has no key ${JSON.stringify(key)}`)
    return text
  }

  /** Starts a watch on the single object. The watch stops when the reference is removed. */
  #follow(uid: ObjectUid, id: string, namespace: string, { kind, name, key }: Named): Followed {
    const controller = new AbortController()
    const resource = kind === 'Secret' ? resources.secrets : resources.configmaps
    const selection = { namespace, fieldSelector: `metadata.name=${name}`, signal: controller.signal }
    const informer = this.#host.informer(resource, selection)
    const watch: Followed = { id, informer, text: UNREAD, stop: () => controller.abort() }
    this.#followed.set(uid, watch)
    const unsubscribe = informer.onEvent(({ type, object }) => {
      const { metadata } = object
      if (metadata.namespace !== namespace || metadata.name !== name || watch.text === UNREAD) return
      const now = type === 'delete' ? undefined : textOf(object, kind, key)
      if (now !== watch.text) this.#onChange(uid)
    })
    controller.signal.addEventListener('abort', unsubscribe, { once: true })
    return watch
  }

  forget(uid: ObjectUid): void {
    this.#followed.get(uid)?.stop()
    this.#followed.delete(uid)
  }

  close(): void {
    for (const uid of this.#followed.keys()) this.forget(uid)
  }
}

interface Named extends KeyReference {
  readonly kind: 'Secret' | 'ConfigMap'
}

function whichOf({ configMapKeyRef, secretKeyRef }: TextSource): readonly ['Secret' | 'ConfigMap', KeyReference] {
  if (secretKeyRef !== undefined && configMapKeyRef === undefined) return ['Secret', secretKeyRef]
  if (configMapKeyRef !== undefined && secretKeyRef === undefined) return ['ConfigMap', configMapKeyRef]
  throw new ReferenceError('exactly one of configMapKeyRef and secretKeyRef must be set')
}

function textOf(object: KubeObject, kind: 'Secret' | 'ConfigMap', key: string): string | undefined {
  const data = (object['data'] ?? {}) as Record<string, string>
  if (!Object.hasOwn(data, key)) return undefined
  return kind === 'Secret' ? Buffer.from(data[key]!, 'base64').toString('utf8') : data[key]
}
