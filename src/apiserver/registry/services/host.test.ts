/** Tests Services whose addresses are allocated by a host cluster. Both clusters are real. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SYNCER_USER } from '../../authn/engine.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Call } from '../../contract.ts'
import { call, captureStatusError, testCluster, type TestCluster } from '../fixture.ts'
import type { AskedService, ServiceHost } from './host.ts'

interface Fixture {
  readonly cluster: TestCluster
  readonly host: TestCluster
  readonly asked: AskedService[]
  /** How writes ended. */
  readonly ends: (number | undefined)[]
  make(name: string, spec?: object): Promise<KubeObject>
  patch(name: string, spec: object, by?: Call): Promise<KubeObject>
}

async function fixture(): Promise<Fixture> {
  const host = await testCluster({ serviceCidr: '172.30.0.0/16' })
  const asked: AskedService[] = []
  const ends: (number | undefined)[] = []
  const serviceHost: ServiceHost = {
    async ask(question) {
      asked.push(structuredClone(question))
      const { service, old } = question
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
  const make = (name: string, spec: object = {}) =>
    cluster.create('v1/services', {
      metadata: { name, namespace: 'default' },
      spec: { ports: [{ port: 80, protocol: 'TCP' }], ...spec },
    })
  return { cluster, host, asked, ends, make, patch }
}

test('the response to a create contains what the host allocated', async () => {
  const { cluster, asked, ends, make } = await fixture()
  const warnings: string[] = []
  const made = await cluster.create('v1/services', { metadata: { name: 'a', namespace: 'default' }, spec: { type: 'NodePort', ports: [{ port: 80, protocol: 'TCP' }] } }, { ...call, warnings }) // prettier-ignore
  assert.match(made['spec'].clusterIP, /^172\.30\./)
  assert.ok(made['spec'].ports[0].nodePort >= 30_000)
  assert.deepEqual(made['spec'].ipFamilies, ['IPv4'])
  assert.deepEqual([asked[0]!.service.metadata.uid, ends], [made.metadata.uid, [Number(made.metadata.resourceVersion)]])
  assert.deepEqual(warnings, ['it is elsewhere'])
  assert.equal(
    (await make('name', { type: 'ExternalName', externalName: 'x.example', ports: [] }))['spec'].clusterIP,
    undefined,
  )
  assert.equal((await make('kubernetes'))['spec'].clusterIP, '172.30.0.1')
  assert.equal(asked.length, 1, 'nobody is asked for what needs nothing')
})

test('the host is not called for an invalid write, and a later failure is rolled back', async () => {
  const { cluster, asked, ends, make } = await fixture()
  assert.match(await captureStatusError(make('wrong', { type: 'Odd' })), /^422/)
  await make('a')
  assert.equal(await captureStatusError(make('a')), '409 AlreadyExists: services "a" already exists')
  assert.equal(asked.length, 1)
  const both = await Promise.allSettled([
    make('b'),
    make('c', { clusterIP: '172.30.0.9' }),
    make('c', { clusterIP: '172.30.0.8' }),
  ])
  assert.equal(both.filter((one) => one.status === 'rejected').length, 1)
  assert.equal(ends.filter((revision) => revision !== undefined).length, 3)
  await cluster.create('v1/services', { metadata: { name: 'dry', namespace: 'default' }, spec: { ports: [{ port: 80 }] } }, { ...call, dryRun: true }) // prettier-ignore
  assert.equal(asked.at(-1)!.dryRun, true)
})

test('an update requests only the allocations that the Service lacks', async () => {
  const { asked, make, patch } = await fixture()
  const { spec } = (await make('a')) as KubeObject & { spec: { clusterIP: string } }
  const since = async (change: object): Promise<number> => {
    const before = asked.length
    await patch('a', change)
    return asked.length - before
  }
  assert.equal(
    await since({ selector: { app: 'x' }, sessionAffinity: 'ClientIP', trafficDistribution: 'PreferClose' }),
    0,
  )
  assert.equal(await since({ type: 'NodePort' }), 1)
  assert.equal(await since({ ports: [{ port: 80, protocol: 'TCP', targetPort: 8080 }] }), 0)
  assert.equal(await since({ ports: [{ port: 80, name: 'a' }, { port: 81, name: 'b' }] }), 1) // prettier-ignore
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
  const { asked, make, patch } = await fixture()
  const made = await make('a', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' })
  const syncer: Call = { user: SYNCER_USER }
  const given = { clusterIP: '10.1.2.3', clusterIPs: ['10.1.2.3'], healthCheckNodePort: 1234 }
  assert.notEqual(made['spec'].healthCheckNodePort, 1234)
  const now = await patch('a', given, syncer)
  for (const [field, value] of Object.entries(given)) assert.deepEqual(now['spec'][field], value)
  assert.equal(asked.length, 1)
})
