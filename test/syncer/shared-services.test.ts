/** The rules `hostServices` and `publishedServices` through a manager process. test/node/shared-services.test.ts sends real traffic. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { resources, type Client, type KubeObject } from '../../src/index.ts'
import { allows, type ModelPod } from '../../src/syncer/resources/network-policy-fixture.ts'
import { eventually } from '../support/eventually.ts'
import { ManagerProcess } from '../support/manager-process.ts'
import { at } from '../support/managers.ts'
import { liftQuarantine, stopSyncByQuarantine } from '../support/quarantine.ts'

const [inDefault, platform, data, apps] = ['default', 'platform', 'data', 'apps'].map((namespace) => ({ namespace }))
const MARKER = { 'tenantry.dev/view': 'host-service' }

const service = (name: string, spec: object = {}, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, ...metadata },
  spec: { selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }], ...spec },
})
const alias = (name: string, externalName: string) =>
  service(name, { type: 'ExternalName', externalName, selector: undefined, ports: undefined })
const slice = (name: string, of: string, address: string, port = 5432): KubeObject => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name, labels: { 'kubernetes.io/service-name': of } },
  addressType: 'IPv4',
  endpoints: [{ addresses: [address] }],
  ports: [{ name: '', port }],
})
const merge = (body: object) => ({ type: 'merge', body }) as const

/** Returns the address of a new pod once it is ready. */
async function runPod(
  client: Client,
  where: { namespace: string },
  name: string,
  app = name,
  more: object = {},
): Promise<string> {
  const spec = { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'c' }], ...more }
  await eventually('the pod is accepted', () =>
    client.create(resources.pods, { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app } }, spec }, where),
  )
  return eventually(
    `${name} has an address`,
    async () => (await client.get(resources.pods, name, where))['status'].podIP,
  )
}

async function listEndpoints(client: Client, where: { namespace: string }, name: string): Promise<string> {
  const { items } = await client.list(resources.endpointslices, {
    ...where,
    labelSelector: `kubernetes.io/service-name=${name}`,
  })
  return items
    .flatMap((one) => one['endpoints'] ?? [])
    .map(({ addresses }) => addresses[0])
    .toSorted((a, b) => a.localeCompare(b))
    .join()
}

const waitForCondition = (manager: ManagerProcess, cluster: string, reason: string, message = /./) =>
  eventually(`${cluster} reports ${reason} ${message}`, async () => {
    const found = (await manager.host.get(cluster)).status!.conditions!.find(({ type }) => type === 'ServicesShared')!
    assert.equal(found.reason, reason, found.message)
    assert.match(found.message, message)
    return found
  })

