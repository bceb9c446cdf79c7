/**
 * Caches the keys of objects with very many members. JavaScript enumerates all keys at once, at about 0.25 µs each, and
 * cannot do so in steps. Code that builds such an object in steps therefore registers its keys here.
 */

/** Members from which on an object is wide: its keys take a millisecond. */
export const WIDE_OBJECT_KEYS = 4096

const known = new WeakMap<object, readonly string[]>()

/**
 * Remembers the keys of an object. It takes no new ones from now on (adding throws); members may change and go.
 * @param keys all of its own, in JavaScript's order
 */
export function sealWithKeys(object: object, keys: readonly string[]): void {
  Object.preventExtensions(object)
  known.set(object, keys)
}

/** The keys of an object, and those it once had and lost: their members are `undefined`. */
export function keysOf(object: object): readonly string[] {
  return known.get(object) ?? Object.keys(object)
}
