/** A model of NetworkPolicy semantics, for tests that compare a virtual cluster with its host. */
import type { StringMap } from '../../machinery/object.ts'
import { labelSelectorOf, matchesLabels } from '../../machinery/selector/labels.ts'
import { isInIpBlock } from './network-policy.ts'
import type { Peer, PolicySpec, Port } from '../policy/network-isolation.ts'

export interface ModelPod {
  readonly namespace: string
  readonly labels: StringMap
  readonly ip: string
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly port: number }[]
}

/** A peer outside the cluster. */
export interface ExternalPeer {
  readonly ip: string
}

export interface ModelCluster {
  /** Labels by name. */
  readonly namespaces: Readonly<Record<string, StringMap>>
  readonly policies: readonly { readonly namespace: string; readonly spec: PolicySpec }[]
}

export interface Connection {
  readonly from: ModelPod | ExternalPeer
  readonly to: ModelPod | ExternalPeer
  readonly protocol: string
  readonly port: number
}

/** Whether a connection is allowed by both the sender's egress rules and the receiver's ingress rules. */
export function allows(cluster: ModelCluster, connection: Connection): boolean {
  return allowsDirection(cluster, connection, 'Egress') && allowsDirection(cluster, connection, 'Ingress')
}

function allowsDirection(cluster: ModelCluster, connection: Connection, type: 'Ingress' | 'Egress'): boolean {
  const [own, other] = type === 'Ingress' ? [connection.to, connection.from] : [connection.from, connection.to]
  if (!('labels' in own)) return true
  const selecting = cluster.policies.filter(
    ({ namespace, spec }) =>
      namespace === own.namespace && spec.policyTypes!.includes(type) && selects(spec.podSelector, own.labels),
  )
  if (selecting.length === 0) return true
  return selecting.some(({ namespace, spec }) => {
    const rules =
      type === 'Ingress'
        ? (spec.ingress ?? []).map(({ from, ports }) => ({ peers: from, ports }))
        : (spec.egress ?? []).map(({ to, ports }) => ({ peers: to, ports }))
    return rules.some(
      ({ peers = [], ports = [] }) =>
        (peers.length === 0 || peers.some((peer) => isPeer(cluster, peer, namespace, other))) &&
        (ports.length === 0 || ports.some((port) => isPort(port, connection))),
    )
  })
}

function isPeer({ namespaces }: ModelCluster, peer: Peer, own: string, other: ModelPod | ExternalPeer): boolean {
  if (peer.ipBlock !== undefined) return isInIpBlock(other.ip, peer.ipBlock)
  if (!('labels' in other) || !selects(peer.podSelector ?? {}, other.labels)) return false
  return peer.namespaceSelector === undefined
    ? other.namespace === own
    : selects(peer.namespaceSelector, namespaces[other.namespace]!)
}

function isPort({ protocol = 'TCP', port, endPort }: Port, connection: Connection): boolean {
  if (protocol !== connection.protocol) return false
  if (port === undefined) return true
  if (typeof port === 'number') return connection.port >= port && connection.port <= (endPort ?? port)
  const ports = 'labels' in connection.to ? connection.to.ports : []
  return ports.some((one) => one.name === port && one.protocol === protocol && one.port === connection.port)
}

/** Parsed selectors are cached, because each is matched against many pods. */
const parsedSelectors = new WeakMap<object, ReturnType<typeof labelSelectorOf>>()

function selects(selector: PolicySpec['podSelector'], labels: StringMap): boolean {
  if (selector === undefined) return true
  let known = parsedSelectors.get(selector)
  if (known === undefined) parsedSelectors.set(selector, (known = labelSelectorOf(selector)))
  return matchesLabels(known, labels)
}
