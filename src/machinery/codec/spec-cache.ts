/**
 * Cache of decoded and defaulted specs. Objects from one template differ only in metadata, so their spec is decoded and
 * defaulted once. The cache is bounded. All clusters of the process share it, because no entry depends on a cluster.
 */
import type { TypeInfo } from '../types/table.ts'
import type { JsonObject } from './normalize.ts'

/** A spec, keyed by the JSON or protobuf in which it was sent. Entries are immutable. */
interface Known {
  readonly type: TypeInfo
  /** The decoded spec. Undefined until the spec is seen a second time. */
  sent: JsonObject | undefined
  /** The same with defaults, once they have been requested. */
  defaulted: JsonObject | undefined
}

const MAX_LENGTH = 8192
/** The cache has two generations. When the young one reaches this size, it replaces the old one. */
const MAX_SPECS = 64
let young = new Map<string, Known>()
let old = new Map<string, Known>()

/** Maps a decoded spec to its cache entry until its defaults are filled in. */
const origins = new WeakMap<object, Known>()

/** A place in a body. */
interface Span {
  readonly from: number
  readonly to: number
}

/** Locates the `spec` member of a JSON document, if it is an object. The document need not be valid. */
export function specIn(text: string): Span | undefined {
  let depth = 0
  let from = -1
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i)
    if (c === 0x22) {
      const start = i
      for (i++; i < text.length; i++) {
        const s = text.charCodeAt(i)
        if (s === 0x22) break
        if (s === 0x5c) i++
      }
      if (depth !== 1 || i - start !== 5 || from >= 0 || !text.startsWith('spec', start + 1)) continue
      if (text.startsWith(':{', i + 1)) from = i + 2
      else if (text.startsWith(': {', i + 1)) from = i + 3
    } else if (c === 0x7b || c === 0x5b) depth++
    else if (c === 0x7d || c === 0x5d) {
      if (--depth === 1 && from >= 0) return { from, to: i + 1 }
    }
  }
  return undefined
}

/**
 * Decodes an object, taking its spec from the cache if possible.
 *
 * @param source the spec as sent, in a form that is unique across encodings; undefined if there is no spec
 * @param rest decodes the object as if its spec were empty; returns undefined for an invalid object
 * @param whole decodes the whole object
 * @param isPlain whether `whole` reported no problem in the spec
 */
export function withKnownSpec<T extends { readonly object: JsonObject }>(
  type: TypeInfo,
  source: string | undefined,
  rest: () => T | undefined,
  whole: () => T,
  isPlain: (decoded: T) => boolean,
): T {
  if (source === undefined || source.length > MAX_LENGTH) return whole()
  const known = find(source)
  if (known?.type === type && known.sent !== undefined) {
    const decoded = rest()
    if (decoded !== undefined) {
      const spec = copy(known.sent) as JsonObject
      origins.set(spec, known)
      decoded.object['spec'] = spec
      return decoded
    }
  }
  const decoded = whole()
  if (known?.type !== type) {
    keep(source, { type, sent: undefined, defaulted: undefined })
  } else if (known.sent === undefined && isPlain(decoded)) {
    const { spec } = decoded.object
    if (isCopied(spec)) known.sent = copy(spec) as JsonObject
  }
  return decoded
}

/**
 * Fills in the defaults of an object whose spec has been decoded and not changed since.
 *
 * @param fill fills in all of them
 * @param rest fills in those that are not in the spec
 */
export function withKnownDefaults(object: JsonObject, fill: () => void, rest: () => void): void {
  const spec = object['spec'] as object
  const known = typeof spec === 'object' && spec !== null ? origins.get(spec) : undefined
  if (known === undefined) return fill()
  origins.delete(spec)
  if (known.defaulted === undefined) {
    fill()
    known.defaulted = copy(object['spec']) as JsonObject
  } else {
    object['spec'] = copy(known.defaulted)
    rest()
  }
}

function find(source: string): Known | undefined {
  const known = young.get(source)
  if (known !== undefined) return known
  const older = old.get(source)
  if (older !== undefined) keep(source, older)
  return older
}

function keep(source: string, known: Known): void {
  if (young.size >= MAX_SPECS) {
    old = young
    young = new Map()
  }
  young.set(source, known)
}

/** Whether {@link copy} can copy a value: it has no raw JSON numbers and no key that is special in JavaScript. */
function isCopied(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true
  if (JSON.isRawJSON(value)) return false
  return Object.keys(value).every((key) => key !== '__proto__' && isCopied((value as JsonObject)[key]))
}

function copy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) {
    const out: unknown[] = []
    for (let i = 0; i < value.length; i++) out.push(copy(value[i]))
    return out
  }
  const out: JsonObject = {}
  for (const key in value) out[key] = copy((value as JsonObject)[key])
  return out
}
