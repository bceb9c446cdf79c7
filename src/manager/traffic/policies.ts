/** While the activator is beside the pods, it also gets a share of the connections between the cluster's own pods. Pure. */
import { equalJson } from '../../machinery/equality.ts'
import { toHostCidr } from '../../machinery/ip.ts'
import type { IsolationPolicy } from '../../syncer/policy/isolation.ts'
import type { Peer, PolicySpec, Port } from '../../syncer/policy/network-isolation.ts'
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

interface ManagerPorts {
  readonly addresses: readonly string[]
  /** The first and the last port of each range. */
  readonly ranges: readonly (readonly [number, number])[]
}

/** Cached, because a policy can have many address ranges, and each port of each Service is checked against it. */
const managerPorts = new WeakMap<PolicySpec, ManagerPorts>()

/** Whether a NetworkPolicy on the host lets its pods connect to a port of the manager. */
export function allowsEgressToManager(spec: PolicySpec, addresses: readonly string[], port: number): boolean {
  let known = managerPorts.get(spec)
  if (known?.addresses !== addresses)
    managerPorts.set(spec, (known = { addresses, ranges: listManagerPorts(spec, addresses) }))
  return known.ranges.some(([first, last]) => first <= port && port <= last)
}

function listManagerPorts({ egress = [] }: PolicySpec, addresses: readonly string[]): ManagerPorts['ranges'] {
  const isManager = ({ ipBlock, podSelector }: Peer): boolean =>
    ipBlock === undefined
      ? equalJson(podSelector, MANAGER_PODS.podSelector)
      : addresses.some((address) => isInIpBlock(address, ipBlock))
  return egress
    .filter(({ to = [] }) => to.length === 0 || to.some(isManager))
    .flatMap(({ ports = [] }): readonly Port[] => (ports.length === 0 ? [{}] : ports))
    .flatMap(({ protocol = 'TCP', port, endPort }) =>
      protocol !== 'TCP' || typeof port === 'string' ? [] : [[port ?? 0, endPort ?? port ?? Infinity] as const],
    )
}
