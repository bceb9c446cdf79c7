/** `spec.serviceCIDR` through a manager process. test/node/shared-services.test.ts sends real traffic. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { systemClock } from '../../src/client/clock.ts'
import { silentLog } from '../../src/cluster/log.ts'
import type { Rules } from '../../src/dataplane/contract.ts'
import { NodeAgent } from '../../src/dataplane/node-agent.ts'
import { resources, type Client, type KubeObject } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { ManagerProcess } from '../support/manager-process.ts'
import { at } from '../support/managers.ts'

const inDefault = { namespace: 'default' }
const RANGE = '10.200.0.0/24'
const ADDRESS = '10.200.0.50'
const own = { serviceCIDR: RANGE, isolation: { services: 'node' } }

const service = (name: string, spec: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }], ...spec },
})
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', labels: { app: 'web' } },
  spec: {
    nodeSelector: { 'kubernetes.io/hostname': 'node-1' },
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'c', image: 'c' }],
  },
}

suite('spec.serviceCIDR', () => {
  let manager: ManagerProcess
  const tenants: Record<string, Client> = {}
  before(async () => {
    manager = await ManagerProcess.start('--node-agent-image tenantry')
    const hostServices = [{ from: 'tenantry/db', to: 'default/db' }]
    tenants['red'] = await manager.create('red', { ...own, rules: { hostServices } })
    tenants['blue'] = await manager.create('blue', { ...own, engine: 'dedicated', placement: 'single' })
  })
  after(() => manager?.[Symbol.asyncDispose]())

  const findOnHost = (resource: typeof resources.pods, cluster: string, name: string): Promise<KubeObject> =>
    eventually(`${name} of ${cluster} is on the host`, async () =>
      (await manager.host.client.list(resource)).items.find(
        ({ metadata: { annotations = {} } }) =>
          annotations['tenantry.dev/cluster'] === `tenantry/${cluster}` && annotations['tenantry.dev/name'] === name,
      ),
    )

  test('two tenants get the same cluster IP, in DNS and in the environment of pods too', async () => {
    for (const [name, tenant] of Object.entries(tenants)) {
      const created = await tenant.create(resources.services, service('web', { clusterIP: ADDRESS }), inDefault)
      assert.deepEqual(created['spec'].clusterIPs, [ADDRESS])
      await tenant.create(resources.pods, pod, inDefault)
      const { spec } = await findOnHost(resources.pods, name, 'web')
      assert.equal(spec.enableServiceLinks, false)
      assert.equal(spec.containers[0].env.find((one: KubeObject) => one['name'] === 'WEB_SERVICE_HOST').value, ADDRESS)
      assert.match((await findOnHost(resources.services, name, 'web'))['spec'].clusterIP, /^10\.96\./)
      await eventually('it resolves', async () =>
        (await manager.resolve(name, 'web.default.svc.cluster.local')).includes(ADDRESS),
      )
      assert.deepEqual((await tenant.get(resources.servicecidrs, 'kubernetes'))['spec'].cidrs, [RANGE])
    }
  })

  test('the node agent routes each pod to its own tenant, and to the host Services that the tenant is given', async (t) => {
    const { client } = manager.host
    const applied = new Map<string, Rules>()
    const find = (uids: ReadonlySet<string>, known: ReadonlySet<string>) =>
      new Map(
        [...uids.difference(known)].map((id) => [
          id,
          { id, apply: async (rules: Rules) => void applied.set(id, rules), close() {} },
        ]),
      )
    const agent = new NodeAgent({ client, node: 'node-1', clock: systemClock, log: silentLog, find })
    t.after(() => agent.stop())
    agent.start()
    const getRoute = async (cluster: string, address: string) =>
      applied
        .get((await findOnHost(resources.pods, cluster, 'web')).metadata.uid!)
        ?.get(`tcp ${address} 80`)
        ?.endpoints.join()
    for (const name of ['red', 'blue'])
      await eventually(`${name} reaches its own pod`, async () => {
        const { podIP } = (await findOnHost(resources.pods, name, 'web'))['status']
        return (await getRoute(name, ADDRESS)) === `${podIP} 8080`
      })

    const { clusterIP } = (await client.create(resources.services, service('db', { selector: undefined }), at))['spec']
    const metadata = { name: 'db', labels: { 'kubernetes.io/service-name': 'db' } }
    const slice = {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata,
      addressType: 'IPv4',
      endpoints: [{ addresses: ['192.0.2.1'] }],
      ports: [{ name: '', port: 5432 }],
    }
    await client.create(resources.endpointslices, slice, at)
    await eventually(
      'red reaches the host Service',
      async () => (await getRoute('red', clusterIP)) === '192.0.2.1 5432',
    )
    assert.equal(await getRoute('blue', clusterIP), undefined)
    const body = { endpoints: [{ addresses: ['192.0.2.2'] }] }
    await client.patch(resources.endpointslices, 'db', { type: 'merge', body }, at)
    await eventually('the route follows', async () => (await getRoute('red', clusterIP)) === '192.0.2.2 5432')
    await client.patch(resources.virtualclusters, 'red', { type: 'merge', body: { spec: { rules: null } } }, at)
    await eventually('the route ends with the rule', async () => (await getRoute('red', clusterIP)) === undefined)
  })

  test('addresses are allocated and released in the range, and node ports on the host', async () => {
    for (const [name, tenant] of Object.entries(tenants)) {
      const create = (id: string, spec: object) => tenant.create(resources.services, service(id, spec), inDefault)
      const patch = (spec: object) =>
        tenant.patch(resources.services, 'port', { type: 'merge', body: { spec } }, inDefault)
      await assert.rejects(create('twice', { clusterIP: ADDRESS }), /already allocated/)
      await assert.rejects(create('outside', { clusterIP: '10.96.7.7' }), /does not match the current range/)
      const { spec } = await create('port', { type: 'NodePort' })
      assert.match(spec.clusterIP, /^10\.200\.0\./)
      assert.equal(
        spec.ports[0].nodePort,
        (await findOnHost(resources.services, name, 'port'))['spec'].ports[0].nodePort,
      )
      // The host rejects this Service, which must release its address.
      const rejected = {
        type: 'NodePort',
        clusterIP: '10.200.0.9',
        ports: [{ port: 80, nodePort: spec.ports[0].nodePort }],
      }
      await assert.rejects(create('clash', rejected), /port is already allocated/)
      await create('clash', { clusterIP: '10.200.0.9' })
      assert.equal((await patch({ type: 'LoadBalancer' }))['spec'].clusterIP, spec.clusterIP)
      await patch({ type: 'ExternalName', externalName: 'example.com', selector: null })
      const again = await patch({ type: 'ClusterIP', externalName: null, clusterIP: spec.clusterIP })
      assert.equal(again['spec'].clusterIP, spec.clusterIP)
      const { metadata } = await findOnHost(resources.services, name, 'port')
      assert.equal(metadata.annotations!['tenantry.dev/cluster-ip'], spec.clusterIP)
      await create('headless', { clusterIP: 'None' })
      assert.equal((await findOnHost(resources.services, name, 'headless'))['spec'].clusterIP, 'None')
      assert.equal((await tenant.get(resources.services, 'web', inDefault))['spec'].clusterIP, ADDRESS)
    }
  })

  test('a copy from a backup keeps the cluster IPs', async () => {
    const file = manager.host.path('red.backup')
    for (const words of [`backup red -n tenantry -o ${file}`, `restore ${file} --as green -n tenantry`]) {
      const { code, stderr } = await manager.cli.run(words)
      assert.equal(code, 0, stderr)
    }
    const green = await manager.connect('green')
    assert.equal((await green.get(resources.services, 'web', inDefault))['spec'].clusterIP, ADDRESS)
    const { metadata } = await findOnHost(resources.services, 'green', 'web')
    assert.equal(metadata.annotations!['tenantry.dev/cluster-ip'], ADDRESS)
  })

  test('an unusable range is reported with the field, and the range cannot be changed', async () => {
    const cases = [
      [{ serviceCIDR: RANGE }, /^spec\.serviceCIDR needs spec\.isolation\.services: node/],
      [{ ...own, serviceCIDR: '10.200.0.1/24' }, /must be an IPv4 range from \/8 to \/28/],
      [{ ...own, serviceCIDR: 'fd00::/108' }, /must be an IPv4 range/],
      [{ ...own, serviceCIDR: '10.96.4.0/24' }, /overlaps 10\.96\.0\.0\/16, which is the host's Service CIDR/],
      [{ ...own, serviceCIDR: '10.128.0.0/9' }, /which is an address or pod CIDR of a host node/],
    ] as const
    for (const [i, [spec, message]] of cases.entries()) {
      await manager.host.create(`invalid-${i}`, { spec })
      const { status } = await manager.host.phase(`invalid-${i}`, 'Failed')
      assert.match(status!.conditions!.find(({ type }) => type === 'Ready')!.message, message)
    }
    for (const serviceCIDR of ['10.201.0.0/24', null]) {
      const change = manager.host.client.patch(
        resources.virtualclusters,
        'red',
        { type: 'merge', body: { spec: { serviceCIDR } } },
        at,
      )
      await assert.rejects(change, /spec\.serviceCIDR.*cannot be changed/)
    }
  })
})
