/**
 * Keys are `<group or core>/<resource>/<namespace or empty>/<name>`, ordered by their UTF-8 bytes. A key's bucket is
 * its prefix up to and including the second slash.
 */
import { rankCodeUnit } from '../machinery/text.ts'

const HIGH = /[\ud800-\uffff]/
/** Caches the last right-hand key, and whether it is free of the code units in `HIGH`. */
let [last, isLow] = ['', true]

/** Returns -1, 0 or 1 by UTF-8 byte order, which is the order of code points and not of UTF-16 code units. */
export function compareKeys(a: string, b: string): number {
  // The two orders differ only if both keys have a high unit at the same index. A search compares many keys with one.
  if (b !== last) {
    last = b
    isLow = !HIGH.test(b)
  }
  if (isLow) return a < b ? -1 : a === b ? 0 : 1
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i)
    const y = b.charCodeAt(i)
    if (x !== y) return rankCodeUnit(x) < rankCodeUnit(y) ? -1 : 1
  }
  return a.length === b.length ? 0 : a.length < b.length ? -1 : 1
}

/** Returns -1, 0 or 1 if the key sorts before, among or after the keys that start with `prefix`. */
function comparePrefix(key: string, prefix: string): number {
  return key.startsWith(prefix) ? 0 : compareKeys(key, prefix)
}

export function isBefore(key: string, bound: string): boolean {
  return compareKeys(key, bound) < 0
}

export function isNotAfterPrefix(key: string, prefix: string): boolean {
  return comparePrefix(key, prefix) <= 0
}

/** Returns the index of the first key that fails `test`. All keys that pass must precede all keys that fail. */
export function partition(
  keys: readonly string[],
  test: (key: string, bound: string) => boolean,
  bound: string,
  low = 0,
): number {
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (test(keys[middle]!, bound)) low = middle + 1
    else high = middle
  }
  return low
}

/** Returns the bucket of a key or prefix, or undefined if it has fewer than two slashes. */
export function bucketOf(key: string): string | undefined {
  const first = key.indexOf('/')
  const second = first < 0 ? -1 : key.indexOf('/', first + 1)
  return second < 0 ? undefined : key.slice(0, second + 1)
}

/** @throws TypeError */
export function checkKey(key: string): void {
  if (bucketOf(key) === undefined) throw new TypeError(`key ${JSON.stringify(key)} has no group and resource`)
  // Lone surrogates have no UTF-8 encoding, so two such keys could collide on disk.
  if (!key.isWellFormed()) throw new TypeError(`key ${JSON.stringify(key)} is not well-formed`)
}
