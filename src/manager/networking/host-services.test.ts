import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { eventually } from '../../../test/support/eventually.ts'
import { createCluster, resources, type HostCluster } from '../../index.ts'
import { ControlPlaneEndpoints } from '../../syncer/host/control-plane-services.ts'
import { ControlPlaneServices, ServiceNameTakenError } from './host-services.ts'

const namespace = 'fronts'
const where = { namespace }

suite('ControlPlaneServices', () => {
  let host: HostCluster
  before(async () => {
    host = await createCluster({ nodes: 0 })
    await host.client.create(resources.namespaces, {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: namespace },
    })
  })
  after(() => host[Symbol.asyncDispose]())

  const start = async (...addresses: string[]) => {
    const services = new ControlPlaneServices(host.client, addresses)
    await services.ready()
    return services
  }
  const ports = async (name: string) =>
    (await host.client.get(resources.endpointslices, `${name}-ipv4`, where))['ports'].map(
      (p: { port: number }) => p.port,
    )

  test('keeps the cluster IP when the manager returns at another address', async () => {
    const owner = { namespace, name: 'team-a' }
    const first = await start('10.244.0.5')
    const service = await first.ensure(owner, 'api')
    assert.equal(service.name, 'team-a')
    assert.deepEqual(service.names.slice(0, 2), ['team-a.fronts.svc', 'team-a.fronts'])
    await first.setEndpoints(owner, service, 'api', { https: 40_001 })
    assert.deepEqual(await ports('team-a'), [40_001])

    const second = await start('10.244.0.9')
    assert.deepEqual(await second.ensure(owner, 'api'), service)
    await second.setEndpoints(owner, service, 'api', { https: 40_002 })
    const slice = await host.client.get(resources.endpointslices, 'team-a-ipv4', where)
    assert.deepEqual(slice['endpoints'][0].addresses, ['10.244.0.9'])
    assert.deepEqual(await ports('team-a'), [40_002])
    assert.equal(slice.metadata.labels!['kubernetes.io/service-name'], 'team-a')

    await second.remove(owner)
    for (const resource of [resources.services, resources.endpointslices])
      assert.deepEqual((await host.client.list(resource, where)).items, [])
  })

  test('neither adopts nor changes an unrelated Service', async () => {
    const theirs = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
    const before = await host.client.create(resources.services, theirs, where)
    const services = await start('10.244.0.5')
    const service = await services.ensure({ namespace, name: 'web' }, 'api')
    assert.equal(service.name, 'web-api')
    await host.client.create(resources.services, { ...theirs, metadata: { name: 'web-dns' } }, where)
    await host.client.create(resources.services, { ...theirs, metadata: { name: 'web-names' } }, where)
    await assert.rejects(services.ensure({ namespace, name: 'web' }, 'dns'), ServiceNameTakenError)
    await services.remove({ namespace, name: 'web' })
    const left = (await host.client.list(resources.services, where)).items
    assert.deepEqual(
      left.map((s) => s.metadata.name).toSorted((a, b) => a!.localeCompare(b!)),
      ['web', 'web-dns', 'web-names'],
    )
    assert.equal(left.find((s) => s.metadata.name === 'web')!.metadata.resourceVersion, before.metadata.resourceVersion)
  })

  test('derives a valid Service name from a name that is not one', async () => {
    const services = await start()
    assert.match((await services.ensure({ namespace, name: '2026.ci' }, 'api')).name, /^vc-2026-ci-[0-9a-f]{6}$/)
  })

  test('waits for the address of a deleted Service, even if its slices are gone', async () => {
    const owner = { namespace, name: 'deleted' }
    let pauses = 0
    // The host releases the address during the second pause.
    const pause = (_: number, run: () => void) => {
      if (++pauses === 2) void host.client.delete(resources.services, 'holder', where).then(run)
      else run()
      return () => {}
    }
    const services = new ControlPlaneServices(host.client, ['10.244.0.5'], { clock: { after: pause } })
    await services.ready()
    const { addresses } = await services.ensure(owner, 'api')
    await host.client.delete(resources.services, 'deleted', where)
    const holder = { metadata: { name: 'holder' }, spec: { clusterIP: addresses[0], ports: [{ port: 80 }] } }
    await host.client.create(resources.services, holder, where)
    assert.deepEqual((await services.ensure(owner, 'api')).addresses, addresses)
    assert.equal(pauses, 2)
    assert.deepEqual(services.takeMoves(owner), [])
  })

  test("refers to the manager's pod in endpoints", async () => {
    const owner = { namespace, name: 'targeted' }
    const pod = { namespace: 'tenantry', name: 'tenantry-0' }
    const services = new ControlPlaneServices(host.client, ['10.244.0.5'], { pod })
    await services.ready()
    await services.setEndpoints(owner, await services.ensure(owner, 'api'), 'api', { https: 40_001 })
    const slice = await host.client.get(resources.endpointslices, 'targeted-ipv4', where)
    assert.deepEqual(slice['endpoints'][0].targetRef, { kind: 'Pod', ...pod })
  })

  test('publishes no endpoints without an address that pods can reach', async () => {
    const services = await start('127.0.0.1')
    assert.equal(services.reachable, false)
    const owner = { namespace, name: 'local' }
    await services.setEndpoints(owner, await services.ensure(owner, 'api'), 'api', { https: 40_001 })
    assert.equal(
      (await host.client.list(resources.endpointslices, where)).items.some((s) => s.metadata.name === 'local-ipv4'),
      false,
    )
  })
})

test('ControlPlaneServices ignores an EndpointSlice in another namespace that names a cluster', async () => {
  await using host = await createCluster({ nodes: 0 })
  const owner = { namespace: 'default', name: 'team-a' }
  const metadata = {
    name: 'team-a-ipv4',
    labels: { 'tenantry.dev/answers': 'api' },
    annotations: { 'tenantry.dev/cluster': 'default/team-a', 'tenantry.dev/addresses': '10.96.0.99' },
  }
  const slice = { metadata, addressType: 'IPv4', endpoints: [], ports: [{ name: 'https', port: 40_001 }] }
  await host.client.create(resources.endpointslices, slice, { namespace: 'kube-public' })
  // As in a manager, the syncer is the first to index the shared cache.
  const endpoints = new ControlPlaneEndpoints(host.client)
  const services = new ControlPlaneServices(host.client)
  await services.ready()
  assert.deepEqual(
    [services.getApiPort(owner), services.has(owner, 'api'), endpoints.of(owner)],
    [undefined, false, []],
  )
  await host.client.create(resources.endpointslices, slice, { namespace: owner.namespace })
  await eventually('the own slice counts', () => services.getApiPort(owner) === 40_001 && services.has(owner, 'api'))
})
