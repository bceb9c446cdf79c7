import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { applyMetadata } from '../translate/last-applied.ts'
import type { TenantView, ControlPlaneEndpoint } from '../types.ts'
import { fieldsSuite } from '../policy/fields.suite.ts'
import { tenantPod, tenantView } from '../fixture.ts'
import { labels } from '../identity.ts'
import {
  allows,
  type Connection,
  type ModelCluster,
  type ModelPod,
  type ExternalPeer,
} from './network-policy-fixture.ts'
import { NETWORK_POLICY_FIELDS, networkPolicies, ISOLATION_POLICIES, createIsolationPolicy } from './network-policy.ts'
import { pods } from './pod/pod.ts'
import type { Peer, PolicySpec } from '../policy/network-isolation.ts'
import type { NetworkPolicy } from '../../machinery/types/generated/kinds.ts'
import { readSeed } from '../../../test/support/seed.ts'

fieldsSuite({
  fields: NETWORK_POLICY_FIELDS,
  type: 'io.k8s.api.networking.v1.NetworkPolicySpec',
  translate(spec) {
    const view = tenantView({ namespaces: { one: { key: 'sample' }, two: { sample: 'one' } } })
    const metadata = { name: 'p', namespace: 'shop', uid: 'u' }
    const translation = networkPolicies.toHost(
      { kind: 'NetworkPolicy', metadata, spec } as KubeObject as NetworkPolicy,
      view,
    )
    return 'object' in translation ? translation.object['spec'] : translation
  },
  samples: {
    'LabelSelectorRequirement.operator': ['In', 'NotIn'],
    'LabelSelectorRequirement.values': [['one'], ['other']],
    'LabelSelectorRequirement+': { values: ['one'] },
  },
})

/** Deterministic, so that failures are reproducible. */
function dice(seed: number) {
  let state = seed
  const next = (): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return state / 2 ** 32
  }
  const upTo = (n: number): number => Math.floor(next() * n)
  const one = <T>(of: readonly T[]): T => of[upTo(of.length)]!
  const some = <T>(most: number, generate: () => T): T[] => Array.from({ length: upTo(most + 1) }, generate)
  return { upTo, one, some, chance: (p: number) => next() < p }
}
type Dice = ReturnType<typeof dice>

// Tenants may also use keys that have a meaning on the host or that the syncer writes.
const KEYS = [
  'app',
  'tier',
  'app.kubernetes.io/name',
  'istio.io/rev',
  'tenantry.dev/cluster-uid',
  'vcluster.loft.sh/namespace',
]
const VALUES = ['a', 'b', 'shop']
const NAMESPACES = ['shop', 'db', 'kube-system', 'empty']
const PROTOCOLS = ['TCP', 'UDP']
const PORTS = [80, 443, 53, 8080]
const BLOCKS = ['0.0.0.0/0', '10.1.0.0/16', '10.1.0.0/30', '198.51.100.0/24']

/** With network isolation, a block contains either all of the host's pods or none. */
const WHOLE_BLOCKS = BLOCKS.filter((cidr) => cidr !== '10.1.0.0/30')

const randomLabels = (d: Dice): StringMap => Object.fromEntries(d.some(3, () => [d.one(KEYS), d.one(VALUES)]))

function randomSelector(d: Dice, keys = KEYS): object {
  if (d.chance(0.25)) return {}
  const operator = d.one(['In', 'NotIn', 'Exists', 'DoesNotExist'])
  const expression = {
    key: d.one(keys),
    operator,
    ...(operator.endsWith('In') && { values: [d.one(VALUES), d.one(VALUES)] }),
  }
  return d.chance(0.5) ? { matchLabels: { [d.one(keys)]: d.one(VALUES) } } : { matchExpressions: [expression] }
}

function randomPeer(d: Dice, blocks: readonly string[]): Peer {
  if (d.chance(0.2)) {
    const [cidr, hole] = [d.one(blocks), blocks.includes('10.1.0.0/30') ? '10.1.0.0/30' : '10.1.0.0/16']
    return { ipBlock: { cidr, ...(cidr === '0.0.0.0/0' && d.chance(0.5) && { except: [hole] }) } }
  }
  const names = { matchLabels: { 'kubernetes.io/metadata.name': d.one(NAMESPACES) } }
  const namespaceSelector = d.chance(0.3) ? names : randomSelector(d, ['team', 'stage'])
  if (d.chance(0.3)) return { namespaceSelector }
  return { podSelector: randomSelector(d), ...(d.chance(0.5) && { namespaceSelector }) }
}

