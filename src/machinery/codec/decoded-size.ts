/**
 * The bound on the decoded size of any input. The length of an encoding says little about memory: an alias repeats a
 * value, an empty message stands for a struct, and `{}` takes many times its two bytes.
 *
 * The decoded size of a value is the bytes of its strings and keys as JSON, plus {@link SCALAR_BYTES} for each key and
 * scalar, plus {@link CONTAINER_BYTES} for each object and list. Decoders charge a budget while they build a value.
 */
import { errors, StatusError } from '../status.ts'
import { keysOf } from './key-cache.ts'

/** A CRD that fills etcd's 1.5 MiB with nothing but short field names has a decoded size of about 5.5 MiB. */
export const MAX_DECODED_BYTES = 8 << 20
export const SCALAR_BYTES = 16
export const CONTAINER_BYTES = 32

/** The densest JSON, nested empty lists, has this decoded size for each of its bytes. */
const MAX_JSON_DENSITY = CONTAINER_BYTES / 2
/** The length of `\u0000`. */
const MAX_CHARACTER_BYTES = 6

/** 413 for an input past the bound. */
export class DecodedSizeError extends StatusError {
  constructor(subject: string, limitBytes: number = MAX_DECODED_BYTES) {
    const limit = `${Math.floor(limitBytes / 2 ** 20)} MiB`
    const message = `the decoded size of ${subject} exceeds the limit of ${limit}; split it, or use fewer fields, items or aliases`
    super(errors.requestEntityTooLarge(message).status)
  }
}

/** Counts the decoded size of one input. */
export class DecodeBudget {
  readonly #subject: string
  readonly #limitBytes: number
  #usedBytes = 0

  constructor(subject: string, limitBytes: number = MAX_DECODED_BYTES) {
    this.#subject = subject
    this.#limitBytes = limitBytes
  }

  /** @throws DecodedSizeError */
  charge(bytes: number): void {
    this.#usedBytes += bytes
    if (this.#usedBytes > this.#limitBytes) throw new DecodedSizeError(this.#subject, this.#limitBytes)
  }
}

const NOT_ONE_BYTE = /[^\x20\x21\x23-\x5b\x5d-\x7e]/

/** Returns the bytes of a string as JSON, without its quotes. */
export function measureString(text: string): number {
  if (!NOT_ONE_BYTE.test(text)) return text.length
  let bytes = Buffer.byteLength(text)
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i)
    if (c === 0x22 || c === 0x5c || (c >= 0x08 && c <= 0x0d && c !== 0x0b)) bytes++
    else if (c < 0x20) bytes += MAX_CHARACTER_BYTES - 1
  }
  return bytes
}

/** Returns the decoded size of a JSON document without parsing it. Characters of a string count one byte each. */
export function measureJson(json: string | Buffer): number {
  const text = typeof json === 'string' ? json : json.toString('latin1')
  let bytes = 0
  let isInWord = false
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i)
    const wasInWord: boolean = isInWord
    isInWord = false
    if (c === 0x22) {
      const end = findStringEnd(text, i)
      bytes += SCALAR_BYTES + end - i - 1
      i = end
    } else if (c === 0x7b || c === 0x5b) bytes += CONTAINER_BYTES
    else if (c > 0x20 && c !== 0x2c && c !== 0x3a && c !== 0x7d && c !== 0x5d) {
      isInWord = true
      if (!wasInWord) bytes += SCALAR_BYTES
    }
  }
  return bytes
}

function findStringEnd(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let backslashes = 0
    while (text.charCodeAt(end - backslashes - 1) === 0x5c) backslashes++
    if (backslashes % 2 === 0) return end
  }
  return text.length
}

/** Whether the decoded size of a JSON document is larger than a limit. A short document is not read. */
export function exceedsJsonSize(json: string | Buffer, limitBytes: number): boolean {
  return json.length * MAX_JSON_DENSITY > limitBytes && measureJson(json) > limitBytes
}

/** Checks a JSON document before it is parsed. @throws DecodedSizeError */
export function checkJsonSize(json: string | Buffer, subject: string, limitBytes: number = MAX_DECODED_BYTES): void {
  if (exceedsJsonSize(json, limitBytes)) throw new DecodedSizeError(subject, limitBytes)
}

/** The bytes that the parts of a value count in addition to their strings. */
export interface Weights {
  readonly scalar: number
  readonly container: number
  /** For each level of nesting above a value. */
  readonly indent: number
}

const DECODED: Weights = { scalar: SCALAR_BYTES, container: CONTAINER_BYTES, indent: 0 }

/** Whether a value is larger than a limit. Shared parts count each time, and the walk stops at the limit. */
export function exceedsSize(value: unknown, limitBytes: number, weights: Weights = DECODED): boolean {
  // The first walk reads no string, and settles all but very large values.
  return subtractSize(value, limitBytes, weights, 0, false) < 0 && subtractSize(value, limitBytes, weights, 0, true) < 0
}

/** Returns the decoded size of a value, or a number above the limit, at which the walk stops. */
export function measureSize(value: unknown, limitBytes: number): number {
  return limitBytes - subtractSize(value, limitBytes, DECODED, 0, true)
}

const weighString = (text: string, isExact: boolean): number =>
  isExact ? measureString(text) : text.length * MAX_CHARACTER_BYTES

function subtractSize(value: unknown, bytes: number, weights: Weights, margin: number, isExact: boolean): number {
  if (typeof value === 'string') return bytes - margin - weights.scalar - weighString(value, isExact)
  if (typeof value !== 'object' || value === null) return bytes - margin - weights.scalar
  // The closing bracket has a line of its own.
  let left = bytes - 2 * margin - weights.container
  const inner = margin + weights.indent
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length && left >= 0; i++) left = subtractSize(value[i], left, weights, inner, isExact)
    return left
  }
  for (const key of keysOf(value)) {
    left -= weights.scalar + weighString(key, isExact)
    if (left < 0) break
    left = subtractSize((value as Record<string, unknown>)[key], left, weights, inner, isExact)
  }
  return left
}

/** Checks a value that was built from other values, before it is copied or serialized. @throws DecodedSizeError */
export function checkDecodedSize(value: unknown, subject: string, limitBytes: number = MAX_DECODED_BYTES): void {
  if (exceedsSize(value, limitBytes)) throw new DecodedSizeError(subject, limitBytes)
}
