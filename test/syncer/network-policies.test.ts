/** Syncing tenant NetworkPolicies to the host. The translation's unit tests cover their semantics. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import {
  createCluster,
  createVirtualCluster,
  resources,
  type HostCluster,
  type KubeObject,
  type TestVirtualCluster,
} from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }

for (const placement of ['namespaces', 'single'] as const) {
  suite(`network policies, placement ${placement}`, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster
    before(async () => {
      host = await createCluster({ nodes: 0 })
      tenant = await createVirtualCluster({ host, name: 'acme', placement })
    })
    after(async () => {
      await tenant[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
    })

    async function findHostObject(): Promise<KubeObject | undefined> {
      const { items } = await host.client.list(resources.networkpolicies, {
        labelSelector: 'tenantry.dev/managed-by=tenantry',
      })
      assert.ok(items.length < 2)
      return items[0]
    }

    test('a NetworkPolicy follows the namespaces that it selects, and is deleted with the tenant’s', async () => {
      const from = [{ namespaceSelector: { matchLabels: { team: 'web' } } }]
      const spec = { podSelector: {}, ingress: [{ from }] }
      const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'web' }, spec }
      await tenant.client.create(resources.networkpolicies, policy, at)
      const first = await eventually('the NetworkPolicy is on the host', findHostObject)
      assert.equal(first['spec'].ingress, undefined, 'no ingress is allowed')

      const labels = { team: 'web' }
      await tenant.client.create(resources.namespaces, {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: 'front', labels },
      })
      const named = (now: KubeObject | undefined) => JSON.stringify(now?.['spec'].ingress ?? []).includes('front')
      await eventually('a new namespace is let in', async () => named(await findHostObject()))
      const body = { metadata: { labels: { team: null } } }
      await tenant.client.patch(resources.namespaces, 'front', { type: 'merge', body })
      await eventually('a namespace with other labels is not', async () => !named(await findHostObject()))

      await tenant.client.delete(resources.networkpolicies, 'web', at)
      await eventually('the host NetworkPolicy is deleted', async () => (await findHostObject()) === undefined)
    })

    test('a rule for DNS follows the address of the DNS server', async () => {
      const spec = { podSelector: {}, policyTypes: ['Egress'], egress: [{ ports: [{ port: 53, protocol: 'UDP' }] }] }
      const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'dns' }, spec }
      await tenant.client.create(resources.networkpolicies, policy, at)
      const first = await eventually('the NetworkPolicy is on the host', findHostObject)
      assert.equal(first['spec'].egress.length, 1)
      const { namespace } = tenant.object.metadata as { namespace: string }
      // The manager points the Service at the address where pods reach the manager.
      const labels = { 'tenantry.dev/answers': 'dns' }
      const annotations = { 'tenantry.dev/cluster': `${namespace}/acme`, 'tenantry.dev/addresses': '10.96.7.7' }
      const slice = {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: { name: 'names', labels, annotations },
        addressType: 'IPv4',
        endpoints: [{ addresses: ['198.51.100.20'] }],
        ports: [{ name: 'dns', protocol: 'UDP', port: 40_053 }],
      }
      await host.client.create(resources.endpointslices, slice, { namespace })
      const second = await eventually('traffic is routed to the address', async () => {
        const rules = (await findHostObject())!['spec'].egress
        return rules.length === 2 && rules[1]
      })
      assert.deepEqual(second.ports, [{ protocol: 'UDP', port: 40_053 }])
      assert.deepEqual(second.to.at(-1), { ipBlock: { cidr: '198.51.100.20/32' } })
    })
  })
}