function randomRule(d: Dice, side: 'from' | 'to', blocks: readonly string[]): object {
  const port = () => {
    if (d.chance(0.2)) return { protocol: 'TCP', port: 'web' }
    const from = d.one(PORTS)
    return { protocol: d.one(PROTOCOLS), port: from, ...(d.chance(0.2) && { endPort: from + 1000 }) }
  }
  return {
    ...(d.chance(0.8) && { [side]: d.some(2, () => randomPeer(d, blocks)) }),
    ...(d.chance(0.5) && { ports: d.some(2, port) }),
  }
}

const randomSpec = (d: Dice, blocks: readonly string[]): PolicySpec => ({
  podSelector: randomSelector(d),
  policyTypes: d.one([['Ingress'], ['Egress'], ['Ingress', 'Egress']]),
  ingress: d.some(2, () => randomRule(d, 'from', blocks)),
  egress: d.some(2, () => randomRule(d, 'to', blocks)),
})

const ports = [{ name: 'web', protocol: 'TCP', port: 8080 }]

/** The host pod of a tenant's pod. */
function onHost(pod: ModelPod, index: number, view: TenantView): ModelPod {
  const metadata = { name: `p-${index}`, namespace: pod.namespace, uid: `u-${index}`, labels: pod.labels }
  const source = tenantPod({}, { metadata })
  const translation = pods.toHost(source, view) as { object: KubeObject }
  const { object } = applyMetadata(pods, translation.object, source, view)
  return { ...pod, namespace: object.metadata.namespace!, labels: object.metadata.labels! }
}

/** The isolation policies of a namespace. */
function isolationPoliciesOn(namespace: string, view: TenantView): ModelCluster['policies'] {
  return (Object.keys(ISOLATION_POLICIES) as (keyof typeof ISOLATION_POLICIES)[]).map((name) => {
    const translation = networkPolicies.toHost(createIsolationPolicy(namespace, name, 'u'), view) as {
      object: KubeObject
    }
    return { namespace: translation.object.metadata.namespace!, spec: translation.object['spec'] }
  })
}

const METADATA_NAME = 'kubernetes.io/metadata.name'

