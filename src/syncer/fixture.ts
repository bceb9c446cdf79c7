/** Test fixtures for translations: a tenant and its lookups. */
import type { Node } from '../controllers/objects.ts'
import type { Client } from '../client/contract.ts'
import type { KubeObject, StringMap } from '../machinery/object.ts'
import { labelSelectorOf, matchesLabels } from '../machinery/selector/labels.ts'
import type { Tenant, TenantView, LinkedService } from './types.ts'
import { isGranted } from './resources/gateway/grants.ts'
import { hostsOf } from './resources/publishing/host-names.ts'
import { placement } from './translate/placement.ts'
import { defaultRules, type HostRules } from './policy/host-rules.ts'
import { defaultIsolation, type IsolationPolicy } from './policy/isolation.ts'
import type { NetworkPolicy, Pod } from '../machinery/types/generated/kinds.ts'

export interface ViewOptions {
  readonly mode?: 'namespaces' | 'single'
  readonly api?: Tenant['api']
  readonly closed?: readonly string[]
  /** Taints of the host's nodes. */
  readonly taints?: readonly string[]
  readonly rules?: Partial<HostRules>
  readonly isolation?: Partial<IsolationPolicy>
  readonly nameServers?: readonly string[]
  /** The tenant's namespaces and their labels. */
  readonly namespaces?: Readonly<Record<string, StringMap>>
  readonly servers?: TenantView['servers']
  readonly hostServices?: TenantView['hostServices']
  /** @default a cluster with pods in 10.1.0.0/16 */
  readonly hostAddresses?: TenantView['hostAddresses']
  /** NetworkPolicies of the tenant. */
  readonly policies?: readonly KubeObject[]
  /** Services of the tenant. */
  readonly services?: readonly KubeObject[]
  /** Gateways of the tenant. */
  readonly gateways?: readonly KubeObject[]
  /** ReferenceGrants of the tenant. */
  readonly grants?: readonly KubeObject[]
  /** Classes by name, of any kind. */
  readonly classes?: Readonly<Record<string, 'host' | 'own'>>
  /** Priority classes that are offered. */
  readonly priorities?: ReturnType<TenantView['priorities']>
  /** Runtime classes that are offered. */
  readonly runtimes?: ReturnType<TenantView['runtimes']>
  /** Handlers of the tenant's own runtime classes, by name. */
  readonly handlers?: StringMap
  /** Hostnames that already belong to another tenant. */
  readonly taken?: readonly string[]
  /** Services that are not on the host, as `namespace/name`. */
  readonly missing?: readonly string[]
  /** Labels that the tenant has added to `node-1`, the first of two nodes. */
  readonly labelled?: StringMap
  /** Resources that the tenant has declared on nodes. */
  readonly ownResources?: readonly string[]
  /** Services that are renamed on the host. */
  readonly linked?: readonly LinkedService[]
  /** ConfigMaps and Secrets with their keys. */
  readonly keys?: Readonly<Record<string, readonly string[]>>
  /** Addresses that endpoints may not have. */
  readonly rejected?: readonly string[]
}

