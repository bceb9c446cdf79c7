/** Fixed addresses that a tenant requests. Nodes send all traffic for such an address to the tenant, also that of other pods. */
import { SENSITIVE_RANGES } from '../../../apiserver/dial/egress-policy.ts'
import { isInRange } from '../../../machinery/ip.ts'
import type { TenantView } from '../../types.ts'

/**
 * Returns why a tenant may not use an address, as the predicate of a sentence about the field, or undefined if it may.
 */
export function checkRequestedAddress({ rules }: TenantView, address: string): string | undefined {
  if (rules.addresses.some((range) => isInRange(address, range))) return undefined
  const offered = rules.addresses.join(', ') || 'none'
  return `requests the address ${address}, which the host administrator does not offer (rule addresses): remove it to get an assigned address; offered: ${offered}`
}

/**
 * The same for `spec.loadBalancerIP`. The host's load balancer decides which addresses it assigns, so without the rule only
 * those of the host's nodes, API servers and Services, and loopback, link-local and metadata addresses, are rejected.
 */
export function checkLoadBalancerIp(view: TenantView, address: string): string | undefined {
  if (view.rules.addresses.length > 0) return checkRequestedAddress(view, address)
  if (![...view.hostAddresses.own, ...SENSITIVE_RANGES].some((range) => isInRange(address, range))) return undefined
  return `requests the address ${address}, which belongs to the host cluster: remove it to get an assigned address`
}
