/** While the activator is beside the pods, it also gets a share of the connections between the cluster's own pods. Pure. */
import { equalJson } from '../../machinery/equality.ts'
import { toHostCidr } from '../../machinery/ip.ts'
import type { IsolationPolicy } from '../../syncer/policy/isolation.ts'
import type { Peer, PolicySpec } from '../../syncer/policy/network-isolation.ts'
import { isInIpBlock, MANAGER_PODS } from '../../syncer/resources/network-policy.ts'

/**
 * Lets the pods of an isolated cluster connect to its own ports of the activator.
 * @param addresses those of a manager that is not a pod
 */
export function allowActivator(
  isolation: IsolationPolicy,
  ports: readonly number[],
  addresses: readonly string[],
): IsolationPolicy {
  const { networkPolicy } = isolation
  if (networkPolicy === undefined || ports.length === 0) return isolation
  const rule = {
    to: [MANAGER_PODS, ...addresses.map((address) => ({ ipBlock: { cidr: toHostCidr(address) } }))],
    ports: ports.map((port) => ({ protocol: 'TCP' as const, port })),
  }
  return { ...isolation, networkPolicy: { ...networkPolicy, egress: [...(networkPolicy.egress ?? []), rule] } }
}

/** Whether a NetworkPolicy on the host lets its pods connect to a port of the manager. */
export function allowsEgressToManager(
  { egress = [] }: PolicySpec,
  addresses: readonly string[],
  port: number,
): boolean {
  const isManager = ({ ipBlock, podSelector }: Peer): boolean =>
    ipBlock === undefined
      ? equalJson(podSelector, MANAGER_PODS.podSelector)
      : addresses.some((address) => isInIpBlock(address, ipBlock))
  return egress.some(
    ({ to = [], ports = [] }) =>
      (to.length === 0 || to.some(isManager)) &&
      (ports.length === 0 ||
        ports.some(({ protocol = 'TCP', port: first, endPort }) => {
          if (protocol !== 'TCP' || typeof first === 'string') return false
          return first === undefined || (first <= port && port <= (endPort ?? first))
        })),
  )
}
