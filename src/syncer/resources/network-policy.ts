/**
 * Translates NetworkPolicies so that they allow the same traffic for the tenant's pods on the host. Other tenants' pods
 * count as outside the cluster: selectors never match them, but IP blocks and rules without peers do. The tests compare
 * both clusters with a model of the semantics, for random policies and pods.
 *
 * A namespace selector becomes a list of names, which is updated when namespace labels change. A rule that allows DNS
 * or the API server is extended to the addresses where the manager serves them. Only the host's network plugin enforces
 * policies.
 *
 * Network isolation (`spec.isolation.networkPolicy`) also consists of policies. Policies are additive, so each tenant
 * policy is narrowed to what isolation allows, and the isolation policies that allow traffic select only the pods that
 * no tenant policy selects.
 */
import { resources } from '../../client/resources.ts'
import { isInRange } from '../../machinery/ip.ts'
import type { StringMap } from '../../machinery/object.ts'
import { labelSelectorOf, matchesLabels } from '../../machinery/selector/labels.ts'
import type { NetworkPolicy, Pod } from '../../machinery/types/kinds.ts'
import type { Descriptor, Placement, TenantView, Translation, ControlPlaneEndpoint } from '../types.ts'
import { mergeDiff } from '../translate/merge-patch.ts'
import type { Fields } from '../policy/fields.ts'
import { DOMAIN, labels } from '../identity.ts'
import { translateSelector, type LabelSelector } from '../translate/metadata.ts'
import { covers, type IpBlock } from '../policy/ip-blocks.ts'
import {
  getAllowedEgress,
  getAllowedIngress,
  intersectTraffic,
  POLICY_DIRECTIONS_LABEL,
  type AllowedTraffic,
  type Peer,
  type Port,
  type PolicySpec,
} from '../policy/network-isolation.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import { ITEM_STEPS } from '../translate/budget.ts'

const RULES_COST: Cost = {
  cause: 'translating the rules and peers in spec.ingress and spec.egress',
  fix: 'use fewer rules, peers and exceptions, or split the policy',
}

export const NETWORK_POLICY_FIELDS: Fields = {
  NetworkPolicySpec: { copied: 'podSelector ingress egress policyTypes' },
  NetworkPolicyIngressRule: { copied: 'ports from' },
  NetworkPolicyEgressRule: { copied: 'ports to' },
  NetworkPolicyPeer: { copied: 'podSelector namespaceSelector ipBlock' },
  IPBlock: { copied: 'cidr except' },
  NetworkPolicyPort: { copied: 'protocol port endPort' },
  LabelSelector: { copied: 'matchLabels matchExpressions' },
  LabelSelectorRequirement: { copied: 'key operator values' },
}

/** The maximum number of namespace names in one policy, because the host limits the size of an object. */
export const MAX_POLICY_NAMESPACES = 5000
const RULE_STEPS = 16 * ITEM_STEPS

/** The namespace and labels by which charts and manuals select the cluster DNS pods. */
const DNS_PODS = { namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } } as const
/** The ports that clients and policies assume for an API server. */
const API_PORTS: readonly number[] = [443, 6443]
/** Ports of the DNS server and the API server at their cluster IPs. */
const SERVICE_PORTS = { dns: 53, api: 443 } as const
/** Selects the manager's pods in any namespace. A tenant's pod cannot have this label. */
export const MANAGER_PODS: Peer = {
  namespaceSelector: {},
  podSelector: { matchLabels: { [`${DOMAIN}/component`]: 'manager' } },
}

/** Selects the manager's pods and the DNS pods. Each virtual cluster has the same DNS port on all of them. */
const DNS_SERVER_PODS: Peer = {
  namespaceSelector: {},
  podSelector: { matchExpressions: [{ key: `${DOMAIN}/component`, operator: 'In', values: ['dns', 'manager'] }] },
}

const NAMESPACE_NAME_LABEL = 'kubernetes.io/metadata.name'
const NAMESPACE_LABEL = 'vcluster.loft.sh/namespace'