for (const mode of ['namespaces', 'single'] as const) {
  suite(`network policies, placement ${mode}`, () => {
    const servers: readonly ControlPlaneEndpoint[] = [
      {
        role: 'api',
        protocol: 'TCP',
        portName: 'https',
        clusterIPs: ['10.96.0.20'],
        addresses: ['10.9.0.2'],
        port: 40_001,
      },
      {
        role: 'dns',
        protocol: 'UDP',
        portName: 'dns',
        clusterIPs: ['10.96.0.21'],
        addresses: ['10.9.0.2'],
        port: 40_002,
      },
    ]
    const translate = (spec: PolicySpec, view: TenantView, namespace = 'shop'): PolicySpec => {
      const policy = {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'p', namespace, uid: 'u' },
        spec,
      }
      return (networkPolicies.toHost(policy as NetworkPolicy, view) as { object: KubeObject }).object['spec']
    }

    for (const networkIsolation of [undefined, {}])
      test(`the host allows the same connections as the virtual cluster${networkIsolation === undefined ? '' : ', within network isolation'}`, () => {
        let [yes, no] = [0, 0]
        const first = readSeed(1)
        for (let seed = first; seed < first + (networkIsolation === undefined ? 100 : 40); seed++) {
          const d = dice(seed)
          const namespaces: Record<string, StringMap> = {}
          for (const name of NAMESPACES) {
            namespaces[name] = { [METADATA_NAME]: name }
            if (d.chance(0.7)) namespaces[name]['team'] = d.one(VALUES)
            if (d.chance(0.3)) namespaces[name]['stage'] = d.one(VALUES)
          }
          const populated = NAMESPACES.slice(0, 3)
          const own = Array.from({ length: 6 }, (_, i): ModelPod => ({
            namespace: d.one(populated),
            labels: randomLabels(d),
            ip: `10.1.0.${i + 1}`,
            ports,
          }))
          const tenant: ModelCluster = {
            namespaces,
            policies: Array.from({ length: 3 }, () => ({
              namespace: d.one(populated),
              spec: randomSpec(d, networkIsolation === undefined ? BLOCKS : WHOLE_BLOCKS),
            })),
          }
          const policies = tenant.policies.map(({ namespace, spec }) => ({ metadata: { namespace }, spec }))
          const view = tenantView({
            mode,
            namespaces,
            policies,
            ...(networkIsolation && { isolation: { networkPolicy: networkIsolation } }),
          })
          const other = { ...view, tenant: { ...view.tenant, uid: 'other-uid' } }
          const hostNamespaces: Record<string, StringMap> = {
            team: { [METADATA_NAME]: 'team' },
            others: { [METADATA_NAME]: 'others' },
          }
          for (const name of mode === 'single' ? [] : NAMESPACES) {
            const hostNamespace = view.tenant.placement.namespace(name)
            hostNamespaces[hostNamespace] = { [METADATA_NAME]: hostNamespace, [labels.cluster]: view.tenant.uid }
          }
          const hostCluster: ModelCluster = {
            namespaces: hostNamespaces,
            policies: tenant.policies.map(({ namespace, spec }) => ({
              namespace: view.tenant.placement.namespace(namespace),
              spec: translate(spec, view, namespace),
            })),
          }
          const isolation =
            networkIsolation === undefined ? [] : populated.flatMap((namespace) => isolationPoliciesOn(namespace, view))
          const host: ModelCluster = { ...hostCluster, policies: [...hostCluster.policies, ...isolation] }
          const foreignPods = new Set<object>()
          // Foreign pods with the tenant's labels, in the same and in other namespaces. The tenant sees only their
          // addresses.
          const foreign = own.map((pod, i): ModelPod => {
            const labelled = d.chance(0.5) ? onHost(pod, i, other).labels : pod.labels
            const translation = {
              namespace: d.one(Object.keys(hostNamespaces)),
              labels: labelled,
              ip: `10.1.1.${i + 1}`,
              ports,
            }
            // A pod that has the tenant's label counts as the tenant's pod.
            if (labels.cluster in labelled) foreignPods.add(translation)
            return translation
          })
          const outside: ExternalPeer = { ip: '198.51.100.7' }
          const pairs: readonly (readonly [ModelPod | ExternalPeer, ModelPod | ExternalPeer])[] = [
            ...own.map((pod, i) => [pod, onHost(pod, i, view)] as const),
            ...foreign.map((pod) => [{ ip: pod.ip }, pod] as const),
            [outside, outside],
          ]
          for (const [from, hostFrom] of pairs)
            for (const [to, hostTo] of pairs) {
              // Traffic between foreign pods does not concern the tenant.
              if (!('labels' in from) && !('labels' in to)) continue
              for (const protocol of PROTOCOLS)
                for (const port of PORTS) {
                  const isolated =
                    networkIsolation !== undefined && (foreignPods.has(hostFrom) || hostTo.ip.startsWith('10.1.1.'))
                  const wanted = !isolated && allows(tenant, { from, to, protocol, port })
                  // A named port belongs to the receiving pod. An external address has no named ports.
                  const receiver = 'labels' in to ? hostTo : { ...hostTo, ports: [] }
                  const connection: Connection = { from: hostFrom, to: receiver, protocol, port }
                  if (wanted) yes++
                  else no++
                  if (allows(host, connection) !== wanted)
                    assert.fail(
                      `seed ${seed}: ${wanted ? 'rejected' : 'let through'}: ${JSON.stringify({ connection, tenant, host }, null, 1)}`,
                    )
                }
            }
        }
        assert.ok(yes > 1000 && no > 1000, `${yes} and ${no}`)
      })

    test("a tenant's policies do not select foreign pods in the same namespace", () => {
      const view = tenantView({ mode })
      const namespace = view.tenant.placement.namespace('shop')
      const spec = translate({ podSelector: {}, policyTypes: ['Ingress'] }, view)
      const to: ModelPod = { namespace, labels: { app: 'backup' }, ip: '10.1.0.1', ports }
      const host = { namespaces: { [namespace]: {} }, policies: [{ namespace, spec }] }
      assert.equal(allows(host, { from: { ip: '198.51.100.7' }, to, protocol: 'TCP', port: 80 }), true)
    })

    /** Whether a pod with one egress rule reaches a server at its real address. */
    const isAllowed = (role: 'api' | 'dns', rule: object, namespace = 'shop'): boolean => {
      const namespaces = { shop: {}, 'kube-system': { [METADATA_NAME]: 'kube-system' } }
      const view = tenantView({ mode, servers, namespaces })
      const spec = translate({ podSelector: {}, policyTypes: ['Egress'], egress: [rule] }, view, namespace)
      const from = onHost({ namespace, labels: {}, ip: '10.1.0.1', ports }, 0, view)
      const { addresses, protocol, port } = servers.find((server) => server.role === role)!
      const host = { namespaces: { [from.namespace]: {} }, policies: [{ namespace: from.namespace, spec }] }
      return allows(host, { from, to: { ip: addresses[0]! }, protocol, port })
    }
    const toPort = (port: number | string, protocol = 'TCP') => ({ ports: [{ protocol, port }] })
    const kubeSystem = { namespaceSelector: { matchLabels: { [METADATA_NAME]: 'kube-system' } } }

    test("rules that allow DNS also allow the virtual cluster's DNS server", () => {
      const dnsPods = { podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }
      for (const rule of [
        toPort(53, 'UDP'),
        toPort('dns', 'UDP'),
        { to: [{ ...kubeSystem, ...dnsPods }], ...toPort(53, 'UDP') },
        { to: [kubeSystem] },
        { to: [{ namespaceSelector: {} }], ...toPort(53, 'UDP') },
        { to: [{ ipBlock: { cidr: '10.96.0.21/32' } }], ...toPort(53, 'UDP') },
      ])
        assert.equal(isAllowed('dns', rule), true, JSON.stringify(rule))
      assert.equal(isAllowed('dns', { to: [dnsPods] }, 'kube-system'), true)
      for (const rule of [
        toPort(53, 'TCP'),
        toPort(443),
        { to: [dnsPods] },
        { to: [{ ...kubeSystem, podSelector: { matchLabels: { app: 'x' } } }], ...toPort(53, 'UDP') },
        { to: [{ ipBlock: { cidr: '10.96.0.0/16', except: ['10.96.0.21/32'] } }], ...toPort(53, 'UDP') },
      ])
        assert.equal(isAllowed('dns', rule), false, JSON.stringify(rule))
    })

    test("rules that allow the API server also allow the virtual cluster's API server", () => {
      for (const rule of [
        toPort(443),
        toPort(6443),
        { to: [{ ipBlock: { cidr: '10.96.0.20/32' } }], ...toPort(443) },
        { to: [{ ipBlock: { cidr: '10.9.0.2/32' } }], ...toPort(40_001) },
      ])
        assert.equal(isAllowed('api', rule), true, JSON.stringify(rule))
      for (const rule of [
        toPort(80),
        { to: [kubeSystem] },
        { to: [{ ipBlock: { cidr: '10.1.0.0/16' } }], ...toPort(443) },
      ])
        assert.equal(isAllowed('api', rule), false, JSON.stringify(rule))
    })

    test('a selector that matches too many namespaces is dropped with a warning', () => {
      const namespaces = Object.fromEntries(Array.from({ length: 5001 }, (_, i) => [`n-${i}`, { team: 'a' }]))
      const view = tenantView({ mode, namespaces })
      const from = [{ namespaceSelector: { matchLabels: { team: 'a' } } }]
      const spec = { podSelector: {}, policyTypes: ['Ingress'], ingress: [{ from }] }
      const policy = {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'p', namespace: 'shop', uid: 'u' },
        spec,
      }
      const translation = networkPolicies.toHost(policy as NetworkPolicy, view) as {
        object: KubeObject
        warnings: string[]
      }
      assert.equal(translation.object['spec'].ingress, undefined)
      assert.match(translation.warnings.join(), /more than 5000 namespaces/)
    })
  })
}
