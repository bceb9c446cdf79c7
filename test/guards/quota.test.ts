/** The quota across all of a tenant's namespaces: on create, on update, and under concurrent requests. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { resources, StatusError, type KubeObject } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { at, pod, World } from './world.ts'

const QUOTA = {
  pods: 4,
  'requests.cpu': 1,
  'limits.memory': '1Gi',
  'services.loadbalancers': 0,
  'services.nodeports': 1,
  'requests.storage': '10Gi',
  'count/secrets': 5,
  'count/networkpolicies.networking.k8s.io': 0,
  'count/namespaces': 6,
}
const LIMITS = [
  {
    type: 'Container',
    defaultRequest: { cpu: '10m' },
    default: { memory: '16Mi' },
    max: { cpu: '800m', memory: '900Mi' },
  },
]

const service = (name: string, type: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { type, ports: [{ port: 80 }] },
})
const claim = (name: string, storage: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
})
const sized = (name: string, amounts: object): KubeObject =>
  pod(name, { containers: [{ name: 'c', image: 'busybox', resources: { requests: amounts, limits: amounts } }] })
const exceeds = (what: string) => new RegExp(`^403 .*exceeded quota: tenantry, requested: .*${what}`)

suite('more than the quota is not had', () => {
  let world: World
  before(async () => {
    world = await World.start()
    await world.isolate({ quota: QUOTA, limits: LIMITS })
    await world.tenant.client.create(resources.services, service('inside', 'ClusterIP'), at)
    await world.tenant.client.create(resources.services, service('port', 'NodePort'), at)
  })
  after(() => world[Symbol.asyncDispose]())

  const CREATED = {
    'CPU, in two containers': [
      resources.pods,
      pod('big', {
        containers: ['a', 'b'].map((name) => ({
          name,
          image: 'x',
          resources: { requests: { cpu: '600m' }, limits: { cpu: '600m' } },
        })),
      }),
      exceeds('requests\\.cpu=1200m'),
    ],
    'memory, in two containers': [
      resources.pods,
      pod('fat', {
        containers: ['a', 'b'].map((name) => ({ name, image: 'x', resources: { limits: { memory: '800Mi' } } })),
      }),
      exceeds('limits\\.memory=1600Mi'),
    ],
    'a container above the limit': [
      resources.pods,
      sized('one', { cpu: '900m' }),
      /^403 .*maximum cpu usage per Container is 800m/,
    ],
    'a load balancer': [resources.services, service('balanced', 'LoadBalancer'), exceeds('services\\.loadbalancers=1')],
    'another node port': [resources.services, service('ported', 'NodePort'), exceeds('services\\.nodeports=1')],
    storage: [resources.persistentvolumeclaims, claim('large', '11Gi'), exceeds('requests\\.storage=11Gi')],
    'an object of a counted kind': [
      resources.networkpolicies,
      { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'x' }, spec: { podSelector: {} } },
      exceeds('count/networkpolicies'),
    ],
  } as const
  for (const [what, [resource, object, message]] of Object.entries(CREATED))
    test(what, () => world.assertRejected(() => world.tenant.client.create(resource, object, at), message))

  test('by a change of what is there', async () => {
    const balanced = { type: 'merge', body: { spec: { type: 'LoadBalancer' } } } as const
    await world.assertRejected(
      () => world.tenant.client.patch(resources.services, 'inside', balanced, at),
      exceeds('services\\.loadbalancers=1'),
    )
    const ported = { type: 'merge', body: { spec: { type: 'NodePort' } } } as const
    await world.assertRejected(
      () => world.tenant.client.patch(resources.services, 'inside', ported, at),
      exceeds('services\\.nodeports=1'),
    )
  })

  test('by a quota of the tenant’s own, or without the one that it sees', async () => {
    const wide = {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'wide' },
      spec: { hard: { 'services.loadbalancers': '9' } },
    }
    const quotas = { group: '', version: 'v1', resource: 'resourcequotas', kind: 'ResourceQuota', namespaced: true }
    await world.tenant.client.create(quotas, wide, at)
    const more = { type: 'merge', body: { spec: { hard: { 'services.loadbalancers': '9' } } } } as const
    const mine = () => world.tenant.client.create(resources.services, service('balanced', 'LoadBalancer'), at)
    await world.tenant.client.patch(quotas, 'tenantry', more, at).catch(() => undefined)
    await world.assertRejected(mine, exceeds('services\\.loadbalancers=1'))
    await world.tenant.client.delete(quotas, 'tenantry', at).catch(() => undefined)
    await world.assertRejected(mine, exceeds('services\\.loadbalancers=1'))
  })

  test('by concurrent requests in all namespaces', async () => {
    const { client } = world.tenant
    const namespaces = ['default', 'one', 'two']
    for (const name of namespaces.slice(1))
      await client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    const tries = Array.from({ length: 40 }, (_, i) => {
      const metadata = { name: `many-${i}` }
      return client.create(
        resources.secrets,
        { apiVersion: 'v1', kind: 'Secret', metadata },
        { namespace: namespaces[i % 3]! },
      )
    })
    const results = await Promise.allSettled(tries)
    const rejected = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as unknown] : []))
    for (const reason of rejected)
      assert.match((reason as StatusError).message, /exceeded quota: tenantry, requested: count\/secrets=1/)
    const { items } = await client.list(resources.secrets)
    assert.equal(items.length, 5)
  })
})

test('the cluster-wide quota admits a replacement while its ResourceQuota still shows the deleted object', async () => {
  await using world = await World.start()
  await world.isolate({ quota: { 'count/secrets': 1 } })
  const { client } = world.tenant
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'only' } }
  await client.create(resources.secrets, secret, at)
  for (let round = 0; round < 3; round++) {
    await eventually('the ResourceQuota shows the Secret', async () => {
      const { items } = await client.list(resources.resourcequotas)
      return items[0]?.['status']?.used?.['count/secrets'] === '1'
    })
    await client.delete(resources.secrets, 'only', at)
    await client.create(resources.secrets, secret, at)
  }
})

test("a tenant's ResourceQuota does not keep the usage of an object that the cluster-wide quota has rejected", async () => {
  await using world = await World.start()
  await world.isolate({ quota: { 'count/secrets': 0 } })
  const { client } = world.tenant
  const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'own' }, spec: { hard: { secrets: '3' } } }
  await client.create(resources.resourcequotas, quota, at)
  const isUnused = async () => (await client.get(resources.resourcequotas, 'own', at))['status']?.used?.secrets === '0'
  await eventually('the ResourceQuota is in effect', isUnused)
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'rejected' } }
  await world.assertRejected(() => client.create(resources.secrets, secret, at), exceeds('count/secrets=1'))
  await eventually('the ResourceQuota shows no usage', isUnused)
})

test("the VirtualCluster reports the real usage although a tenant's ResourceQuota has the name of the cluster-wide one", async () => {
  await using world = await World.start()
  const { client, object } = world.tenant
  const spec = { hard: { configmaps: '50' } }
  await client.create(
    resources.resourcequotas,
    { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'tenantry' }, spec },
    at,
  )
  for (const name of ['one', 'two']) await world.runs(world.tenant, name)
  await world.isolate({ quota: { pods: 1 } })
  const { name, namespace } = object.metadata
  const used = await eventually('the status has a usage', async () => {
    return (await world.host.client.get(resources.virtualclusters, name, { namespace })).status.used
  })
  assert.deepEqual(used, { pods: '2' })
  await waitForQuotaExceeded(world, 'pods: 2 of 1')
})

test('the manager reports a quota that was lowered below the usage during a pause', async () => {
  await using world = await World.start()
  const { client } = world.host
  const { name, namespace } = world.tenant.object.metadata
  const setPaused = (paused) =>
    client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec: { paused } } }, { namespace })
  await world.runs(world.tenant, 'one')
  await setPaused(true)
  await eventually('the cluster is paused', async () => {
    return (await client.get(resources.virtualclusters, name, { namespace })).status.phase === 'Paused'
  })
  await world.isolate({ quota: { pods: 0 } })
  await setPaused(false)
  await waitForQuotaExceeded(world, 'pods: 1 of 0')
})

function waitForQuotaExceeded({ host }: World, excess: string) {
  return eventually('the administrator is warned', async () => {
    const { items } = await host.client.list(resources.events)
    return items.some(({ reason, message }) => reason === 'QuotaExceeded' && message.includes(excess))
  })
}