/**
 * The isolation policies of each namespace, with the direction in which each allows traffic. The first selects all pods
 * and allows nothing, so every pod stays isolated whatever happens to the tenant's policies. The names are invalid in
 * Kubernetes, so no tenant object has them.
 */
export const ISOLATION_POLICIES = {
  'isolation:closed': [],
  'isolation:ingress': ['Ingress'],
  'isolation:egress': ['Egress'],
} as const satisfies Record<string, readonly string[]>

const isIsolationPolicyName = (name: string): name is keyof typeof ISOLATION_POLICIES =>
  Object.hasOwn(ISOLATION_POLICIES, name)

export function createIsolationPolicy(
  namespace: string,
  name: keyof typeof ISOLATION_POLICIES,
  uid: string,
): NetworkPolicy {
  const [opens] = ISOLATION_POLICIES[name]
  const spec: NetworkPolicy['spec'] = {
    podSelector: {},
    policyTypes: opens === undefined ? ['Ingress', 'Egress'] : [opens],
    ...(opens === 'Ingress' && { ingress: [{}] }),
    ...(opens === 'Egress' && { egress: [{}] }),
  }
  const metadata = { name, namespace, uid: `${uid}-${name.replace(':', '-')}`, resourceVersion: '0' }
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec }
}

/** The isolation policies as generated objects: see `GeneratedObjects` in traits.ts. */
export const isolationPolicies = {
  has: isIsolationPolicyName,
  build(namespace: string, name: string, view: TenantView): NetworkPolicy | undefined {
    const isNeeded = view.isolation.networkPolicy !== undefined && view.hasNamespace(namespace)
    return isNeeded && isIsolationPolicyName(name) ? createIsolationPolicy(namespace, name, view.tenant.uid) : undefined
  },
  // The names are invalid for tenant objects, and therefore on the host too.
  getHostName: (placement: Placement, namespace: string, name: string, isFallback: boolean): string =>
    placement.generatedName(namespace, `${name.replace(':', '-')}${isFallback ? '-again' : ''}`),
}

/** Returns the directions in which the tenant's policies select a pod, as a label value. */
export function getPolicyDirections(pod: Pod, policies: readonly NetworkPolicy[]): string {
  const own = policies.map(({ spec }): PolicySpec => spec)
  const selecting = own.filter(({ podSelector = {} }) =>
    matchesLabels(labelSelectorOf(podSelector), pod.metadata.labels),
  )
  const by = (type: 'Ingress' | 'Egress'): boolean =>
    selecting.some(({ policyTypes = ['Ingress'] }) => policyTypes.includes(type))
  return by('Ingress') ? (by('Egress') ? 'both' : 'ingress') : by('Egress') ? 'egress' : 'none'
}

/** Selects the pods that no tenant policy selects for a direction. */
function selectPodsWithoutPolicy(type: 'Ingress' | 'Egress'): NonNullable<LabelSelector['matchExpressions']>[number] {
  return { key: POLICY_DIRECTIONS_LABEL, operator: 'NotIn', values: ['both', type.toLowerCase()] }
}

