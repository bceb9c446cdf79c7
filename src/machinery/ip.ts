/** Validation of IP addresses and prefixes as in `util/validation/ip.go`, with its messages. */

/** 4 or 16 bytes. `mapped`: written as an IPv4-mapped IPv6 address. `sloppy`: octets had leading zeros. */
export interface Address {
  readonly bytes: Uint8Array
  readonly mapped: boolean
  readonly sloppy: boolean
}

const MAX_TEXT = 64

function parseV4(text: string): { bytes: number[]; sloppy: boolean } | undefined {
  const parts = text.split('.', 5)
  if (parts.length !== 4) return undefined
  const bytes: number[] = []
  let sloppy = false
  for (const part of parts) {
    if (!/^[0-9]+$/.test(part)) return undefined
    const value = Number(part)
    if (value > 255) return undefined
    if (part.length > 1 && part.startsWith('0')) sloppy = true
    bytes.push(value)
  }
  return { bytes, sloppy }
}

function parseV6(text: string): Address | undefined {
  const halves = text.split('::', 3)
  if (halves.length > 2) return undefined
  let sloppy = false
  const groups = (half: string, last: boolean): number[] | undefined => {
    if (half === '') return []
    const out: number[] = []
    const parts = half.split(':', 10)
    for (const [i, part] of parts.entries()) {
      if (last && i === parts.length - 1 && part.includes('.')) {
        const tail = parseV4(part)
        if (tail === undefined) return undefined
        sloppy = tail.sloppy
        out.push((tail.bytes[0]! << 8) | tail.bytes[1]!, (tail.bytes[2]! << 8) | tail.bytes[3]!)
      } else {
        if (!/^[0-9a-fA-F]{1,4}$/.test(part)) return undefined
        out.push(Number.parseInt(part, 16))
      }
    }
    return out
  }
  const head = groups(halves[0]!, halves.length === 1)
  const tail = halves.length === 2 ? groups(halves[1]!, true) : []
  if (head === undefined || tail === undefined) return undefined
  const gap = 8 - head.length - tail.length
  if (halves.length === 2 ? gap < 1 : gap !== 0) return undefined
  const words = [...head, ...Array.from({ length: gap }, () => 0), ...tail]
  const bytes = new Uint8Array(16)
  for (const [i, word] of words.entries()) {
    bytes[2 * i] = word >> 8
    bytes[2 * i + 1] = word & 255
  }
  const mapped = words.slice(0, 5).every((word) => word === 0) && words[5] === 0xffff
  return { bytes: mapped ? bytes.subarray(12) : bytes, mapped, sloppy }
}

/** Parses an address, or returns undefined. Leading zeros in octets are read as decimal and flagged. */
export function parseAddress(text: string): Address | undefined {
  if (text.length > MAX_TEXT) return undefined
  if (text.includes(':')) return parseV6(text)
  const v4 = parseV4(text)
  return v4 === undefined ? undefined : { bytes: Uint8Array.from(v4.bytes), mapped: false, sloppy: v4.sloppy }
}

/** RFC 5952; a mapped address as IPv4. */
export function formatAddress(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join('.')
  const words = Array.from({ length: 8 }, (_, i) => (bytes[2 * i]! << 8) | bytes[2 * i + 1]!)
  let from = -1
  let length = 1
  for (let i = 0; i < 8; i++) {
    let n = 0
    while (i + n < 8 && words[i + n] === 0) n++
    if (n > length) {
      from = i
      length = n
    }
    if (n > 0) i += n
  }
  const hex = (part: readonly number[]): string => part.map((word) => word.toString(16)).join(':')
  return from < 0 ? hex(words) : `${hex(words.slice(0, from))}::${hex(words.slice(from + length))}`
}

/** Errors of an address in the long-standing fields, under StrictIPCIDRValidation unless `strict` is false. */
export function isIp(value: string, strict = true): string[] {
  const address = parseAddress(value)
  if (address === undefined) return ['must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)']
  if (!strict) return []
  if (address.sloppy) return ['must not have leading 0s']
  return address.mapped ? ['must not be an IPv4-mapped IPv6 address'] : []
}

/** Errors of an address in fields that want the canonical form. */
export function isCanonicalIp(value: string): string[] {
  const errors = isIp(value)
  if (errors.length > 0) return errors
  const canonical = formatAddress(parseAddress(value)!.bytes)
  return canonical === value ? [] : [`must be in canonical form (${JSON.stringify(canonical)})`]
}

/** A prefix: the address as written, and its length in bits. */
export interface Prefix {
  readonly address: Address
  readonly bits: number
  readonly sloppy: boolean
}

