/** Set operations on NetworkPolicy IP blocks: a CIDR minus exceptions. Any two CIDRs are either nested or disjoint. */
import { contains, formatAddress, maskAddress, parsePrefix } from '../../machinery/ip.ts'

export interface IpBlock {
  readonly cidr: string
  readonly except?: readonly string[]
}

/** Returns the intersection of two blocks, or undefined if it is empty. */
export function intersectBlocks(a: IpBlock, b: IpBlock): IpBlock | undefined {
  const cidr = contains(a.cidr, b.cidr) ? b.cidr : contains(b.cidr, a.cidr) ? a.cidr : undefined
  return cidr === undefined ? undefined : subtractRanges(cidr, [...(a.except ?? []), ...(b.except ?? [])])
}

/** Returns a CIDR minus the given ranges, with no exception nested in another. Returns undefined if nothing is left. */
export function subtractRanges(cidr: string, ranges: readonly string[]): IpBlock | undefined {
  if (ranges.some((range) => contains(range, cidr))) return undefined
  const inside = [...new Set(ranges)].filter((range) => contains(cidr, range))
  const except = inside.filter((range) => !inside.some((other) => other !== range && contains(other, range)))
  return except.length === 0 ? { cidr } : { cidr, except }
}

/** Whether a block contains all the ranges of its IP family. False if there is no such range. */
export function covers({ cidr, except = [] }: IpBlock, ranges: readonly string[]): boolean {
  const family = ranges.filter((range) => range.includes(':') === cidr.includes(':'))
  const whole = (range: string): boolean =>
    contains(cidr, range) && !except.some((hole) => contains(hole, range) || contains(range, hole))
  return family.length > 0 && family.every(whole)
}

/** A set of CIDRs. The cost of a lookup grows with the number of distinct prefix lengths, not of CIDRs. */
export class CidrSet {
  /** Network addresses of both families, by prefix length. */
  readonly #networks = new Map<number, Set<string>>()

  constructor(ranges: readonly (string | undefined)[]) {
    for (const range of ranges) {
      const prefix = range === undefined ? undefined : parsePrefix(range)
      if (prefix === undefined) continue
      const { bits } = prefix
      const networks = this.#networks.get(bits) ?? new Set()
      this.#networks.set(bits, networks.add(formatAddress(maskAddress(prefix.address.bytes, bits))))
    }
  }

  contains(bytes: Uint8Array): boolean {
    for (const [bits, networks] of this.#networks)
      if (networks.has(formatAddress(maskAddress(bytes, bits)))) return true
    return false
  }
}