export const networkPolicies: Descriptor<NetworkPolicy> = {
  kind: 'NetworkPolicy',
  resource: resources.networkpolicies,
  fieldTable: { fields: NETWORK_POLICY_FIELDS, type: 'io.k8s.api.networking.v1.NetworkPolicySpec', at: 'spec' },
  explanation: {
    changeReasons: [
      [/^spec\b/, 'namespaces, pods and servers of the virtual cluster are translated to their host names and labels'],
    ],
  },

  toHost(policy, view): Translation {
    const { placement } = view.tenant
    const namespace = policy.metadata.namespace!
    const spec: PolicySpec = policy.spec ?? {}
    const peers = new PeerTranslator(view, namespace)
    const { podSelector = {}, policyTypes = ['Ingress'] } = spec
    const ingress = (spec.ingress ?? []).flatMap((rule) => peers.translateRule('from', rule.from, rule.ports))
    const egress = (spec.egress ?? []).flatMap((rule) => [
      ...peers.translateRule('to', rule.to, rule.ports),
      ...buildControlPlaneRules(rule, namespace, view),
      ...buildHostServiceRules(rule, namespace, view),
    ])
    const name = policy.metadata.name!
    const selected = selectTenantPods(view, podSelector, placement.labels(namespace))
    const others = isIsolationPolicyName(name) ? ISOLATION_POLICIES[name].map(selectPodsWithoutPolicy) : []
    return {
      object: {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: placement.name(namespace, name), namespace: placement.namespace(namespace) },
        spec: {
          podSelector: others.length === 0 ? selected : { ...selected, matchExpressions: others },
          policyTypes,
          // API servers drop empty lists.
          ...(ingress.length > 0 && { ingress }),
          ...(egress.length > 0 && { egress }),
        } satisfies PolicySpec,
      },
      warnings: [
        ...peers.droppedSelectors.map(
          (selector) =>
            `a namespaceSelector is ignored and allows no traffic, because the policy would list more than ${MAX_POLICY_NAMESPACES} namespaces on the host; narrow the selector: ${JSON.stringify(selector).slice(0, 200)}`,
        ),
        ...peers.blockedCidrs.map(
          (cidr) =>
            `the ipBlock ${cidr} allows no traffic: network isolation blocks these addresses for this virtual cluster; use a podSelector or namespaceSelector to allow your own pods`,
        ),
      ],
    }
  },

  buildPatch(desired, host) {
    const spec = mergeDiff(host.spec ?? {}, desired.spec)
    return spec === undefined ? undefined : { type: 'merge', body: { spec } }
  },

  // Deleting the policy would open the pods that it selects.
  buildClosingPatch: ({ spec }) =>
    (spec?.ingress ?? spec?.egress) === undefined ? undefined : { spec: { ingress: null, egress: null } },
}

/** Whether the translation of a policy depends on the tenant's namespaces and their labels. */
export function usesNamespaceSelector({ spec }: NetworkPolicy): boolean {
  const { ingress = [], egress = [] }: PolicySpec = spec ?? {}
  const all = [...ingress.flatMap(({ from = [] }) => from), ...egress.flatMap(({ to = [] }) => to)]
  return all.some(({ namespaceSelector }) => namespaceSelector !== undefined && !isEmpty(namespaceSelector))
}

/** Translates a pod selector and restricts it to this tenant's pods. */
function selectTenantPods(view: TenantView, selector: LabelSelector, more: StringMap): LabelSelector {
  const own = translateSelector(view, selector)
  return { ...own, matchLabels: { ...own.matchLabels, ...more, [labels.cluster]: view.tenant.uid } }
}

/** Translates the peers of one policy's rules. */
class PeerTranslator {
  readonly #view: TenantView
  readonly #namespace: string
  #names = 0
  /** Namespace selectors that were dropped because they match too many namespaces. */
  readonly droppedSelectors: LabelSelector[] = []
  /** IP blocks that network isolation blocks entirely. */
  readonly blockedCidrs: string[] = []
  readonly #openings: Readonly<Record<'from' | 'to', readonly AllowedTraffic[]>> | undefined

