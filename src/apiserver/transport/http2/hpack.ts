/** HPACK header compression (RFC 7541). */
import { CODE, ConnectionError } from './error.ts'
import { decodeHuffman } from './huffman.ts'

interface Field {
  readonly name: string
  readonly value: string
  readonly size: number
}

/** The static table: names, with their values after `=`. */
const STATIC: readonly Field[] = (
  ':authority|:method=GET|:method=POST|:path=/|:path=/index.html|:scheme=http|:scheme=https|:status=200|:status=204|' +
  ':status=206|:status=304|:status=400|:status=404|:status=500|accept-charset|accept-encoding=gzip, deflate|' +
  'accept-language|accept-ranges|accept|access-control-allow-origin|age|allow|authorization|cache-control|' +
  'content-disposition|content-encoding|content-language|content-length|content-location|content-range|content-type|' +
  'cookie|date|etag|expect|expires|from|host|if-match|if-modified-since|if-none-match|if-range|if-unmodified-since|' +
  'last-modified|link|location|max-forwards|proxy-authenticate|proxy-authorization|range|referer|refresh|retry-after|' +
  'server|set-cookie|strict-transport-security|transfer-encoding|user-agent|vary|via|www-authenticate'
)
  .split('|')
  .map((field) => {
    const [name = '', value = ''] = field.split('=')
    return { name, value, size: 0 }
  })