/** `10.0.0.0/8`. Length relative to the written form, so up to 128 for mapped addresses. */
export function parsePrefix(text: string): Prefix | undefined {
  const slash = text.lastIndexOf('/')
  if (slash < 0) return undefined
  const address = parseAddress(text.slice(0, slash))
  const length = text.slice(slash + 1)
  if (address === undefined || !/^[0-9]{1,8}$/.test(length)) return undefined
  const max = address.mapped || address.bytes.length === 16 ? 128 : 32
  const bits = Number(length)
  if (bits > max) return undefined
  return { address, bits, sloppy: address.sloppy || (length.length > 1 && length.startsWith('0')) }
}

/** The address with everything beyond `bits` cleared. */
export function maskAddress(bytes: Uint8Array, bits: number): Uint8Array {
  return bytes.map((byte, i) => byte & (0xff00 >> Math.max(0, Math.min(8, bits - 8 * i))) & 255)
}

/** Whether an address is in a range. False if either string is invalid. */
export function isInRange(text: string, range: string): boolean {
  const [prefix, address] = [parsePrefix(range), parseAddress(text)]
  if (prefix === undefined || address === undefined) return false
  // Lengths of mapped ranges are those of the written form.
  const bits = prefix.address.mapped ? prefix.bits - 96 : prefix.bits
  const [want, have] = [prefix.address.bytes, address.bytes].map((bytes) => maskAddress(bytes, bits))
  return want!.length === have!.length && want!.every((byte, i) => byte === have![i])
}

/** The address after the network address: `10.96.0.0/16` → `10.96.0.1`. For several ranges (`a,b`), uses the first. */
export function firstAddress(ranges: string): string {
  const prefix = parsePrefix(ranges.split(',', 1)[0]!)
  if (prefix === undefined) throw new TypeError(`${JSON.stringify(ranges)} is not a CIDR range, such as 10.96.0.0/16`)
  const bytes = maskAddress(prefix.address.bytes, prefix.bits)
  bytes[bytes.length - 1]! |= 1
  return formatAddress(bytes)
}

/** Errors of a subnet in the long-standing fields, under StrictIPCIDRValidation unless `strict` is false. */
export function isCidr(value: string, strict = true): string[] {
  const prefix = parsePrefix(value)
  if (prefix === undefined) return ['must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)']
  if (!strict) return []
  if (prefix.sloppy) return ['must not have leading 0s in IP or prefix length']
  if (prefix.address.mapped) return ['must not have an IPv4-mapped IPv6 address']
  const { bytes } = prefix.address
  const same = maskAddress(bytes, prefix.bits).every((byte, i) => byte === bytes[i])
  return same ? [] : ['must not have bits set beyond the prefix length']
}

/** Errors of a subnet in fields that want the canonical form. */
export function isCanonicalCidr(value: string): string[] {
  const errors = isCidr(value)
  if (errors.length > 0) return errors
  const { address, bits } = parsePrefix(value)!
  const canonical = `${formatAddress(address.bytes)}/${bits}`
  return canonical === value ? [] : [`must be in canonical form (${JSON.stringify(canonical)})`]
}

/** Whether a range is contained in or equal to another. False if either string is invalid. */
export function contains(outer: string, inner: string): boolean {
  const [whole, part] = [parsePrefix(outer), parsePrefix(inner)]
  if (whole === undefined || part === undefined || whole.bits > part.bits) return false
  const [want, have] = [whole, part].map(({ address }) => maskAddress(address.bytes, whole.bits))
  return want!.length === have!.length && want!.every((byte, i) => byte === have![i])
}

/** The smallest range with all of these, which are of one family. */
export function spanning(ranges: readonly string[]): string {
  let [bits, network] = [128, '']
  for (const range of ranges) {
    const { address, bits: length } = parsePrefix(range)!
    bits = Math.min(bits, length)
    const at = () => `${formatAddress(maskAddress(address.bytes, bits))}/${bits}`
    if (network === '') network = at()
    while (!contains(at(), network)) bits--
    network = at()
  }
  return network
}

/** Go's `IsGlobalUnicast`: no loopback, link-local, multicast, unspecified or broadcast address. */
export function isGlobalUnicast(address: string): boolean {
  const bytes = parseAddress(address)?.bytes
  if (bytes === undefined) return false
  const [a = 0, b = 0] = bytes
  if (bytes.length === 4) {
    if (bytes.every((byte) => byte === 0) || bytes.every((byte) => byte === 255)) return false
    return a !== 127 && (a < 224 || a > 239) && !(a === 169 && b === 254)
  }
  const head = bytes.subarray(0, 15).every((byte) => byte === 0)
  if (head && bytes[15]! <= 1) return false
  return a !== 0xff && !(a === 0xfe && (b & 0xc0) === 0x80)
}

export const toHostCidr = (address: string): string => `${address}/${address.includes(':') ? 128 : 32}`