suite('shared Services', () => {
  let manager: ManagerProcess
  let host: Client
  let red: Client
  let blue: Client
  const addresses: Record<string, string> = {}
  const hostServices = ['db', 'peers', 'legacy', 'mail', 'cache'].map((name) => ({
    from: `platform/${name}`,
    to: `data/${name}`,
  }))
  const setRules = (cluster: string, rules: object | null) =>
    host.patch(resources.virtualclusters, cluster, merge({ spec: { rules } }), at)
  const waitForAnswer = (name: string, part: string) =>
    eventually(`${name} gives ${part}`, async () =>
      (await manager.resolve('red', `${name}.svc.cluster.local`)).includes(part),
    )
  const waitUntilGone = (client: Client, where: { namespace: string }, name: string) =>
    eventually(
      `${name} is gone`,
      async () =>
        (await ignoreNotFound(client.get(resources.services, name, where))) === undefined &&
        (await listEndpoints(client, where, name)) === '',
    )

  /** Whether the host's NetworkPolicies let the pod `web` of a tenant connect to a pod of `platform`, or to an address. */
  async function mayConnect(cluster: string, target: string, port: number): Promise<boolean> {
    const [namespaces, policies, pods] = await Promise.all([
      host.list(resources.namespaces),
      host.list(resources.networkpolicies),
      host.list(resources.pods),
    ])
    const toModel = (pod?: KubeObject): ModelPod | undefined =>
      pod && { namespace: pod.metadata.namespace!, labels: pod.metadata.labels!, ip: pod['status'].podIP, ports: [] }
    const from = pods.items.find(
      ({ metadata }) =>
        metadata.annotations?.['tenantry.dev/cluster'] === `tenantry/${cluster}` &&
        metadata.annotations['tenantry.dev/name'] === 'web',
    )
    const to = pods.items.find(({ metadata }) => metadata.namespace === 'platform' && metadata.name === target)
    const model = {
      namespaces: Object.fromEntries(namespaces.items.map(({ metadata }) => [metadata.name!, metadata.labels!])),
      policies: policies.items.map(({ metadata, spec }) => ({ namespace: metadata.namespace!, spec })),
    }
    return allows(model, { from: toModel(from)!, to: toModel(to) ?? { ip: target }, protocol: 'TCP', port })
  }

  before(async () => {
    manager = await ManagerProcess.start('--no-escalation-policy')
    host = manager.host.client
    for (const name of ['platform', 'apps'])
      await host.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    const isolation = { networkPolicy: { enabled: true } }
    red = await manager.create('red', { isolation, rules: { hostServices } })
    blue = await manager.create('blue', { isolation, placement: 'single', engine: 'dedicated' })
    ;[addresses['red'], addresses['blue'], addresses['db'], addresses['peer']] = await Promise.all([
      runPod(red, inDefault, 'web'),
      runPod(blue, inDefault, 'web'),
      runPod(host, platform, 'db'),
      runPod(host, platform, 'peer-0', 'peers', { hostname: 'peer-0', subdomain: 'peers' }),
      runPod(host, platform, 'vault'),
    ])
  })
  after(() => manager?.[Symbol.asyncDispose]())

  test('hostServices: a missing Service is reported, and every type resolves once it exists', async () => {
    await waitForCondition(
      manager,
      'red',
      'ServiceNotFound',
      /^hostServices\[0\]: the host has no Service platform\/db;/,
    )
    await eventually('an event', async () =>
      (await host.list(resources.events, at)).items.some((one) => one['reason'] === 'ServiceNotShared'),
    )
    const create = async (object: KubeObject) =>
      (await host.create(resources.services, object, platform))['spec'].clusterIP
    const db = await create(service('db', { type: 'NodePort' }))
    await create(service('peers', { clusterIP: 'None' }))
    const legacy = await create(service('legacy', { selector: undefined }))
    await host.create(resources.endpointslices, slice('legacy', 'legacy', '192.168.7.7'), platform)
    await create(alias('mail', 'mail.example.com'))
    await create(alias('cache', 'legacy.platform.svc.cluster.local'))
    await waitForCondition(manager, 'red', 'Shared')
    await waitForAnswer('db.data', db)
    await waitForAnswer('legacy.data', legacy)
    await waitForAnswer('cache.data', legacy)
    await waitForAnswer('peer-0.peers.data', addresses['peer'])
    assert.equal((await red.get(resources.services, 'mail', data))['spec'].externalName, 'mail.example.com')
    const { spec } = await red.get(resources.services, 'db', data)
    assert.deepEqual([spec.type, spec.selector, spec.ports[0].nodePort], ['ClusterIP', undefined, undefined])
    assert.deepEqual(
      (await host.list(resources.services, { labelSelector: 'tenantry.dev/managed-by=tenantry' })).items.filter(
        ({ metadata }) => metadata.annotations?.['tenantry.dev/namespace'] === 'data',
      ),
      [],
    )
    assert.doesNotMatch(await manager.resolve('blue', 'db.data.svc.cluster.local'), new RegExp(db))

    await runPod(red, data, 'client')
    const [onHost] = (await host.list(resources.pods, { fieldSelector: 'metadata.name=client' })).items
    assert.equal(
      onHost['spec'].containers[0].env.find((one: KubeObject) => one['name'] === 'DB_SERVICE_HOST').value,
      db,
    )
  })

  test('hostServices: network isolation opens their pods and ports, and nothing else', async () => {
    for (const [target, port] of [
      ['db', 8080],
      ['peer-0', 8080],
      ['192.168.7.7', 5432],
    ] as const) {
      await eventually(`red reaches ${target}`, () => mayConnect('red', target, port))
      assert.equal(await mayConnect('red', target, 22), false)
      assert.equal(await mayConnect('blue', target, port), false)
    }
    for (const target of ['vault', '192.168.7.8']) assert.equal(await mayConnect('red', target, 8080), false)

    const policy = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'own' },
      spec: { podSelector: {}, policyTypes: ['Egress'] },
    }
    await red.create(resources.networkpolicies, policy, inDefault)
    await eventually("the tenant's policy narrows it", async () => !(await mayConnect('red', 'db', 8080)))
    const egress = [
      {
        to: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'data' } } }],
        ports: [{ port: 8080 }, { port: 22 }],
      },
    ]
    await red.patch(resources.networkpolicies, 'own', merge({ spec: { egress } }), inDefault)
    await eventually('its namespace selects it', () => mayConnect('red', 'db', 8080))
    for (const [target, port] of [
      ['db', 22],
      ['vault', 8080],
      ['192.168.7.7', 5432],
    ] as const)
      assert.equal(await mayConnect('red', target, port), false)
    await red.delete(resources.networkpolicies, 'own', inDefault)
  })

  test('hostServices: a tenant can neither redirect the Service nor widen what it reaches', async () => {
    for (const spec of [{ selector: { app: 'web' } }, { type: 'NodePort' }, { ports: [{ port: 22 }] }])
      await assert.rejects(
        red.patch(resources.services, 'db', merge({ spec }), data),
        /is mirrored from the host cluster/,
      )
    const [mirrored] = (
      await red.list(resources.endpointslices, { ...data, labelSelector: 'kubernetes.io/service-name=db' })
    ).items
    await assert.rejects(
      red.patch(resources.endpointslices, mirrored.metadata.name!, merge({ ports: [{ port: 22 }] }), data),
      /is mirrored/,
    )
    await red.create(resources.endpointslices, slice('mine', 'db', addresses['red']), data)
    await eventually('the slice is rejected', async () =>
      (await red.list(resources.events, data)).items.some((one) => /only the host decides/.test(one['message'])),
    )
    assert.equal(await listEndpoints(host, platform, 'db'), addresses['db'])
    const forged = await blue.create(resources.services, service('forged', {}, { annotations: MARKER }), inDefault)
    assert.equal(forged.metadata.annotations?.['tenantry.dev/view'], undefined)

    const { metadata, spec } = await red.get(resources.services, 'db', data)
    await red.delete(resources.services, 'db', data)
    await eventually(
      'it returns',
      async () => (await red.get(resources.services, 'db', data)).metadata.uid !== metadata.uid,
    )
    await red.patch(resources.services, 'db', merge({ metadata: { annotations: null } }), data)
    await waitForCondition(
      manager,
      'red',
      'NameTaken',
      /the virtual cluster has another Service data\/db, which stays unchanged/,
    )
    await eventually(
      'it is an ordinary Service',
      async () => (await red.get(resources.services, 'db', data))['spec'].clusterIP !== spec.clusterIP,
    )
    await red.delete(resources.endpointslices, 'mine', data)
    await red.delete(resources.services, 'db', data)
    await waitForCondition(manager, 'red', 'Shared')
    await eventually(
      'it has the endpoints of the host',
      async () => (await listEndpoints(red, data, 'db')) === addresses['db'],
    )
  })

  test('hostServices: the mirror and the policies follow changes and deletions on the host', async () => {
    await host.patch(resources.services, 'db', merge({ spec: { ports: [{ port: 81, targetPort: 8081 }] } }), platform)
    await eventually(
      'the port changes',
      async () => (await red.get(resources.services, 'db', data))['spec'].ports[0].port === 81,
    )
    await eventually(
      'the policy changes',
      async () => (await mayConnect('red', 'db', 8081)) && !(await mayConnect('red', 'db', 8080)),
    )
    await host.patch(
      resources.endpointslices,
      'legacy',
      merge({ endpoints: [{ addresses: ['192.168.7.8'] }] }),
      platform,
    )
    await eventually(
      'the address changes',
      async () => (await mayConnect('red', '192.168.7.8', 5432)) && !(await mayConnect('red', '192.168.7.7', 5432)),
    )
    await host.delete(resources.services, 'peers', platform)
    await waitUntilGone(red, data, 'peers')
    await eventually('the policy closes', async () => !(await mayConnect('red', 'peer-0', 8080)))
    const { spec } = await host.patch(
      resources.services,
      'mail',
      merge({ spec: { type: 'ClusterIP', externalName: null, ports: [{ port: 25 }] } }),
      platform,
    )
    await waitForAnswer('mail.data', spec.clusterIP)
  })

  test("publishedServices: the host gets the tenant's pods under the chosen names, and nothing else", async () => {
    const publishedServices = [
      { from: 'default/web', to: 'apps/{namespace}-{name}' },
      { from: 'default/peers', to: '{name}-peers' },
    ]
    await setRules('blue', { publishedServices })
    await waitForCondition(manager, 'blue', 'ServiceNotFound', /the virtual cluster has no Service default\/web/)
    await blue.create(resources.services, service('web', { type: 'LoadBalancer' }), inDefault)
    await blue.create(resources.services, service('peers', { clusterIP: 'None', selector: { app: 'web' } }), inDefault)
    await eventually(
      'it has the pod',
      async () => (await listEndpoints(host, apps, 'tenantry-blue')) === addresses['blue'],
    )
    await eventually(
      'the headless one too',
      async () => (await listEndpoints(host, at, 'blue-peers')) === addresses['blue'],
    )
    const { spec } = await host.get(resources.services, 'tenantry-blue', apps)
    assert.deepEqual([spec.type, spec.selector], ['ClusterIP', undefined])
    assert.equal((await host.get(resources.services, 'blue-peers', at))['spec'].clusterIP, 'None')
    await assert.rejects(
      blue.create(resources.services, service('clash', { clusterIP: spec.clusterIP }), inDefault),
      /already allocated/,
    )

    for (const [i, address] of [addresses['red'], addresses['db'], '192.168.7.7'].entries())
      await blue.create(resources.endpointslices, slice(`foreign-${i}`, 'web', address, 8080), inDefault)
    await waitForCondition(manager, 'blue', 'Unsupported', /endpoints that are not pods of the virtual cluster/)
    await blue.patch(resources.services, 'web', merge({ spec: { ports: [{ port: 81, targetPort: 8080 }] } }), inDefault)
    await eventually(
      'the port changes',
      async () => (await host.get(resources.services, 'tenantry-blue', apps))['spec'].ports[0].port === 81,
    )
    assert.equal(await listEndpoints(host, apps, 'tenantry-blue'), addresses['blue'])

    await blue.patch(
      resources.services,
      'peers',
      merge({ spec: { type: 'ExternalName', externalName: 'example.com' } }),
      inDefault,
    )
    await waitUntilGone(host, at, 'blue-peers')
  })

  test("publishedServices: a foreign Service and another tenant's Service stay unchanged", async () => {
    await red.create(resources.services, service('web'), inDefault)
    const taken = [
      ['tenantry-blue', apps],
      ['db', platform],
    ] as const
    const read = () =>
      Promise.all(
        taken.flatMap(([name, where]) => [host.get(resources.services, name, where), listEndpoints(host, where, name)]),
      )
    const original = await read()
    const targets = ['apps/tenantry-blue', 'platform/db', 'nowhere/web', 'apps/red']
    await setRules('red', { hostServices: null, publishedServices: targets.map((to) => ({ from: 'default/web', to })) })
    await waitForCondition(
      manager,
      'red',
      'NameTaken',
      /Service apps\/tenantry-blue, .*Service platform\/db, .*"nowhere" not found/,
    )
    await eventually(
      'the free name is published',
      async () => (await listEndpoints(host, apps, 'red')) === addresses['red'],
    )
    assert.deepEqual(await read(), original)
  })

  test('a tenant on the dedicated engine gets the Service that another tenant publishes', async () => {
    await setRules('blue', { hostServices: [{ from: 'apps/red', to: 'data/red' }] })
    await eventually('it has the pod', async () => (await listEndpoints(blue, data, 'red')) === addresses['red'])
    const { clusterIP } = (await host.get(resources.services, 'red', apps))['spec']
    assert.equal((await blue.get(resources.services, 'red', data))['spec'].clusterIP, clusterIP)
    await setRules('blue', { hostServices: null })
    await waitUntilGone(blue, data, 'red')
  })

  test('a published Service has no endpoints while a quarantine stops the sync', async () => {
    await stopSyncByQuarantine(manager.host, 'blue')
    await eventually('the endpoints are gone', async () => (await listEndpoints(host, apps, 'tenantry-blue')) === '')
    await liftQuarantine(manager.host, 'blue')
    await eventually(
      'they return',
      async () => (await listEndpoints(host, apps, 'tenantry-blue')) === addresses['blue'],
    )
  })

  test('published Services go with their Service, rule and cluster, and lose their endpoints in a pause', async () => {
    await blue.delete(resources.services, 'web', inDefault)
    await waitUntilGone(host, apps, 'tenantry-blue')
    await blue.create(resources.services, service('web'), inDefault)
    await eventually('it returns', async () => (await listEndpoints(host, apps, 'tenantry-blue')) === addresses['blue'])
    await host.patch(resources.virtualclusters, 'blue', merge({ spec: { paused: true } }), at)
    await manager.host.phase('blue', 'Paused')
    assert.equal(await listEndpoints(host, apps, 'tenantry-blue'), '')
    await setRules('red', {
      hostServices: [hostServices[0]],
      publishedServices: [{ from: 'default/web', to: 'apps/red' }],
    })
    await waitForCondition(manager, 'red', 'Shared')
    await red.get(resources.services, 'db', data)
    await host.delete(resources.virtualclusters, 'blue', at)
    await waitUntilGone(host, apps, 'tenantry-blue')

    await manager.stop()
    await setRules('red', null)
    await manager.resume()
    await waitUntilGone(host, apps, 'red')
    await waitUntilGone(await manager.connect('red'), data, 'db')
    await eventually('the policy closes', async () => !(await mayConnect('red', 'db', 8081)))
    await eventually('the condition goes', async () =>
      (await manager.host.get('red')).status!.conditions!.every(({ type }) => type !== 'ServicesShared'),
    )
  })
})

test('a manager that is restricted to a namespace shares Services there, and reports the others', async () => {
  await using manager = await ManagerProcess.start('--no-escalation-policy', true)
  const { spec } = await manager.host.client.create(resources.services, service('db'), at)
  const hostServices = [
    { from: '{namespace}/db', to: 'default/db' },
    { from: 'default/db', to: 'default/other' },
  ]
  const publishedServices = [{ from: 'default/web', to: 'default/web' }]
  const tenant = await manager.create('red', { placement: 'single', rules: { hostServices, publishedServices } })
  await waitForCondition(
    manager,
    'red',
    'Forbidden',
    /grant it list and watch .* namespace default\. publishedServices\[0\]: the manager is restricted/,
  )
  assert.equal((await tenant.get(resources.services, 'db', inDefault))['spec'].clusterIP, spec.clusterIP)
})
