/**
 * Caches the keys of objects with very many members. JavaScript enumerates all keys at once, at about 0.25 µs each, and
 * cannot do so in steps. Code that builds such an object in steps therefore registers its keys here.
 */

/** The member count from which an object is wide: enumerating its keys takes a millisecond. */
export const WIDE_OBJECT_KEYS = 4096

const known = new WeakMap<object, readonly string[]>()

/**
 * Caches the keys of an object and prevents new ones (adding throws). Members may still be changed or deleted.
 * @param keys all own keys, in JavaScript's order
 */
export function sealWithKeys(object: object, keys: readonly string[]): void {
  Object.preventExtensions(object)
  known.set(object, keys)
}

/** The keys of an object, including deleted ones, whose members are `undefined`. */
export function keysOf(object: object): readonly string[] {
  return known.get(object) ?? Object.keys(object)
}
