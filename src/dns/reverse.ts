/** Converts between IP addresses and the names that encode them: `4.3.2.1.in-addr.arpa`, `1-2-3-4`. */
import { formatAddress, parseAddress } from '../machinery/ip.ts'
import { isWithin, splitLabels, parseName, type Name } from './name.ts'

const V4 = parseName('in-addr.arpa')!
const V6 = parseName('ip6.arpa')!

/** Returns the address that a reverse-zone name encodes, or `undefined` for partial and unrelated names. */
export function parseReverseName(name: Name): string | undefined {
  if (isWithin(name, V4)) {
    const octets = splitLabels(name, V4).reverse()
    if (octets.length !== 4 || !octets.every((octet) => /^(0|[1-9][0-9]{0,2})$/.test(octet))) return undefined
    return canonicalizeAddress(octets.join('.'))
  }
  if (isWithin(name, V6)) {
    const digits = splitLabels(name, V6).reverse()
    if (digits.length !== 32 || !digits.every((digit) => /^[0-9a-f]$/.test(digit))) return undefined
    return canonicalizeAddress(digits.join('').replace(/.{4}(?!$)/g, '$&:'))
  }
  return undefined
}

/** Returns the label of a pod, or of an endpoint without a hostname: `10-0-0-1`, `fd00--0`. */
export function toDashedLabel(address: string): string {
  if (!address.includes(':')) return address.replaceAll('.', '-')
  const label = address.replaceAll(':', '-')
  // A label must not end with a dash.
  return label.endsWith('-') ? `${label}0` : label
}

/** The inverse of {@link toDashedLabel}. */
export function parseDashedLabel(label: string): string | undefined {
  return canonicalizeAddress(/^\d+-\d+-\d+-\d+$/.test(label) ? label.replaceAll('-', '.') : label.replaceAll('-', ':'))
}

/** Returns the canonical form of an IP address, or `undefined` if the string is not one. */
export function canonicalizeAddress(text: string): string | undefined {
  const address = parseAddress(text)
  return address === undefined || address.sloppy ? undefined : formatAddress(address.bytes)
}
