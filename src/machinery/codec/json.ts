/**
 * Strict JSON: what Go's decoder accepts, with duplicate keys found, integers beyond 2^53 kept exactly and a bounded
 * depth. `__proto__` is an ordinary key (JSON.parse makes it an own property).
 */
import { DecodeError } from './error.ts'
import { ExactParser } from './exact.ts'
import { checkJsonSize } from './decoded-size.ts'

/** A decoded document. */
export interface Decoded {
  readonly value: unknown
  /** Strict decoding errors for duplicate keys in an object. The last value wins. */
  readonly problems: readonly string[]
}

/** Objects and lists may be nested this deep; Kubernetes' own limit lies at 10,000, where JavaScript's stack ends. */
export const MAX_DEPTH = 1000

/** Managed fields of a document are nested a little deeper than the document. */
const PARSED_DEPTH = 2 * MAX_DEPTH

const NONE: readonly string[] = []

/**
 * Decodes one JSON document. Integers that a double cannot hold are returned as raw JSON (`JSON.isRawJSON`), which
 * `JSON.stringify` writes back unchanged.
 *
 * @throws DecodeError with the message of Go's decoder; DecodedSizeError
 */
export function decodeJson(text: string, limitBytes?: number): Decoded {
  checkJsonSize(text, 'the JSON document', limitBytes)
  const counted = countKeysInText(text)
  if (counted === NEEDS_CARE) return new ExactParser(text, MAX_DEPTH).parse()
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    // The exact parser finds the same error and words it as Go does.
    return new ExactParser(text, MAX_DEPTH).parse()
  }
  if (Math.abs(counted) !== countKeys(value)) return new ExactParser(text, MAX_DEPTH).parse()
  if (counted < 0 && hasBackslashKey(value, MAX_DEPTH)) return new ExactParser(text, MAX_DEPTH).parse()
  return { value, problems: NONE }
}

/**
 * Parses JSON from any source. All code reads JSON with this or {@link decodeJson}, because V8 can confuse keys ({@link
 * hasBackslashKey}) and `JSON.parse` rounds long integers, which are returned as raw JSON here.
 *
 * @throws SyntaxError
 */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text)
  const right = !hasLongInteger(text) && !(hasEscapedKey(text) && hasBackslashKey(value, PARSED_DEPTH))
  return right ? value : new ExactParser(text, PARSED_DEPTH).parse().value
}

/** Like {@link parseJson}, for a document that a tenant or its servers wrote. @throws SyntaxError, DecodedSizeError */
export function parseUntrustedJson(text: string): unknown {
  checkJsonSize(text, 'the JSON document')
  return parseJson(text)
}

/**
 * Returns the strict decoding errors of a valid JSON document, in document order: duplicate keys, and the fields at the
 * `unknown` paths, whose values are not examined.
 */
export function strictProblems(text: string, unknown: readonly string[]): readonly string[] {
  return new ExactParser(text, MAX_DEPTH, new Set(unknown)).parse().problems
}

/** Like {@link decodeJson} for bytes. As in Go, invalid UTF-8 becomes U+FFFD, and errors name single bytes. */
export function decodeJsonBytes(bytes: Buffer): Decoded {
  try {
    return decodeJson(bytes.toString('utf8'))
  } catch (error) {
    // The first byte of U+FFFD, which replaces any invalid byte.
    if (error instanceof DecodeError && error.message.startsWith("invalid character 'ï'")) {
      new ExactParser(bytes.toString('latin1'), MAX_DEPTH, new Set(), true).parse()
    }
    throw error
  }
}

/** Whether a value is an integer that a double cannot hold. */
export function isRawNumber(value: unknown): value is { readonly rawJSON: string } {
  return JSON.isRawJSON(value)
}

/** The word that Go uses for a JSON value in errors. */
export function jsonTypeOf(value: unknown): string {
  if (value === null || value === undefined) return 'null'
  if (Array.isArray(value)) return 'array'
  switch (typeof value) {
    case 'string':
      return 'string'
    case 'boolean':
      return 'bool'
    case 'number':
      return 'number'
    default:
      return isRawNumber(value) ? 'number' : 'object'
  }
}

/** A sentinel below any possible key count. */
const NEEDS_CARE = -(2 ** 30)
/** A number with fewer characters is held exactly by a double. */
const EXACT_CHARACTERS = 15
/** Number of characters of a string that are scanned one by one. The rest is skipped at memory speed. */
const NEAR = 64

/**
 * The number of keys in a document, negative when one of them has an escape, or NEEDS_CARE where JSON.parse would not do: long
 * numbers, escaped surrogates, nesting beyond the limit.
 */
