/**
 * Decodes a stored object. `managedFields` is decoded lazily, because it is more than half of most objects, has keys
 * that no other object shares, and is needed only by writers.
 */
import { parseJson } from '../machinery/codec/json.ts'
import type { KubeObject } from '../machinery/object.ts'

const METADATA = '"metadata":{'
const MANAGERS = ',"managedFields":['
/** After a list at the end of an object, when the object is followed by a key. */
const NEXT = ']},"'
const CLOSED = 0x7d

/** The key under which metadata holds its managed fields, or the bytes that contain them. */
const HELD = Symbol('managedFields')

interface Held {
  [HELD]: unknown
}

const later: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: Held): unknown {
    const held = this[HELD]
    if (!Buffer.isBuffer(held)) return held
    const [from, to] = managersIn(held)!
    return (this[HELD] = parseJson(held.toString('utf8', from + MANAGERS.length - 1, to)))
  },
  set(this: Held, value: unknown) {
    this[HELD] = value
  },
}

/** The object whose JSON these bytes are. They must not change. */
export function decodeStored(bytes: Buffer): KubeObject {
  const place = managersIn(bytes)
  if (place === undefined) return parseJson(bytes.toString('utf8')) as KubeObject
  const [from, to] = place
  const object = parseJson(bytes.toString('utf8', 0, from) + bytes.toString('utf8', to)) as KubeObject
  Object.defineProperty(object.metadata, HELD, { value: bytes, writable: true })
  Object.defineProperty(object.metadata, 'managedFields', later)
  return object
}

/**
 * Locates managedFields, including the preceding comma. Returns undefined unless they are at the end of metadata, where
 * the server writes them. Quotes inside strings are always escaped, so a match is always a key.
 */
function managersIn(bytes: Buffer): readonly [from: number, to: number] | undefined {
  const from = bytes.indexOf(MANAGERS)
  const metadata = bytes.indexOf(METADATA)
  if (from < 0 || metadata < 0 || metadata > from) return undefined
  // The managed fields of a template are at another position.
  if (closing(bytes, metadata + METADATA.length - 1, from) !== -1) return undefined
  const to = quickEnd(bytes, from + MANAGERS.length) ?? closing(bytes, from + MANAGERS.length - 1, bytes.length) + 1
  return bytes[to] === CLOSED ? [from, to] : undefined
}

/**
 * Finds the end of the manager list whose first entry starts at `at`, if that is cheap. Without a nested list, it ends
 * before the first key (a letter after a quote) that follows a closed list and a closed object.
 */
function quickEnd(bytes: Buffer, at: number): number | undefined {
  const end = bytes.indexOf(NEXT, at)
  const inner = bytes.indexOf(0x5b, at)
  return end < 0 || (inner >= 0 && inner < end) || !isLetter(bytes[end + NEXT.length]!) ? undefined : end + 1
}

const isLetter = (c: number): boolean => (c | 0x20) >= 0x61 && (c | 0x20) <= 0x7a

/** Where the bracket at `at` is closed; if that is not before `until`, how many are open there, as a negative number. */
function closing(bytes: Buffer, at: number, until: number): number {
  let open = 0
  for (let i = at; i < until; i++) {
    let c = bytes[i]!
    if (c === 0x22) {
      while ((c = bytes[++i]!) !== 0x22) if (c === 0x5c) i++
    } else if (c === 0x7b || c === 0x5b) open++
    else if ((c === CLOSED || c === 0x5d) && --open === 0) return i
  }
  return -open
}
