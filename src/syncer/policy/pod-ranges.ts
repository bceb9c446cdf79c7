/** Turns the pod CIDRs of nodes and the addresses of pods into a few ranges that seldom change. Pure. */
import { contains, formatAddress, maskAddress, parsePrefix, spanning, toHostCidr } from '../../machinery/ip.ts'
import { PRIVATE_CIDRS } from './network-isolation.ts'

/** The prefix length to which a pod network is widened, which is the usual size of a cluster's. */
const POD_NETWORK_PREFIX_BITS = { IPv4: 16, IPv6: 56 } as const
/** Limit on the public ranges of one IP family and one source, because host objects have a maximum size. */
export const MAX_PUBLIC_RANGES = 16

const isIPv6 = (range: string): boolean => range.includes(':')

export const findPrivateRange = (range: string): string | undefined => PRIVATE_CIDRS.find((one) => contains(one, range))

/** Returns the range around a CIDR whose prefix has at most this length. */
export function widen(
  range: string,
  maxBits: number = POD_NETWORK_PREFIX_BITS[isIPv6(range) ? 'IPv6' : 'IPv4'],
): string {
  const prefix = parsePrefix(range)!
  const bits = Math.min(prefix.bits, maxBits)
  return `${formatAddress(maskAddress(prefix.address.bytes, bits))}/${bits}`
}

/** Returns the ranges that are taken for the pod network around these addresses. */
export function guessPodRanges(addresses: readonly string[]): string[] {
  const networks = new Set(addresses.map((address) => widen(toHostCidr(address))))
  return widenToNetworks(Array.from(networks, (network) => findPrivateRange(network) ?? network))
}

/**
 * Returns ranges that contain all the given ones. Those within one private range become a single range. Public ones stay
 * apart while they are few, because the addresses between them belong to the internet.
 */
export function widenToNetworks(ranges: readonly string[]): string[] {
  const groups = Map.groupBy(ranges, (range) => findPrivateRange(range) ?? (isIPv6(range) ? 'IPv6' : 'IPv4'))
  return [...groups]
    .flatMap(([group, members]) =>
      group === 'IPv4' || group === 'IPv6'
        ? mergePublicRanges(members, POD_NETWORK_PREFIX_BITS[group])
        : [widen(spanning(members))],
    )
    .sort()
}

function mergePublicRanges(ranges: readonly string[], bits: number): string[] {
  const widened = [...new Set(ranges.map((range) => widen(range, bits)))]
  return widened.length <= MAX_PUBLIC_RANGES ? widened : mergePublicRanges(widened, bits - 1)
}
