/** Tests Services whose addresses are allocated by a host cluster. Both clusters are real. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SYNCER_USER } from '../../authn/engine.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Call } from '../../contract.ts'
import { call, captureStatusError, testCluster, type TestCluster } from '../fixture.ts'
import type { RequestedService, ServiceHost } from './host.ts'

interface Fixture {
  readonly cluster: TestCluster
  readonly host: TestCluster
  readonly requests: RequestedService[]
  /** The outcomes of the writes. */
  readonly ends: (number | undefined)[]
  create(name: string, spec?: object): Promise<KubeObject>
  patch(name: string, spec: object, by?: Call): Promise<KubeObject>
}

async function fixture(): Promise<Fixture> {
  const host = await testCluster({ serviceCidr: '172.30.0.0/16' })
  const requests: RequestedService[] = []
  const ends: (number | undefined)[] = []
  const serviceHost: ServiceHost = {
    async allocate(request) {
      requests.push(structuredClone(request))
      const { service, old } = request
      const at = host.target('v1/services', 'default', service.metadata.name)
      const body = {
        metadata: { name: service.metadata.name!, namespace: 'default' },
        spec: structuredClone(service['spec']),
      }
      const there =
        old === undefined
          ? await host.api.create(call, { ...at, name: '' }, body)
          : await host.api.update(call, at, body)
      return { spec: there.object['spec'], warnings: ['it is elsewhere'], end: (revision) => void ends.push(revision) }
    },
  }
  const cluster = await testCluster({ serviceHost, serviceCidr: '172.30.0.0/16' })
  const patch = async (name: string, spec: object, by = call) =>
    (await cluster.api.patch(by, cluster.target('v1/services', 'default', name), 'merge', { spec })).object
  const create = (name: string, spec: object = {}) =>
    cluster.create('v1/services', {
      metadata: { name, namespace: 'default' },
      spec: { ports: [{ port: 80, protocol: 'TCP' }], ...spec },
    })
  return { cluster, host, requests, ends, create, patch }
}

test('the response to a create contains what the host allocated', async () => {
  const { cluster, requests, ends, create } = await fixture()
  const warnings: string[] = []
  const created = await cluster.create(
    'v1/services',
    {
      metadata: { name: 'a', namespace: 'default' },
      spec: { type: 'NodePort', ports: [{ port: 80, protocol: 'TCP' }] },
    },
    { ...call, warnings },
  )
  assert.match(created['spec'].clusterIP, /^172\.30\./)
  assert.ok(created['spec'].ports[0].nodePort >= 30_000)
  assert.deepEqual(created['spec'].ipFamilies, ['IPv4'])
  assert.deepEqual(
    [requests[0]!.service.metadata.uid, ends],
    [created.metadata.uid, [Number(created.metadata.resourceVersion)]],
  )
  assert.deepEqual(warnings, ['it is elsewhere'])
  assert.equal(
    (await create('name', { type: 'ExternalName', externalName: 'x.example', ports: [] }))['spec'].clusterIP,
    undefined,
  )
  assert.equal((await create('kubernetes'))['spec'].clusterIP, '172.30.0.1')
  assert.equal(requests.length, 1, 'the host is not called for a Service that needs no address')
})

test('the host is not called for an invalid write, and a later failure is rolled back', async () => {
  const { cluster, requests, ends, create } = await fixture()
  assert.match(await captureStatusError(create('wrong', { type: 'Odd' })), /^422/)
  await create('a')
  assert.equal(await captureStatusError(create('a')), '409 AlreadyExists: services "a" already exists')
  assert.equal(requests.length, 1)
  const both = await Promise.allSettled([
    create('b'),
    create('c', { clusterIP: '172.30.0.9' }),
    create('c', { clusterIP: '172.30.0.8' }),
  ])
  assert.equal(both.filter((one) => one.status === 'rejected').length, 1)
  assert.equal(ends.filter((revision) => revision !== undefined).length, 3)
  await cluster.create(
    'v1/services',
    { metadata: { name: 'dry', namespace: 'default' }, spec: { ports: [{ port: 80 }] } },
    { ...call, dryRun: true },
  )
  assert.equal(requests.at(-1)!.dryRun, true)
})

test('an update requests only the allocations that the Service lacks', async () => {
  const { requests, create, patch } = await fixture()
  const { spec } = (await create('a')) as KubeObject & { spec: { clusterIP: string } }
  const since = async (change: object): Promise<number> => {
    const before = requests.length
    await patch('a', change)
    return requests.length - before
  }
  assert.equal(
    await since({ selector: { app: 'x' }, sessionAffinity: 'ClientIP', trafficDistribution: 'PreferClose' }),
    0,
  )
  assert.equal(await since({ type: 'NodePort' }), 1)
  assert.equal(await since({ ports: [{ port: 80, protocol: 'TCP', targetPort: 8080 }] }), 0)
  assert.equal(
    await since({
      ports: [
        { port: 80, name: 'a' },
        { port: 81, name: 'b' },
      ],
    }),
    1,
  )
  assert.equal(await since({ ports: [{ port: 80, name: 'a', nodePort: 31_000 }] }), 1)
  assert.equal(await since({ type: 'LoadBalancer' }), 1)
  assert.equal(await since({ externalTrafficPolicy: 'Local' }), 1)
  assert.equal(await since({ type: 'ClusterIP' }), 0)
  assert.equal((await patch('a', { ipFamilies: null, ipFamilyPolicy: null }))['spec'].ipFamilyPolicy, 'SingleStack')
  assert.equal(await since({ type: 'ExternalName', externalName: 'x.example' }), 0)
  const back = await patch('a', { type: 'ClusterIP', externalName: null })
  assert.match(back['spec'].clusterIP, /^172\.30\./)
  assert.ok(spec.clusterIP !== undefined)
  assert.match(await captureStatusError(patch('a', { clusterIP: '172.30.3.3' })), /may not change once set/)
})

test('the syncer writes host allocations without calling the host', async () => {
  const { requests, create, patch } = await fixture()
  const created = await create('a', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' })
  const syncer: Call = { user: SYNCER_USER }
  const given = { clusterIP: '10.1.2.3', clusterIPs: ['10.1.2.3'], healthCheckNodePort: 1234 }
  assert.notEqual(created['spec'].healthCheckNodePort, 1234)
  const now = await patch('a', given, syncer)
  for (const [field, value] of Object.entries(given)) assert.deepEqual(now['spec'][field], value)
  assert.equal(requests.length, 1)
})

test("the host's node ports are matched with the ports of a Service in linear time", async () => {
  const ports = Array.from({ length: 200 }, (_, i) => ({ name: `p${i}`, port: 1000 + i, protocol: 'TCP' }))
  let reads = 0
  const given = ports.map(
    (port, i) => new Proxy({ ...port, nodePort: 30_000 + i }, { get: (...read) => (reads++, Reflect.get(...read)) }),
  )
  const spec = { clusterIP: '172.30.0.9', clusterIPs: ['172.30.0.9'], ipFamilies: ['IPv4'], ports: given.toReversed() }
  const serviceHost: ServiceHost = { allocate: async () => ({ spec, warnings: [], end() {} }) }
  const cluster = await testCluster({ serviceHost, serviceCidr: '172.30.0.0/16' })
  const service = await cluster.create('v1/services', {
    metadata: { name: 'many', namespace: 'default' },
    spec: { type: 'NodePort', ports },
  })
  assert.equal(service['spec'].ports[7].nodePort, 30_007)
  assert.ok(reads < 20 * ports.length, `${reads} reads`)
})
