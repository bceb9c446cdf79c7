/** Converts between IP addresses and the names that encode them: `4.3.2.1.in-addr.arpa`, `1-2-3-4`. */
import { formatAddress, parseAddress } from '../machinery/ip.ts'
import { isWithin, labelsOf, nameOf, type Name } from './name.ts'

const V4 = nameOf('in-addr.arpa')!
const V6 = nameOf('ip6.arpa')!

/** Returns the address that a reverse-zone name encodes, or `undefined` for partial and unrelated names. */
export function addressOfReverse(name: Name): string | undefined {
  if (isWithin(name, V4)) {
    const octets = labelsOf(name, V4).reverse()
    if (octets.length !== 4 || !octets.every((octet) => /^(0|[1-9][0-9]{0,2})$/.test(octet))) return undefined
    return canonical(octets.join('.'))
  }
  if (isWithin(name, V6)) {
    const digits = labelsOf(name, V6).reverse()
    if (digits.length !== 32 || !digits.every((digit) => /^[0-9a-f]$/.test(digit))) return undefined
    return canonical(digits.join('').replace(/.{4}(?!$)/g, '$&:'))
  }
  return undefined
}

/** Returns the label of a pod, or of an endpoint without a hostname: `10-0-0-1`, `fd00--0`. */
export function dashed(address: string): string {
  if (!address.includes(':')) return address.replaceAll('.', '-')
  const label = address.replaceAll(':', '-')
  // A label must not end with a dash.
  return label.endsWith('-') ? `${label}0` : label
}

/** The inverse of {@link dashed}. */
export function addressOfDashed(label: string): string | undefined {
  return canonical(/^\d+-\d+-\d+-\d+$/.test(label) ? label.replaceAll('-', '.') : label.replaceAll('-', ':'))
}

/** Returns the canonical form of an IP address, or `undefined` if the string is not one. */
export function canonical(text: string): string | undefined {
  const address = parseAddress(text)
  return address === undefined || address.sloppy ? undefined : formatAddress(address.bytes)
}