/** The tenant `acme` in the host namespace `team`. */
export function tenantView({
  mode = 'namespaces',
  api = { host: '10.0.0.9', port: 6443 },
  closed = [],
  taints = [],
  rules = {},
  isolation = {},
  nameServers = [],
  namespaces = {},
  servers = [],
  hostServices = [],
  hostAddresses = { pods: ['10.1.0.0/16'], nodes: [], own: ['10.9.0.2/32', '10.96.0.0/16'] },
  policies = [],
  services = [],
  gateways = [],
  grants = [],
  classes = {},
  priorities = [],
  runtimes = [],
  handlers = {},
  taken = [],
  missing = [],
  rejected = [],
  linked = [],
  labelled = {},
  ownResources = [],
  keys = {},
}: ViewOptions = {}): TenantView {
  const identity = { uid: '11111111-1111-4111-8111-111111111111', namespace: 'team', name: 'acme' }
  const tenant: Tenant = {
    ...identity,
    // Translations are pure and make no requests.
    client: undefined as unknown as Client,
    placement: placement({ mode, ...identity }),
    nodeView: 'needed',
    weight: 1,
    api,
  }
  return {
    tenant,
    rules: { ...defaultRules, ...rules },
    isolation: { ...defaultIsolation, ...isolation },
    nameServers,
    closedNodes: () => closed,
    labelledNodes: { keys: new Set(Object.keys(labelled)), nodes: () => nodesWith(labelled) },
    hostNode(name) {
      if (!name.startsWith('node-')) return undefined
      return { metadata: { name }, spec: { taints: taints.map((key) => ({ key, effect: 'NoSchedule' })) } }
    },
    ownResources: new Set(ownResources),
    hasNamespace: (name) => Object.hasOwn(namespaces, name),
    selectsNamespace: (selector, name) =>
      Object.hasOwn(namespaces, name) && matchesLabels(labelSelectorOf(selector), namespaces[name]),
    selectNamespaces: (selector) =>
      Object.keys(namespaces).filter((name) => matchesLabels(labelSelectorOf(selector), namespaces[name]!)),
    servers,
    hostServices,
    hostAddresses,
    policies: (namespace) => policies.filter(({ metadata }) => metadata.namespace === namespace) as NetworkPolicy[],
    classOf: (_, name) => classes[name],
    class: (kind, name) => {
      const handler = kind === 'RuntimeClass' ? handlers[name] : undefined
      if (handler !== undefined) return { kind, metadata: { name }, handler }
      return classes[name] === undefined ? undefined : { kind, metadata: { name } }
    },
    priorities: () => priorities,
    runtimes: () => runtimes,
    defaultClass: () => undefined,
    podOf: (namespace, hostName) =>
      hostName === tenant.placement.name(namespace, 'web') ? { name: 'web', uid: 'u-web' } : undefined,
    claim: () => undefined,
    volume: () => undefined,
    snapshot: () => undefined,
    storage: {
      has: () => true,
      resolveName: (_, namespace, name) => tenant.placement.sealedName(namespace, name),
      listByOwner: () => [],
      listByVolume: () => [],
      listRetained: () => [],
    },
    offered: () => Object.keys(classes).filter((name) => classes[name] === 'host'),
    service: (namespace, name) =>
      services.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name),
    gateway: (namespace, name) =>
      gateways.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name),
    gatewaySources: () => undefined,
    gateways: () => gateways,
    isGranted: (own, target) =>
      isGranted(
        grants.filter(({ metadata }) => metadata.namespace === target.namespace),
        own,
        target,
      ),
    checkHostnames: (ingress) => {
      const host = hostsOf(ingress).find((one) => taken.includes(one))
      return host === undefined ? undefined : `the host name ${host} is taken`
    },
    hostTaints: () => taints,
    hostName: (_, namespace, name) =>
      missing.includes(`${namespace}/${name}`) ? undefined : tenant.placement.name(namespace, name),
    linkedServices: () => linked,
    keysOf: (kind, _, name) => keys[`${kind}/${name}`] ?? [],
    hasCopy: () => false,
    checkAddress: (address) => (rejected.includes(address) ? 'it is rejected' : undefined),
  }
}

export function tenantPod(spec: Record<string, unknown> = {}, more: Partial<KubeObject> = {}): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', namespace: 'shop', uid: 'u-web', resourceVersion: '7' },
    spec: { containers: [{ name: 'c', image: 'busybox' }], ...spec },
    status: { phase: 'Pending' },
    ...more,
  } as Pod
}

function nodesWith(labels: StringMap): Node[] {
  return ['node-1', 'node-2'].map((name, i) => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels: { 'kubernetes.io/hostname': name, ...(i === 0 && labels) } },
  }))
}
