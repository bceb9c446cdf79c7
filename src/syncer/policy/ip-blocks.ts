/** Set operations on NetworkPolicy IP blocks: a CIDR minus exceptions. Any two CIDRs are either nested or disjoint. */
import { formatAddress, maskAddress, parsePrefix } from '../../machinery/ip.ts'
import { BoundedCache } from '../../machinery/bounded-cache.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'

const BLOCKS_COST: Cost = {
  cause: 'intersecting each ipBlock with the addresses that network isolation allows',
  fix: 'use fewer blocks and exceptions, or split the policy',
}

export interface IpBlock {
  readonly cidr: string
  readonly except?: readonly string[]
}

/** The steps of one comparison of two ranges. */
const COMPARISON_STEPS = 4
const MAX_CACHED_PATHS = 16_384

const paths = new BoundedCache<string, string>(MAX_CACHED_PATHS)

/** Returns the IP family and the prefix bits of a CIDR, so that a range starts with each range that contains it. Empty if invalid. */
function toPath(cidr: string): string {
  const known = paths.get(cidr)
  if (known !== undefined) return known
  const prefix = parsePrefix(cidr)
  if (prefix === undefined) return ''
  const { bytes } = prefix.address
  let bits = ''
  for (const byte of bytes) bits += byte.toString(2).padStart(8, '0')
  return paths.set(cidr, `${bytes.length}:${bits.slice(0, prefix.bits).padEnd(prefix.bits, '0')}`, 1)
}

const isWithin = (inner: string, outer: string): boolean => outer !== '' && inner.startsWith(outer)

function contains(outer: string, inner: string): boolean {
  chargeWork(COMPARISON_STEPS, BLOCKS_COST)
  return isWithin(toPath(inner), toPath(outer))
}

/** Returns the intersection of two blocks, or undefined if it is empty. */
export function intersectBlocks(a: IpBlock, b: IpBlock): IpBlock | undefined {
  const cidr = contains(a.cidr, b.cidr) ? b.cidr : contains(b.cidr, a.cidr) ? a.cidr : undefined
  return cidr === undefined ? undefined : subtractRanges(cidr, [...(a.except ?? []), ...(b.except ?? [])])
}

/** Returns a CIDR minus the given ranges, with no exception nested in another. Returns undefined if nothing is left. */
export function subtractRanges(cidr: string, ranges: readonly string[]): IpBlock | undefined {
  chargeWork(ranges.length * COMPARISON_STEPS, BLOCKS_COST)
  const whole = toPath(cidr)
  // By path, so that one of two spellings of a range stays.
  const inside = new Map<string, string>()
  for (const range of ranges) {
    const path = toPath(range)
    if (isWithin(whole, path)) return undefined
    if (isWithin(path, whole) && !inside.has(path)) inside.set(path, range)
  }
  chargeWork(inside.size * 10 * COMPARISON_STEPS, BLOCKS_COST)
  // In this order, a range follows the outermost one that contains it.
  let outer = ''
  for (const path of [...inside.keys()].sort()) {
    if (isWithin(path, outer)) inside.delete(path)
    else outer = path
  }
  return inside.size === 0 ? { cidr } : { cidr, except: [...inside.values()] }
}

/** Whether a block contains all the ranges of its IP family. False if there is no such range. */
export function covers({ cidr, except = [] }: IpBlock, ranges: readonly string[]): boolean {
  chargeWork(ranges.length + except.length * COMPARISON_STEPS, BLOCKS_COST)
  const family = ranges.filter((range) => range.includes(':') === cidr.includes(':'))
  const holes = except.map(toPath)
  const whole = (range: string): boolean => {
    if (!contains(cidr, range)) return false
    chargeWork(holes.length * 2, BLOCKS_COST)
    const path = toPath(range)
    return !holes.some((hole) => isWithin(path, hole) || isWithin(hole, path))
  }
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