  constructor(view: TenantView, namespace: string) {
    this.#view = view
    this.#namespace = namespace
    const { networkPolicy: isolation } = view.isolation
    if (isolation === undefined) return
    const hasDnsServer = view.servers.some(({ role }) => role === 'dns')
    this.#openings = {
      from: getAllowedIngress(isolation, view.hostAddresses),
      to: [
        ...getAllowedEgress(isolation, view.hostAddresses, hasDnsServer),
        ...view.hostServices.flatMap(({ traffic }) => traffic),
      ],
    }
  }

  /**
   * Returns the host rules for these peers. Returns no rule if no peer remains, because an empty list allows all peers.
   */
  translateRule(side: 'from' | 'to', peers: readonly Peer[] = [], ports?: readonly Port[]): readonly PolicyRule[] {
    // An address range is parsed a few times, and a rule may gain those for the control plane.
    const count = peers.reduce((sum, { ipBlock }) => sum + 1 + (ipBlock?.except?.length ?? 0), 1)
    chargeWork(count * RULE_STEPS, RULES_COST)
    const withPorts = ports === undefined ? {} : { ports }
    const openings = this.#openings?.[side]
    if (openings === undefined) {
      if (peers.length === 0) return [withPorts]
      const own = peers.map((peer) => this.#translatePeer(peer)).filter((peer) => peer !== undefined)
      return own.length === 0 ? [] : [{ [side]: own, ...withPorts }]
    }
    const { hostAddresses } = this.#view
    const blocks = peers.flatMap(({ ipBlock }) => ipBlock ?? [])
    const allowsAllPods = peers.length === 0 || blocks.some((block) => covers(block, hostAddresses.pods))
    const own = [
      ...peers.filter(({ ipBlock }) => ipBlock === undefined),
      ...(allowsAllPods ? [{ namespaceSelector: {} }] : []),
    ]
      .map((peer) => this.#translatePeer(peer))
      .filter((peer) => peer !== undefined)
    const others = (which: readonly IpBlock[] | undefined) =>
      openings.flatMap((opening) => intersectTraffic(opening, which, ports, hostAddresses) ?? [])
    for (const block of blocks) if (others([block]).length === 0) this.blockedCidrs.push(block.cidr)
    return [
      ...(own.length === 0 ? [] : [{ [side]: own, ...withPorts }]),
      ...(peers.length === 0 || blocks.length > 0 ? others(peers.length === 0 ? undefined : blocks) : []).map(
        (opening) => ({ [side]: opening.peers, ...(opening.ports !== undefined && { ports: opening.ports }) }),
      ),
    ]
  }

  #translatePeer({ podSelector = {}, namespaceSelector, ipBlock }: Peer): Peer | undefined {
    if (ipBlock !== undefined) return { ipBlock }
    const { placement, uid } = this.#view.tenant
    if (namespaceSelector === undefined)
      return { podSelector: selectTenantPods(this.#view, podSelector, placement.labels(this.#namespace)) }
    const { [NAMESPACE_LABEL]: _, ...everywhere } = placement.labels(this.#namespace)
    const pods = selectTenantPods(this.#view, podSelector, everywhere)
    const single = placement.mode === 'single'
    if (isEmpty(namespaceSelector))
      return single
        ? { podSelector: pods }
        : { podSelector: pods, namespaceSelector: { matchLabels: { [labels.cluster]: uid } } }
    const names = this.#view.selectNamespaces(namespaceSelector)
    if (names.length === 0) return undefined
    this.#names += names.length
    if (this.#names > MAX_POLICY_NAMESPACES) {
      this.droppedSelectors.push(namespaceSelector)
      return undefined
    }
    if (single) {
      const byLabel = { key: NAMESPACE_LABEL, operator: 'In', values: names }
      return { podSelector: { ...pods, matchExpressions: [...(pods.matchExpressions ?? []), byLabel] } }
    }
    const byName = { key: NAMESPACE_NAME_LABEL, operator: 'In', values: names.map((name) => placement.namespace(name)) }
    return { podSelector: pods, namespaceSelector: { matchExpressions: [byName] } }
  }
}

function isEmpty({ matchLabels = {}, matchExpressions = [] }: LabelSelector): boolean {
  return Object.keys(matchLabels).length + matchExpressions.length === 0
}

type EgressRule = NonNullable<PolicySpec['egress']>[number]
type PolicyRule = EgressRule & NonNullable<PolicySpec['ingress']>[number]

/**
 * Returns the extra rules that let pods reach the virtual cluster's API server or DNS server, if `rule` allows them.
 */
function buildControlPlaneRules(rule: EgressRule, namespace: string, view: TenantView): readonly EgressRule[] {
  // The rule already allows all traffic.
  if (view.isolation.networkPolicy === undefined && (rule.to ?? []).length + (rule.ports ?? []).length === 0) return []
  const allowsEverywhere = (protocol: string, port: number): boolean =>
    view.isolation.networkPolicy === undefined &&
    (rule.to ?? []).length === 0 &&
    (rule.ports ?? []).some((one) => (one.protocol ?? 'TCP') === protocol && one.port === port)
  return view.servers
    .filter((server) => matchesServerPort(rule.ports, server) && matchesServerPeer(rule.to, server, namespace, view))
    .flatMap(({ role, addresses, arePods, clusterIPs, protocol, port }) => [
      {
        // A rule for a pod's address would outlast the pod while the manager is down.
        to:
          arePods === true
            ? [role === 'dns' ? DNS_SERVER_PODS : MANAGER_PODS]
            : [MANAGER_PODS, ...addresses.map(toPeer)],
        ports: [{ protocol, port }],
      },
      // The Amazon VPC CNI checks egress before the cluster IP is translated. An empty list of peers would allow all.
      ...(clusterIPs.length === 0 || allowsEverywhere(protocol, SERVICE_PORTS[role])
        ? []
        : [{ to: clusterIPs.map(toPeer), ports: [{ protocol, port: SERVICE_PORTS[role] }] }]),
    ])
}

/** For the selectors of a tenant's policy, the endpoints of a host Service are pods without labels in its namespace. */
function buildHostServiceRules(
  { to = [], ports }: EgressRule,
  namespace: string,
  view: TenantView,
): readonly EgressRule[] {
  chargeWork(view.hostServices.length * (1 + to.length) * ITEM_STEPS, RULES_COST)
  const isSelected = (target: string): boolean =>
    to.some(({ ipBlock, podSelector = {}, namespaceSelector }) => {
      if (ipBlock !== undefined || !matchesLabels(labelSelectorOf(podSelector), {})) return false
      return namespaceSelector === undefined ? namespace === target : view.selectsNamespace(namespaceSelector, target)
    })
  return view.hostServices
    .flatMap((service) => (isSelected(service.namespace) ? service.traffic : []))
    .flatMap((traffic) => intersectTraffic(traffic, undefined, ports, view.hostAddresses) ?? [])
    .map((allowed) => ({ to: allowed.peers, ports: allowed.ports! }))
}

const toPeer = (address: string): Peer => ({ ipBlock: { cidr: `${address}/${address.includes(':') ? 128 : 32}` } })

function matchesServerPort(
  ports: readonly Port[] = [],
  { role, protocol, portName, port: real }: ControlPlaneEndpoint,
): boolean {
  if (ports.length === 0) return true
  const known = role === 'dns' ? [53, real] : [...API_PORTS, real]
  return ports.some(({ protocol: wanted = 'TCP', port, endPort }) => {
    if (wanted !== protocol) return false
    if (port === undefined || port === portName) return true
    return typeof port === 'number' && known.some((one) => one >= port && one <= (endPort ?? port))
  })
}

function matchesServerPeer(
  peers: readonly Peer[] = [],
  server: ControlPlaneEndpoint,
  namespace: string,
  view: TenantView,
): boolean {
  if (peers.length === 0) return true
  return peers.some(({ ipBlock, podSelector = {}, namespaceSelector }) => {
    if (ipBlock !== undefined)
      return [...server.clusterIPs, ...server.addresses].some((address) => isInIpBlock(address, ipBlock))
    if (server.role !== 'dns' || !matchesLabels(labelSelectorOf(podSelector), DNS_PODS.labels)) return false
    if (namespaceSelector === undefined) return namespace === DNS_PODS.namespace
    return view.selectsNamespace(namespaceSelector, DNS_PODS.namespace)
  })
}

/** Whether an address is in a block. */
export function isInIpBlock(address: string, { cidr, except = [] }: NonNullable<Peer['ipBlock']>): boolean {
  return isInRange(address, cidr) && !except.some((range) => isInRange(address, range))
}