function countKeysInText(text: string): number {
  const length = text.length
  let keys = 0
  let depth = 0
  // Cached positions of the next quote and the next escape.
  let quote = -1
  let escape = -1
  // Whether the last string has an escape, and whether any key has one.
  let escaped = false
  let keyEscaped = false
  for (let i = 0; i < length; i++) {
    const c = text.charCodeAt(i)
    if (c === 0x22) {
      escaped = false
      i++
      inside: for (;;) {
        const near = Math.min(length, i + NEAR)
        for (; i < near; i++) {
          const s = text.charCodeAt(i)
          if (s === 0x22) break inside
          if (s !== 0x5c) continue
          escaped = true
          i++
          // \uD8xx may be a lone surrogate.
          if (text.charCodeAt(i) === 0x75 && (text.charCodeAt(i + 1) | 0x20) === 0x64) return NEEDS_CARE
        }
        if (i >= length) break
        if (quote < i) quote = placeOf(text, '"', i)
        if (escape < i) escape = placeOf(text, '\\', i)
        i = Math.min(quote, escape)
      }
    } else if (c === 0x3a) {
      keyEscaped ||= escaped
      keys++
    } else if (c === 0x7b || c === 0x5b) {
      if (++depth > MAX_DEPTH) return NEEDS_CARE
    } else if (c === 0x7d || c === 0x5d) depth--
    else if (c >= 0x30 && c <= 0x39) {
      const start = i
      for (; i + 1 < length; i++) {
        const n = text.charCodeAt(i + 1)
        // An exponent may overflow a double.
        if (n === 0x65 || n === 0x45) return NEEDS_CARE
        if ((n < 0x30 || n > 0x39) && n !== 0x2e) break
      }
      if (i - start >= EXACT_CHARACTERS) return NEEDS_CARE
    }
  }
  return keyEscaped ? -keys : keys
}

function placeOf(text: string, sign: string, from: number): number {
  const at = text.indexOf(sign, from)
  return at < 0 ? text.length : at
}

function countKeys(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0
  let keys = 0
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) {
      const item: unknown = value[i]
      if (typeof item === 'object') keys += countKeys(item)
    }
    return keys
  }
  // A result of JSON.parse has no inherited enumerable keys.
  for (const key in value) {
    keys++
    const item = (value as Record<string, unknown>)[key]
    if (typeof item === 'object') keys += countKeys(item)
  }
  return keys
}

/** Whether a valid JSON document has a key with an escape. */
function hasEscapedKey(text: string): boolean {
  for (let i = text.indexOf('\\'); i >= 0; i = text.indexOf('\\', i)) {
    // Skip to the end of the string that contains the escape, and then to the next token.
    for (let c = 0x5c; c !== 0x22; c = text.charCodeAt(i)) i += c === 0x5c ? 2 : 1
    do i++
    while (text.charCodeAt(i) <= 0x20)
    if (text.charCodeAt(i) === 0x3a) return true
  }
  return false
}

/**
 * Detects a V8 bug. V8 confuses an escaped key with a key from a similar, earlier object if that key has a backslash at
 * the position of the escape: after `{"a":1,"\\":2}`, it parses `{"a":1,"\"":2}` as the same object. Every wrong key
 * therefore contains a backslash.
 */
function hasBackslashKey(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  // The exact parser reports the excessive depth.
  if (depth < 0) return true
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) {
      const item: unknown = value[i]
      if (typeof item === 'object' && hasBackslashKey(item, depth - 1)) return true
    }
    return false
  }
  for (const key in value) {
    if (key.includes('\\')) return true
    const item = (value as Record<string, unknown>)[key]
    if (typeof item === 'object' && hasBackslashKey(item, depth - 1)) return true
  }
  return false
}

/** Minimum number of digits of an integer that a double cannot hold. */
const LONG = 16
const BEFORE_NUMBER = ':,[- \t\r\n'

/** Whether the JSON may contain an integer that a double cannot hold. Checking every 16th character is enough. */
function hasLongInteger(text: string): boolean {
  for (let i = LONG - 1; i < text.length; i += LONG) {
    if (!isDigit(text, i)) continue
    let from = i
    while (i - from < LONG && isDigit(text, from - 1)) from--
    let to = i + 1
    while (to - from < LONG && isDigit(text, to)) to++
    if (to - from === LONG && BEFORE_NUMBER.includes(text.charAt(from - 1))) return true
  }
  return false
}

function isDigit(text: string, at: number): boolean {
  const c = text.charCodeAt(at)
  return c >= 0x30 && c <= 0x39
}