/** The default size of the dynamic table in bytes. */
const TABLE = 4096
/** The per-entry overhead in bytes. */
const OVERHEAD = 32
/** The characters allowed in a header name, which exclude upper-case letters. */
const NAME = /^:?[\w!#$%&'*+.^`|~-]+$/
const CAPITAL = /[A-Z]/
const BROKEN = /[\0\r\n]/

/** Decodes the header blocks of one connection. Each block depends on the state that earlier ones left. */
export class HpackDecoder {
  /** The newest last. */
  readonly #table: Field[] = []
  #size = 0
  #most = TABLE
  readonly #maxBytes: number
  readonly #maxCount: number
  #bytes: Uint8Array = new Uint8Array()
  #at = 0
  /** Scratch buffer for decoding strings. */
  #text = Buffer.allocUnsafeSlow(512)

  constructor(limits: { readonly headerBytes: number; readonly headerCount: number }) {
    this.#maxBytes = limits.headerBytes
    this.#maxCount = limits.headerCount
  }

  /** Returns alternating names and values; undefined if there are too many. @throws ConnectionError */
  read(bytes: Uint8Array): string[] | undefined {
    this.#bytes = bytes
    this.#at = 0
    const list: string[] = []
    let left = this.#maxBytes
    let first = true
    while (this.#at < bytes.length) {
      const byte = bytes[this.#at]!
      if ((byte & 0xe0) === 0x20) {
        if (!first) throw new ConnectionError(CODE.compression, 'dynamic table size update after a header field')
        this.#resize(this.#number(5))
        continue
      }
      first = false
      const field = (byte & 0x80) === 0 ? this.#literal((byte & 0x40) !== 0) : this.#field(this.#number(7))
      left -= field.name.length + field.value.length + OVERHEAD
      // Keep decoding beyond the limit, because the next header block may refer to these fields.
      if (left >= 0 && list.length < 2 * this.#maxCount) list.push(field.name, field.value)
      else left = -1
    }
    this.#bytes = NOTHING
    return left < 0 ? undefined : list
  }

  #literal(kept: boolean): Field {
    const index = this.#number(kept ? 6 : 4)
    const name = index === 0 ? this.#string() : this.#field(index).name
    if (index === 0 && (!NAME.test(name) || CAPITAL.test(name)))
      throw new ConnectionError(CODE.protocol, 'invalid header name')
    const value = this.#string()
    if (BROKEN.test(value)) throw new ConnectionError(CODE.protocol, 'invalid header value')
    const field = { name, value, size: name.length + value.length + OVERHEAD }
    if (kept) {
      this.#makeRoom(this.#most - field.size)
      if (field.size <= this.#most) {
        this.#table.push(field)
        this.#size += field.size
      }
    }
    return field
  }

  #field(index: number): Field {
    const field = index <= STATIC.length ? STATIC[index - 1] : this.#table.at(STATIC.length - index)
    if (field === undefined) throw new ConnectionError(CODE.compression, 'header index out of range')
    return field
  }

  #resize(size: number): void {
    if (size > TABLE) throw new ConnectionError(CODE.compression, 'dynamic table size exceeds the limit')
    this.#most = size
    this.#makeRoom(size)
  }

  /** Evicts the oldest entries until the table has this size. */
  #makeRoom(size: number): void {
    let gone = 0
    while (this.#size > size && gone < this.#table.length) this.#size -= this.#table[gone++]!.size
    if (gone > 0) this.#table.splice(0, gone)
  }

  /** A number whose first bits are the last ones of this byte. */
  #number(bits: number): number {
    const most = (1 << bits) - 1
    let number = this.#next() & most
    if (number < most) return number
    for (let shift = 0; shift <= 21; shift += 7) {
      const byte = this.#next()
      number += (byte & 0x7f) << shift
      if (byte < 0x80) return number
    }
    throw new ConnectionError(CODE.compression, 'HPACK integer is too large')
  }

  #next(): number {
    const byte = this.#bytes[this.#at++]
    if (byte === undefined) throw new ConnectionError(CODE.compression, 'truncated header block')
    return byte
  }

  #string(): string {
    const packed = (this.#bytes[this.#at] ?? 0) >= 0x80
    const size = this.#number(7)
    const from = this.#at
    const to = from + size
    if (to > this.#bytes.length) throw new ConnectionError(CODE.compression, 'truncated header block')
    this.#at = to
    const capacity = packed ? Math.ceil((size * 8) / 5) : size
    if (capacity > this.#text.length) this.#text = Buffer.allocUnsafeSlow(2 * capacity)
    if (packed) return this.#text.toString('latin1', 0, decodeHuffman(this.#bytes, from, to, this.#text))
    this.#text.set(this.#bytes.subarray(from, to))
    return this.#text.toString('latin1', 0, size)
  }
}

const NOTHING = new Uint8Array()

/** An upper bound on the encoded size of the headers in bytes. */
export function headerBlockSize(list: readonly string[]): number {
  let size = 8
  for (const text of list) size += text.length + 5
  return size
}

/**
 * Writes response headers, given as alternating names and values, and returns the end offset. The encoding does not use
 * the dynamic table.
 */
export function writeHeaderBlock(bytes: Buffer, at: number, status: number, list: readonly string[]): number {
  const known = STATUS.indexOf(status)
  if (known >= 0) bytes[at++] = 0x88 + known
  else {
    bytes[at++] = 0x08
    at = writeText(bytes, at, String(status))
  }
  return writeFields(bytes, at, list)
}

/** Writes header fields and returns the end offset. */
export function writeFields(bytes: Buffer, at: number, list: readonly string[]): number {
  for (let i = 0; i < list.length; i += 2) {
    bytes[at++] = 0
    at = writeText(bytes, at, list[i]!)
    at = writeText(bytes, at, list[i + 1]!)
  }
  return at
}

/** The status codes in the static table, starting at its eighth entry. */
const STATUS: readonly number[] = [200, 204, 206, 304, 400, 404, 500]

function writeText(bytes: Buffer, at: number, text: string): number {
  let rest = text.length
  if (rest < 0x7f) bytes[at++] = rest
  else {
    bytes[at++] = 0x7f
    for (rest -= 0x7f; rest >= 0x80; rest >>>= 7) bytes[at++] = (rest & 0x7f) | 0x80
    bytes[at++] = rest
  }
  return at + bytes.write(text, at, 'latin1')
}
