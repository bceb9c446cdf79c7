/** Reads the ConfigMap or Secret key that a VirtualCluster refers to, and watches it for as long as the reference exists. */
import type { KeyReference, TextSource } from '../../api/key-reference.ts'
import type { ObjectLocation, ReferencedObject, ReferencedObjects } from './referenced-objects.ts'

/** The reference is malformed, or its object or key does not exist. */
export class ConfigReferenceError extends Error {
  /** The name of the Secret, if that does not exist. */
  readonly missingSecret: string | undefined

  constructor(message: string, missingSecret?: string) {
    super(message)
    this.missingSecret = missingSecret
  }
}

interface Watch {
  readonly id: string
  readonly object: ReferencedObject
  /** The value that was last read or reported, or UNREAD before the first read. */
  text: string | undefined | typeof UNREAD
  readonly listener: () => void
}

const UNREAD = Symbol('unread')

/** Each `User` has at most one reference. */
export class ConfigReferences<User extends string = string> {
  readonly #objects: ReferencedObjects
  readonly #field: string
  readonly #onChange: (user: User) => void
  readonly #watches = new Map<User, Watch>()

  /** `onChange` is called when the value that a VirtualCluster refers to changes, appears or disappears. */
  constructor(objects: ReferencedObjects, field: string, onChange: (user: User) => void) {
    this.#objects = objects
    this.#field = field
    this.#onChange = onChange
  }

  /** Returns the bytes of the objects that some users refer to. */
  measure(users: ReadonlySet<User>): number {
    const objects = new Set(users.values().map((user) => this.#watches.get(user)?.object))
    return objects.values().reduce((sum, object) => sum + (object?.dataBytes ?? 0), 0)
  }

  /**
   * Returns the referenced value, and watches it in place of any previous reference.
   * @throws ConfigReferenceError, BudgetExceededError
   */
  async read(user: User, namespace: string, source: TextSource): Promise<string> {
    const [kind, { name, key }] = parseSource(source)
    const id = JSON.stringify([kind, namespace, name, key])
    let watch = this.#watches.get(user)
    if (watch?.id !== id) {
      this.forget(user)
      watch = this.#watch(user, id, { kind, namespace, name }, key)
    }
    const { object } = watch
    await object.ready()
    const text = object.read(key)
    watch.text = text
    if (text === undefined) throw createMissingError(source, object.exists)
    return text
  }

  #watch(user: User, id: string, location: ObjectLocation, key: string): Watch {
    const listener = (): void => {
      const { object, text } = watch
      if (object.signal.aborted) this.forget(user)
      if (text === UNREAD || (!object.signal.aborted && object.read(key) === text)) return
      // The budget no longer counts the previous text.
      watch.text = object.read(key)
      this.#onChange(user)
    }
    const watch: Watch = { id, listener, text: UNREAD, object: this.#objects.watch(location, this.#field, listener) }
    this.#watches.set(user, watch)
    return watch
  }

  forget(user: User): void {
    const watch = this.#watches.get(user)
    watch?.object.removeListener(watch.listener)
    this.#watches.delete(user)
  }

  /** Stops the watches of all other users. */
  retain(users: ReadonlySet<User>): void {
    for (const user of this.#watches.keys()) if (!users.has(user)) this.forget(user)
  }

  close(): void {
    for (const user of this.#watches.keys()) this.forget(user)
  }
}

/** @param exists whether only the key is missing */
export function createMissingError(source: TextSource, exists: boolean): ConfigReferenceError {
  const [kind, { name, key }] = parseSource(source)
  const problem = exists ? `has no key ${JSON.stringify(key)}` : 'not found'
  const missingSecret = kind === 'Secret' && !exists ? name : undefined
  return new ConfigReferenceError(`${kind} ${JSON.stringify(name)} ${problem}`, missingSecret)
}

export function parseSource({
  configMapKeyRef,
  secretKeyRef,
}: TextSource): readonly ['Secret' | 'ConfigMap', KeyReference] {
  if (secretKeyRef !== undefined && configMapKeyRef === undefined) return ['Secret', secretKeyRef]
  if (configMapKeyRef !== undefined && secretKeyRef === undefined) return ['ConfigMap', configMapKeyRef]
  throw new ConfigReferenceError('exactly one of configMapKeyRef and secretKeyRef must be set')
}
