/** Validates `serviceCIDR` of a VirtualCluster or of a class. */
import { contains, isCanonicalCidr, parsePrefix } from '../../machinery/ip.ts'
import type { IsolationPolicy } from '../../syncer/policy/isolation.ts'
import { InvalidFieldError } from '../api/errors.ts'

/** The address ranges that are in use on the host. */
export interface HostRanges {
  readonly services: readonly string[]
  readonly nodes: readonly string[]
}

/**
 * A packet that no rule of the node agent matches leaves the pod unchanged, and would reach whatever has its address on
 * the host. The range therefore must not overlap the host's.
 *
 * @param host undefined for a cluster that has already run, which must keep starting when the host's ranges grow
 * @throws InvalidSpecError
 */
export function validateServiceRange(range: string, { services }: IsolationPolicy, host: HostRanges | undefined): void {
  const prefix = parsePrefix(range)
  if (prefix?.address.bytes.length !== 4 || prefix.bits < 8 || prefix.bits > 28 || isCanonicalCidr(range).length > 0)
    throw new InvalidFieldError(
      'serviceCIDR',
      (field) => `${field} is ${JSON.stringify(range)}; it must be an IPv4 range from /8 to /28, such as 10.200.0.0/16`,
    )
  if (services !== 'node')
    throw new InvalidFieldError(
      'serviceCIDR',
      (field) =>
        `${field} needs spec.isolation.services: node, because only the node agent routes addresses that the host does not know`,
      ['isolation'],
    )
  if (host === undefined) return
  if (host.services.length > 0 && host.services.every((one) => one.includes(':')))
    throw new InvalidFieldError(
      'serviceCIDR',
      (field) => `${field} needs a host cluster with IPv4 Services; remove the field`,
    )
  for (const [ranges, what] of [
    [host.services, "the host's Service CIDR"],
    [host.nodes, 'an address or pod CIDR of a host node'],
  ] as const) {
    const other = ranges.find((one) => contains(one, range) || contains(range, one))
    if (other !== undefined)
      throw new InvalidFieldError(
        'serviceCIDR',
        (field) => `${field} ${range} overlaps ${other}, which is ${what}; choose a range that the host does not use`,
      )
  }
}
