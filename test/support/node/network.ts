/**
 * The network of a cluster's machines: a single link. With one node, both ends are on its machine, which gives it
 * addresses but no route out. A second node takes over the free end.
 */
import type { Machine } from './machine.ts'

export type Family = 'IPv4' | 'IPv6'

/** The node's index in its cluster. The control plane runs on the first. */
export type Position = 0 | 1

interface Place {
  readonly address: string
  /** The pod CIDR that controllers allocate to the node, in the order in which nodes join. */
  readonly pods: string
}

interface Plan {
  /** The addresses of each node. */
  readonly nodes: readonly [Place, Place]
  /** Length of the prefix of the nodes' network. */
  readonly prefix: number
  /** The default gateway, an address that no interface has. */
  readonly gateway: string
  /** The pod CIDR that covers all nodes. */
  readonly pods: string
  readonly services: string
  /** Services with a fixed cluster IP: the API server and DNS. */
  readonly kubernetes: string
  readonly dns: string
  readonly everything: string
}

/** The addresses of a cluster, by IP family. */
export const NETWORK: Readonly<Record<Family, Plan>> = {
  IPv4: {
    nodes: [
      { address: '10.88.0.1', pods: '10.244.0.0/24' },
      { address: '10.88.0.3', pods: '10.244.1.0/24' },
    ],
    prefix: 24,
    gateway: '10.88.0.2',
    pods: '10.244.0.0/16',
    services: '10.96.0.0/16',
    kubernetes: '10.96.0.1',
    dns: '10.96.0.10',
    everything: '0.0.0.0/0',
  },
  IPv6: {
    nodes: [
      { address: 'fd88::1', pods: 'fd44::/64' },
      { address: 'fd88::3', pods: 'fd44:0:0:1::/64' },
    ],
    prefix: 64,
    gateway: 'fd88::2',
    pods: 'fd44::/56',
    services: 'fd96::/112',
    kubernetes: 'fd96::1',
    dns: 'fd96::a',
    everything: '::/0',
  },
}

/** Formats an address for use in a URL. */
export const inUrl = (address: string): string => (address.includes(':') ? `[${address}]` : address)

export async function bringUp(machine: Machine, families: readonly Family[]): Promise<void> {
  // Kubelet and API server look for the link of the default route; the packets that take it are dropped.
  const links = ['link add node0 type veth peer name node0-end', 'link set node0-end up']
  await addresses(machine, families, 0, links)
}

/**
 * Sets up the network of a second node's machine, as the other end of the first one's link.
 * @param routed whether to add routes between the pods of both nodes; otherwise a network plug-in does that
 */
export async function connect(
  first: Machine,
  second: Machine,
  families: readonly Family[],
  routed: boolean,
): Promise<void> {
  await first.giveLink('node0-end', second)
  await addresses(second, families, 1, ['link set node0-end name node0'])
  if (!routed) return
  for (const [machine, other] of [
    [first, 1],
    [second, 0],
  ] as const) {
    const routes = families.map((family) => {
      const { address, pods } = NETWORK[family].nodes[other]
      return `route add ${pods} via ${address}`
    })
    await machine.run('ip', ['-batch', '-'], { input: routes.join('\n') })
  }
}

/** @param links the `ip` commands that create the link `node0` */
async function addresses(
  machine: Machine,
  families: readonly Family[],
  position: Position,
  links: readonly string[],
): Promise<void> {
  const commands = [
    'link set lo up',
    ...links,
    'link set node0 up',
    ...families.flatMap((family) => {
      const { nodes, prefix, gateway } = NETWORK[family]
      // The address cannot be in use, so duplicate address detection is skipped.
      const sure = family === 'IPv6' ? ' nodad' : ''
      return [
        `address add ${nodes[position].address}/${prefix} dev node0${sure}`,
        `route add default via ${gateway} dev node0`,
      ]
    }),
  ]
  const settings = ['net.ipv4.ip_forward=1', 'net.ipv4.icmp_ratelimit=0']
  if (families.includes('IPv6')) settings.push('net.ipv6.conf.all.forwarding=1', 'net.ipv6.conf.default.accept_dad=0')
  await machine.run('sysctl', ['-qw', ...settings])
  await machine.run('ip', ['-batch', '-'], { input: commands.join('\n') })
  // Without the kernel module, traffic between pods of one node bypasses the rules. Few Services need it.
  await machine.run('sysctl', ['-qew', 'net.bridge.bridge-nf-call-iptables=1', 'net.bridge.bridge-nf-call-ip6tables=1'])
}
