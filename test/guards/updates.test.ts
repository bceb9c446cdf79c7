/** Updates are validated too: an admitted object cannot be changed into one that would be denied. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { httpsServer } from '../../src/apiserver/dial/fixture.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { at, pod, assertRejected, World } from './world.ts'

suite('what is there does not become', () => {
  let world: World
  let theirs: string
  before(async () => {
    world = await World.start()
    await world.runs(world.tenant, 'web')
    theirs = (await world.runs(world.other, 'theirs')).status['podIP'] as string
    const spec = { ports: [{ port: 80 }] }
    await world.tenant.client.create(
      resources.services,
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec },
      at,
    )
    await world.getHostObject(resources.services, 'web')
  })
  after(() => world[Symbol.asyncDispose]())

  const PODS = {
    'a pod on the network of the node': { hostNetwork: true },
    'a pod among the processes of the node': { hostPID: true },
    'a pod with another account': { serviceAccountName: 'admin' },
    'a pod in another runtime': { runtimeClassName: 'plain' },
    'a pod on another node': { nodeName: 'node-2' },
    'a pod with files of the node': { volumes: [{ name: 'v', hostPath: { path: '/' } }] },
    'a pod with privileges': { containers: [{ name: 'c', image: 'busybox', securityContext: { privileged: true } }] },
    'a pod that evicts others': { priority: 2_000_000_000 },
  }
  for (const [what, spec] of Object.entries(PODS))
    test(what, () =>
      world.assertRejected(
        () => world.tenant.client.patch(resources.pods, 'web', { type: 'strategic', body: { spec } }, at),
        /^422 .*(may not change fields other than|field is immutable|may not)/,
      ),
    )

  const taken = (spec: object) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'taken' },
    spec: { ports: [{ port: 80 }], ...spec },
  })
  test('a Service at the address of the host’s API server', () =>
    world.assertRejected(
      () => world.tenant.client.create(resources.services, taken({ clusterIP: '10.96.0.1' }), at),
      /^422 .*already allocated/,
    ))
  test('a Service at another address', () =>
    world.assertRejected(
      () =>
        world.tenant.client.patch(
          resources.services,
          'web',
          { type: 'merge', body: { spec: { clusterIP: '10.96.0.1', clusterIPs: ['10.96.0.1'] } } },
          at,
        ),
      /^422 .*may not change once set/,
    ))

  test("access to another tenant's pod through an address set on the tenant's own pod", () =>
    world.assertIgnored(async () => {
      const status = { podIP: theirs, podIPs: [{ ip: theirs }] }
      await world.tenant.client.patch(
        resources.pods,
        'web',
        { type: 'merge', body: { status } },
        { ...at, subresource: 'status' },
      )
    }))

  test('access to the machine through an address set on a mirrored node', async (t) => {
    let requestCount = 0
    const server = await httpsServer(t, (_, response) => void response.writeHead(200).end(String(++requestCount)), {
      host: '127.0.0.1',
      ips: ['127.0.0.1'],
    })
    const { items } = await world.tenant.client.list(resources.nodes)
    const { name } = items[0]!.metadata as { name: string }
    const status = {
      addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
      daemonEndpoints: { kubeletEndpoint: { Port: server.port } },
    }
    const where = { subresource: 'status' }
    const patch = () => world.tenant.client.patch(resources.nodes, name, { type: 'merge', body: { status } }, where)
    // Only the in-process client of the own API server may write what is mirrored.
    if (World.kubernetesVersion === undefined) await patch()
    else await world.assertRejected(patch, /^403 .*status\.addresses is mirrored/)
    await world.tenant.client.raw('GET', `/api/v1/nodes/${name}/proxy/pods`).catch(() => undefined)
    await world.tenant.client.raw('GET', '/api/v1/namespaces/default/pods/web/log').catch(() => undefined)
    await world.tenant.client.raw('GET', `/api/v1/nodes/${name}:${server.port}/proxy/`).catch(() => undefined)
    assert.equal(requestCount, 0)
  })

  test('an event of the host', async () => {
    const { metadata } = await world.getHostObject(resources.pods, 'web')
    const involvedObject = { kind: 'Pod', namespace: 'default', name: metadata.name!, uid: metadata.uid! }
    const event: KubeObject = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: 'fake' },
      involvedObject,
      reason: 'Fake',
      message: 'from a tenant',
      type: 'Warning',
    }
    await world.assertIgnored(() => world.tenant.client.create(resources.events, event, at))
    const { items } = await world.host.client.list(resources.events)
    assert.ok(!items.some(({ message }) => message === 'from a tenant'))
  })

  test('another pod under a name that is free again', async () => {
    await world.runs(world.tenant, 'brief')
    const { metadata } = await world.getHostObject(resources.pods, 'brief')
    await world.tenant.client.delete(resources.pods, 'brief', { ...at, gracePeriodSeconds: 0 })
    const again = () => world.tenant.client.create(resources.pods, pod('brief', { hostNetwork: true }), at)
    await assertRejected(again, /^403 .*host namespaces/)
    const there = async () => {
      const { items } = await world.host.client.list(resources.pods)
      return items.filter((one) => one.metadata.annotations?.['tenantry.dev/name'] === 'brief')
    }
    for (const one of await there()) assert.equal(one.metadata.uid, metadata.uid)
    await eventually('the host pod is deleted', async () => (await there()).length === 0)
  })
})
