/** Services without a selector: tenant-written endpoints take effect on the host where the sync policy allows it. */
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
import { PeriodicResync } from '../../src/syncer/engine/resync.ts'
import { Host } from '../../src/syncer/host/host.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
const OUTSIDE = '192.0.2.10'

const service = (name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { ports: [{ port: 5432 }] },
})
const slice = (name: string, of: string, ...addresses: string[]): KubeObject => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name, labels: { 'kubernetes.io/service-name': of } },
  addressType: 'IPv4',
  ports: [{ port: 5432 }],
  endpoints: addresses.map((address) => ({ addresses: [address] })),
})

for (const placement of ['namespaces', 'single'] as const) {
  suite(`endpoints that tenants write, placement ${placement}`, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster
    let other: TestVirtualCluster

    before(async () => {
      host = await createCluster({ nodes: 1, rules: { endpoints: ['192.0.2.0/24'] } })
      tenant = await createVirtualCluster({ host, name: 'acme', placement })
      other = await createVirtualCluster({ host, name: 'other', placement })
    })
    after(async () => {
      await other[Symbol.asyncDispose]()
      await tenant[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
    })

    /** Returns a Service's endpoints on the host, regardless of their writer. */
    async function getHostEndpoints(name: string): Promise<string> {
      const hostService = (await host.manager()).syncer.hostService(tenant.object.metadata.uid!, 'default', name)
      if (hostService === undefined) return 'no Service'
      const labelSelector = `kubernetes.io/service-name=${hostService.metadata.name!}`
      const { items } = await host.client.list(resources.endpointslices, {
        namespace: hostService.metadata.namespace!,
        labelSelector,
      })
      return items
        .flatMap((one) => (one['endpoints'] ?? []) as { addresses: string[] }[])
        .flatMap(({ addresses }) => addresses)
        .toSorted()
        .join()
    }
    const waitForEndpoints = (name: string, addresses: string) =>
      eventually(
        `${name} routes to ${addresses || 'nothing'}`,
        async () => (await getHostEndpoints(name)) === addresses,
      )
    const waitForEvent = (about: string, what: RegExp) =>
      eventually(`an event about ${about}`, async () => {
        const { items } = await tenant.client.list(resources.events, at)
        return items.find((event) => event['involvedObject'].name === about && what.test(event['message']))
      })
    async function podAddress(of: TestVirtualCluster, name: string): Promise<string> {
      await eventually('the account is there', () => of.client.get(resources.serviceaccounts, 'default', at))
      const spec = { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'c' }] }
      await of.client.create(resources.pods, { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }, at)
      return eventually(
        `${name} has an address`,
        async () => (await of.client.get(resources.pods, name, at))['status'].podIP,
      )
    }

    test('an EndpointSlice is synced before or after its Service exists, updated and deleted', async () => {
      await tenant.client.create(resources.endpointslices, slice('legacy-1', 'legacy', OUTSIDE), at)
      await tenant.client.create(resources.services, service('legacy'), at)
      await waitForEndpoints('legacy', OUTSIDE)
      const body = { endpoints: [{ addresses: ['192.0.2.11'] }] }
      await tenant.client.patch(resources.endpointslices, 'legacy-1', { type: 'merge', body }, at)
      await waitForEndpoints('legacy', '192.0.2.11')
      await tenant.client.create(resources.endpointslices, slice('legacy-2', 'legacy', '192.0.2.12'), at)
      await waitForEndpoints('legacy', '192.0.2.11,192.0.2.12')
      await tenant.client.delete(resources.endpointslices, 'legacy-1', at)
      await waitForEndpoints('legacy', '192.0.2.12')
    })

    test('an Endpoints object routes the host Service to its addresses', async () => {
      await tenant.client.create(resources.services, service('old'), at)
      const subsets = [{ addresses: [{ ip: OUTSIDE }], ports: [{ port: 5432 }] }]
      await tenant.client.create(
        resources.endpoints,
        { apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'old' }, subsets },
        at,
      )
      await waitForEndpoints('old', OUTSIDE)
      await tenant.client.delete(resources.endpoints, 'old', at)
      await waitForEndpoints('old', '')
    })

    test('a Service that loses its selector keeps no address of a former pod on the host', async () => {
      const patch = (resource, body) => tenant.client.patch(resource, 'moved', { type: 'merge', body }, at)
      const select = (selector) => patch(resources.services, { spec: { selector } })
      await tenant.client.create(resources.services, service('moved'), at)
      // The second round shows that the Service selects pods again.
      for (const none of [null, { app: null }]) {
        const address = await podAddress(tenant, 'moved')
        await patch(resources.pods, { metadata: { labels: { app: 'moved' } } })
        await select({ app: 'moved' })
        await waitForEndpoints('moved', address)
        await select(none)
        await tenant.client.delete(resources.pods, 'moved', { ...at, gracePeriodSeconds: 0 })
        await waitForEndpoints('moved', '')
      }
      await tenant.client.create(resources.endpointslices, slice('moved-1', 'moved', OUTSIDE), at)
      await waitForEndpoints('moved', OUTSIDE)
    })

    test('an endpoint may name the tenant’s own pod while it exists, and never another tenant’s pod', async () => {
      const mine = await podAddress(tenant, 'mine')
      const foreignAddress = await podAddress(other, 'theirs')
      await tenant.client.create(resources.services, service('mixed'), at)
      await tenant.client.create(resources.endpointslices, slice('mixed-1', 'mixed', mine, foreignAddress, OUTSIDE), at)
      await waitForEndpoints('mixed', [mine, OUTSIDE].toSorted().join())
      await waitForEvent(
        'mixed-1',
        new RegExp(
          `^endpoints\\[1\\] \\(${foreignAddress}\\) is not synced to the host: it belongs to a pod outside this virtual cluster$`,
        ),
      )
      await tenant.client.delete(resources.pods, 'mine', { ...at, gracePeriodSeconds: 0 })
      await waitForEndpoints('mixed', OUTSIDE)
    })

    test('an endpoint outside the ranges that the host administrator allows is not synced', async () => {
      await tenant.client.create(resources.services, service('far'), at)
      await tenant.client.create(resources.endpointslices, slice('far-1', 'far', '203.0.113.5'), at)
      await waitForEvent(
        'far-1',
        /^endpoints\[0\] \(203\.0\.113\.5\) is not synced to the host: the host administrator allows only your own pods and addresses in 192\.0\.2\.0\/24$/,
      )
      assert.equal(await getHostEndpoints('far'), '')
    })

    test('a resync removes an endpoint that has become a node, and restores it when the node is gone', async () => {
      const address = '192.0.2.30'
      const { syncer } = await host.manager()
      const resyncUntil = (addresses) =>
        eventually(
          'the resync follows',
          async () => (await syncer.scan(), (await getHostEndpoints('taken')) === addresses),
        )
      await tenant.client.create(resources.services, service('taken'), at)
      await tenant.client.create(resources.endpointslices, slice('taken-1', 'taken', address), at)
      await waitForEndpoints('taken', address)
      const status = { addresses: [{ type: 'InternalIP', address }] }
      await host.client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'new' }, status })
      await resyncUntil('')
      await host.client.delete(resources.nodes, 'new')
      await resyncUntil(address)
    })

    test('deleting a Service removes its endpoints from the host', async () => {
      await tenant.client.delete(resources.services, 'legacy', at)
      await eventually('no EndpointSlice remains on the host', async () => {
        const labelSelector = 'tenantry.dev/managed-by=tenantry,endpointslice.kubernetes.io/managed-by=tenantry'
        const { items } = await host.client.list(resources.endpointslices, { labelSelector })
        return items.every((one) => one.metadata.annotations!['tenantry.dev/name'] !== 'legacy-2')
      })
    })

    test('a paused cluster keeps no endpoint that is or becomes a pod, and a resume restores the valid ones', async (t) => {
      const { name, namespace } = tenant.object.metadata
      const setPaused = async (paused) => {
        await host.client.patch(
          resources.virtualclusters,
          name,
          { type: 'merge', body: { spec: { paused } } },
          { namespace },
        )
        await eventually('the phase follows', async () => {
          const { status } = await host.client.get(resources.virtualclusters, name, { namespace })
          return status.phase === (paused ? 'Paused' : 'Running')
        })
      }
      const findOnHost = async (resource, own) =>
        (await host.client.list(resource)).items.find(
          ({ metadata }) => metadata.annotations?.['tenantry.dev/name'] === own,
        )
      const readAddresses = async () =>
        (await findOnHost(resources.endpointslices, 'resting-1')).endpoints.flatMap(({ addresses }) => addresses).join()
      /** On some hosts, pods get addresses outside the podCIDRs of the nodes. */
      const giveToOther = async (ip) => {
        const { metadata } = await findOnHost(resources.pods, 'taker')
        const body = { status: { podIP: ip, podIPs: [{ ip }] } }
        const query = { namespace: metadata.namespace, subresource: 'status' }
        await host.client.patch(resources.pods, metadata.name, { type: 'merge', body }, query)
      }
      const external = [OUTSIDE, '192.0.2.21', '192.0.2.22']
      const mine = await podAddress(tenant, 'resting')
      await podAddress(other, 'taker')
      await tenant.client.create(resources.services, service('resting'), at)
      await tenant.client.create(resources.endpointslices, slice('resting-1', 'resting', mine, ...external), at)
      await waitForEndpoints('resting', [mine, ...external].join())
      await setPaused(true)
      assert.equal(await readAddresses(), external.join())

      const { syncer } = await host.manager()
      const resync = t.mock.method(PeriodicResync.prototype, 'run', async () => undefined)
      await giveToOther(external[2])
      await eventually('the pod event removes it', async () => (await readAddresses()) === external.slice(0, 2).join())
      resync.mock.restore()

      const patch = t.mock.method(Host.prototype, 'patch', () => Promise.reject(new Error('the host is unavailable')))
      await giveToOther(external[1])
      await eventually('the removal has failed', () =>
        patch.mock.calls.some((call) => call.arguments[0] === resources.endpointslices),
      )
      patch.mock.restore()
      await syncer.scan()
      assert.equal(await readAddresses(), OUTSIDE)

      await setPaused(false)
      await eventually('the free address returns', async () =>
        (await readAddresses()).endsWith(`${OUTSIDE},${external[2]}`),
      )
    })
  })
}
