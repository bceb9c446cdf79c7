/**
 * Incremental JSON parsing and serialization, for objects so large that `JSON.parse` and `JSON.stringify` would block
 * the event loop. Only the output format of `JSON.stringify` is supported: valid JSON without whitespace or duplicate
 * keys.
 */
import { put } from '../json-value.ts'
import type { Steps } from '../schema/steps.ts'
import { WIDE_OBJECT_KEYS, sealWithKeys, keysOf } from './key-cache.ts'

/** Values or members per step, which takes about 0.05 ms. */
const STRIDE = 128
/** Longer strings are copied, because a slice would keep the whole document in memory. */
const SLICED = 12
/** A number with fewer characters is held exactly by a double. */
const EXACT_CHARACTERS = 16
/** Characters that are joined at a time. Longer strings are also written in steps of this size. */
const JOINED = 16_384

const QUOTE = 0x22
const BACKSLASH = 0x5c
const OPEN_LIST = 0x5b
const CLOSE_LIST = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d
const COMMA = 0x2c
const COLON = 0x3a

type Container = unknown[] | Record<string, unknown>

/** A container that is being read. */
interface Open {
  readonly value: Container
  /** For an object: the key of the next value. */
  name: string
  count: number
  /** The keys read so far, tracked only for objects with many keys. */
  keys: string[] | undefined
}

/** Whether the registry may later add members to a container at this position. */
const isOfRegistry = (open: readonly Open[]): boolean =>
  open.length === 0 || (open.length <= 2 && open[0]!.name === 'metadata')

/**
 * Parses the output of `JSON.stringify`. Integers that a double cannot hold are returned as raw JSON. No members can be
 * added to a very large object, except to the root, its metadata and maps such as labels, which the registry writes to.
 * @throws SyntaxError for any other input
 */
export function* parseInSteps(text: string): Steps<unknown> {
  const open: Open[] = []
  let frame: Open | undefined
  let at = 0
  let value: unknown

  const unexpected = (): SyntaxError =>
    new SyntaxError(`unexpected input at offset ${at}: expected the output of JSON.stringify`)
  /** Reads the string that starts at `at`. */
  const string = (): string => {
    let end = at + 1
    let plain = true
    for (; ; end++) {
      const c = text.charCodeAt(end)
      if (c === QUOTE) break
      if (c === BACKSLASH) {
        plain = false
        end++
      } else if (Number.isNaN(c)) throw unexpected()
    }
    const start = at
    at = end + 1
    return plain && end - start <= SLICED ? text.slice(start + 1, end) : (JSON.parse(text.slice(start, at)) as string)
  }
  const key = (): string => {
    if (text.charCodeAt(at) !== QUOTE) throw unexpected()
    const out = string()
    if (text.charCodeAt(at++) !== COLON) throw unexpected()
    return out
  }
  const scalar = (): unknown => {
    let end = at
    for (; end < text.length; end++) {
      const c = text.charCodeAt(end)
      if (c === COMMA || c === CLOSE_LIST || c === CLOSE_OBJECT) break
    }
    const word = text.slice(at, end)
    at = end
    const out: unknown = JSON.parse(word)
    if (word.length < EXACT_CHARACTERS || Number.isSafeInteger(out) || !/^-?\d{16,19}$/.test(word)) return out
    const exact = BigInt(word)
    return BigInt.asIntN(64, exact) === exact ? JSON.rawJSON(word) : out
  }

  for (let count = 1; ; count++) {
    if (count % STRIDE === 0) yield
    const c = text.charCodeAt(at)
    if (c === OPEN_OBJECT || c === OPEN_LIST) {
      const container: Container = c === OPEN_OBJECT ? {} : []
      at++
      if (text.charCodeAt(at) !== c + 2) {
        if (frame !== undefined) open.push(frame)
        frame = { value: container, name: c === OPEN_OBJECT ? key() : '', count: 0, keys: undefined }
        continue
      }
      at++
      value = container
    } else value = c === QUOTE ? string() : scalar()

    for (;;) {
      if (frame === undefined) {
        if (at < text.length) throw unexpected()
        return value
      }
      const { value: container, name } = frame
      const list = Array.isArray(container)
      if (list) container.push(value)
      else {
        put(container, name, value)
        if (++frame.count === WIDE_OBJECT_KEYS) frame.keys = Object.keys(container)
        else frame.keys?.push(name)
      }
      const next = text.charCodeAt(at++)
      if (next === COMMA) {
        if (!list) frame.name = key()
        break
      }
      if (next !== (list ? CLOSE_LIST : CLOSE_OBJECT)) throw unexpected()
      if (frame.keys !== undefined && !isOfRegistry(open)) sealWithKeys(container, frame.keys)
      value = container
      frame = open.pop()
    }
  }
}

interface Frame {
  readonly value: Container
  /** Absent for lists. */
  readonly keys: readonly string[] | undefined
  /** The next member. */
  at: number
  /** Whether no member has been written yet. */
  first: boolean
}

const isHigh = (c: number): boolean => (c & 0xfc00) === 0xd800
const isLow = (c: number): boolean => (c & 0xfc00) === 0xdc00

/** Splits a long string into pieces without splitting a surrogate pair. */
function* slices(text: string): Generator<string> {
  for (let at = 0; at < text.length;) {
    let end = at + JOINED
    if (isHigh(text.charCodeAt(end - 1)) && isLow(text.charCodeAt(end))) end++
    yield text.slice(at, end)
    at = end
  }
}

/** Serializes a JSON value like `JSON.stringify`. Members that are `undefined` are omitted. */
export function* stringifyInSteps(root: unknown): Steps<string> {
  const chunks: string[] = []
  let parts: string[] = []
  let size = 0
  const put = (part: string): void => {
    parts.push(part)
    size += part.length
    if (size < JOINED) return
    chunks.push(parts.join(''))
    parts = []
    size = 0
  }
  const stack: Frame[] = []
  /** Writes a scalar or opens a container. A long string is returned for the caller to write. */
  const startValue = (before: string, value: unknown): string | undefined => {
    if (typeof value === 'string' && value.length > JOINED) {
      put(before)
      return value
    }
    if (typeof value !== 'object' || value === null || JSON.isRawJSON(value)) {
      put(before + JSON.stringify(value))
      return undefined
    }
    const keys = Array.isArray(value) ? undefined : keysOf(value)
    put(before + (keys === undefined ? '[' : '{'))
    stack.push({ value: value as Container, keys, at: 0, first: true })
    return undefined
  }
  const long = function* (text: string): Steps<void> {
    put('"')
    for (const piece of slices(text)) {
      put(JSON.stringify(piece).slice(1, -1))
      yield
    }
    put('"')
  }
  let left = startValue('', root)
  if (left !== undefined) yield* long(left)
  for (let count = 1; stack.length > 0; count++) {
    if (count % STRIDE === 0) yield
    const frame = stack.at(-1)!
    const { value, keys } = frame
    const at = frame.at++
    if (keys === undefined) {
      const list = value as unknown[]
      if (at < list.length) left = startValue(at === 0 ? '' : ',', list[at] ?? null)
      else {
        put(']')
        stack.pop()
      }
    } else if (at < keys.length) {
      const item = (value as Record<string, unknown>)[keys[at]!]
      if (item === undefined) continue
      left = startValue(`${frame.first ? '' : ','}${JSON.stringify(keys[at])}:`, item)
      frame.first = false
    } else {
      put('}')
      stack.pop()
    }
    if (left !== undefined) yield* long(left)
    left = undefined
  }
  chunks.push(parts.join(''))
  return chunks.join('')
}
