/**
 * Decides the endpoints of a virtual cluster's EndpointSlices, from the view of one DNS pod. Pure.
 *
 * The DNS pods need no leader, because their decisions converge: a pod adds only itself, and only while the host reports it
 * as ready; it removes another pod only when the host no longer does, or once after it has lost that pod's connection.
 */
import type { Endpoint } from '../../../machinery/types/kinds.ts'

export interface DnsSliceFacts {
  /** This pod's endpoint in the slice's IP family. */
  readonly own: Endpoint | undefined
  /** `serving`: ready and not terminating. `standby`: starting, unready or draining. `exiting`: about to stop listening. */
  readonly phase: 'serving' | 'standby' | 'exiting'
  /** What this pod serves on the slice's port. */
  readonly zone: 'this' | 'none' | 'other'
  /** Whether another DNS pod answers at the address. */
  isDnsPod(address: string): boolean
  isManager(address: string): boolean
}

export function planDnsEndpoints(current: readonly Endpoint[], facts: DnsSliceFacts): readonly Endpoint[] {
  const { own, phase, zone } = facts
  const isOwn = ({ addresses }: Endpoint): boolean => addresses[0] === own?.addresses[0]
  if (own !== undefined && phase === 'serving' && zone === 'this') {
    const pods = current.filter((endpoint) => !isOwn(endpoint) && facts.isDnsPod(endpoint.addresses[0]!))
    // All pods must agree on the order, or each would rewrite the slice.
    return [...pods, own].toSorted((a, b) => (a.addresses[0]! < b.addresses[0]! ? -1 : 1))
  }
  const others = current.filter(
    (endpoint) =>
      !isOwn(endpoint) && (facts.isDnsPod(endpoint.addresses[0]!) || facts.isManager(endpoint.addresses[0]!)),
  )
  // The last server stays. Even without the zone it forwards external names, and some versions of kube-proxy keep stale
  // UDP flows of a Service without endpoints.
  return others.length > 0 || phase === 'exiting' || zone === 'other' ? others : current.filter(isOwn)
}
