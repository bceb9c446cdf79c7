/**
 * What the wall around a tenant's network lets through beside its own pods: `spec.isolation.networkPolicy`. All that its own
 * policies let through lies within.
 */
import type { Peer, PolicySpec, Port } from '../resources/network-policy.ts'
import { DOMAIN, labels } from '../identity.ts'
import { common, covers, without, type Block } from './ip-blocks.ts'
import { PRIVATE, type HostAddresses } from '../host/addresses.ts'

type Rules<Side extends 'ingress' | 'egress'> = NonNullable<PolicySpec[Side]>

export interface NetworkWall {
  /** @default true, where anything is said */
  readonly enabled?: boolean
  /** Where pods may go outside of the host cluster. */
  readonly publicEgress?: {
    /** @default true */
    readonly enabled?: boolean
    /** @default all addresses */
    readonly cidr?: string
    /** Beside the host's own addresses. @default private ones, and those of a link, as of metadata services */
    readonly except?: readonly string[]
  }
  /** Who may reach its pods besides, as in a NetworkPolicy of the host. */
  readonly ingress?: Rules<'ingress'>
  /** What its pods may reach besides. */
  readonly egress?: Rules<'egress'>
}

export interface Opening {
  readonly peers: readonly Peer[]
  /** @default all */
  readonly ports?: readonly Port[]
}

const EVERYTHING = ['0.0.0.0/0', '::/0'] as const
/** Private networks, this machine itself, and its link with the metadata service of clouds. */
const CLOSED = [...PRIVATE, '127.0.0.0/8', '169.254.0.0/16', '::1/128', 'fe80::/10']
const ANYBODY: readonly Peer[] = [{ namespaceSelector: {} }, ...EVERYTHING.map((cidr) => ({ ipBlock: { cidr } }))]
/** The host's own: ingress controllers, monitoring, whoever calls webhooks. */
const HOST_PODS: Peer = {
  namespaceSelector: {},
  podSelector: { matchExpressions: [{ key: labels.cluster, operator: 'DoesNotExist' }] },
}
const HOST_NAMES: Opening = {
  peers: [
    {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } },
      podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } },
    },
  ],
  ports: (['UDP', 'TCP'] as const).map((protocol) => ({ protocol, port: 53 })),
}

/** Who gets in: all but other tenants' pods. */
export function ingressOpenings({ ingress = [] }: NetworkWall, host: HostAddresses): readonly Opening[] {
  const outside = EVERYTHING.map((cidr) => without(cidr, host.pods)).filter((block) => block !== undefined)
  const machines = host.nodes.map((cidr) => ({ ipBlock: { cidr } }))
  const peers = [HOST_PODS, ...outside.map((ipBlock) => ({ ipBlock })), ...machines]
  return [{ peers }, ...ingress.map(({ from, ports }) => opening(from, ports))]
}

/**
 * Where pods get to: out of the host's networks.
 *
 * @param named whether the virtual cluster has a name server of its own
 */
export function egressOpenings(
  { publicEgress = {}, egress = [] }: NetworkWall,
  host: HostAddresses,
  named: boolean,
): readonly Opening[] {
  const { enabled = true, cidr, except = CLOSED } = publicEgress
  const blocks = enabled
    ? (cidr === undefined ? EVERYTHING : [cidr]).map((one) => without(one, [...except, ...host.own]))
    : []
  const peers = blocks.filter((block) => block !== undefined).map((ipBlock) => ({ ipBlock }))
  return [
    ...(peers.length > 0 ? [{ peers }] : []),
    ...(named ? [] : [HOST_NAMES]),
    ...egress.map(({ to, ports }) => opening(to, ports)),
  ]
}

const opening = (peers: readonly Peer[] = [], ports: readonly Port[] = []): Opening => ({
  peers: peers.length === 0 ? ANYBODY : peers,
  ...(ports.length > 0 && { ports }),
})

/**
 * The part of an opening that a tenant's rule lets through, too. `undefined`: nothing.
 *
 * @param blocks those of the rule; `undefined`: it is for everybody
 */
export function narrowed(
  { peers, ports: open }: Opening,
  blocks: readonly Block[] | undefined,
  ports: readonly Port[] | undefined,
  host: HostAddresses,
): Opening | undefined {
  const both = commonPorts(open, ports)
  if (both?.length === 0) return undefined
  const left =
    blocks === undefined
      ? peers
      : peers.flatMap((peer): readonly Peer[] => {
          if (peer.ipBlock === undefined) return blocks.some((block) => covers(block, host.pods)) ? [peer] : []
          const own = peer.ipBlock
          return blocks.flatMap((block) => common(block, own) ?? []).map((ipBlock) => ({ ipBlock }))
        })
  return left.length === 0 ? undefined : { peers: left, ...(both !== undefined && { ports: both }) }
}

/** `undefined`: all of them; an empty list: none. */
function commonPorts(a: readonly Port[] = [], b: readonly Port[] = []): readonly Port[] | undefined {
  if (a.length + b.length === 0) return undefined
  if (a.length === 0) return b
  if (b.length === 0) return a
  return a.flatMap((one) => b.flatMap((other) => commonPort(one, other) ?? []))
}

function commonPort(a: Port, b: Port): Port | undefined {
  const { protocol = 'TCP' } = a
  if (protocol !== (b.protocol ?? 'TCP')) return undefined
  if (a.port === undefined) return b
  if (b.port === undefined) return a
  // What a name means is each pod's own matter.
  if (typeof a.port !== 'number' || typeof b.port !== 'number') return a.port === b.port ? a : undefined
  const port = Math.max(a.port, b.port)
  const endPort = Math.min(a.endPort ?? a.port, b.endPort ?? b.port)
  return endPort < port ? undefined : { protocol, port, ...(endPort > port && { endPort }) }
}

/** On pods of a tenant with such a wall: for which directions its own policies select them. */
export const POLICED = `${DOMAIN}/policies`
