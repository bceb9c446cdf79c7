/** The syncer's own enforcement of the quota and the limits. The tenant's API server has neither here, so it stores anything. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { resources } from '../../src/index.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { claimOf, storageClassOf, VolumeUser } from '../support/volumes.ts'

const { pods, services, persistentvolumeclaims: claims } = resources
/** What host pods have stored in `tenantry.dev/quota-usage`. Never adapt it to a change. */
const STORED_USAGE = 'count/pods=1,pods=1,cpu=750m,requests.cpu=750m'
let chain: Chain
let syncer, tenant, client

before(async () => {
  chain = await startChain('namespaces')
  client = chain.tenant.client
  syncer = (await chain.host.manager()).syncer
  await chain.host.client.create(resources.storageclasses, storageClassOf('fast'))
  await eventually('the class is mirrored', () => client.get(resources.storageclasses, 'fast'))
  tenant = await eventually('the tenant is synced', () => [...syncer.known()][0])
})
after(() => chain[Symbol.asyncDispose]())

const restrict = (isolation) => syncer.add({ ...tenant, isolation: { ...tenant.isolation, ...isolation } })
const merge = (body) => ({ type: 'merge', body })
const sized = (cpu) => ({ containers: [{ name: 'c', image: 'app', resources: { requests: { cpu } } }] })
const listOnHost = async (resource) =>
  (await chain.onHost(resource)).map(({ metadata }) => metadata.annotations!['tenantry.dev/name']!).sort()
const waitForEvent = (name, pattern) =>
  eventually(`${name} has the event ${pattern}`, async () =>
    (await chain.events(name)).some((one) => pattern.test(one)),
  )

async function waitForHeldBack(count) {
  await eventually(`${count} objects are held back`, () => syncer.countHeldBack() === count)
  await syncer.settled(chain.uid)
}

/** Simulated nodes cannot resize a running pod. */
async function createPending(name, cpu) {
  await client.create(pods, podOf(name, { ...sized(cpu), nodeSelector: { disk: 'none' } }), at)
  await eventually('the cache has the pod', () => syncer.hostPod(chain.uid, 'default', name))
}

async function clear(resource) {
  await client.deleteCollection(resource, at)
  await eventually('the host has none', async () => (await listOnHost(resource)).length === 0)
  await waitForHeldBack(0)
}

test('the syncer holds back pods beyond the quota, reports them, and stops none when the quota is lowered', async () => {
  await restrict({ quota: { pods: '2' } })
  const names = 'abcdef'.split('')
  await Promise.all(names.map((name) => client.create(pods, podOf(name), at)))
  await waitForHeldBack(4)
  const first = await listOnHost(pods)
  assert.equal(first.length, 2)
  await waitForEvent(
    names.find((name) => !first.includes(name)),
    /held back.*quota \(pods: 1 requested, 2 of 2 used\)/,
  )

  await client.delete(pods, first[0], at)
  await waitForHeldBack(3)
  const second = await listOnHost(pods)
  assert.equal(second.length, 2)

  syncer.remove(chain.uid)
  await restrict({ quota: { pods: '1' } })
  await waitForHeldBack(3)
  await client.patch(pods, second[0], merge({ metadata: { labels: { tier: 'web' } } }), at)
  await eventually(
    'the label is synced',
    async () => (await chain.getHostObject(pods, second[0])).metadata.labels!.tier,
  )
  assert.deepEqual(await listOnHost(pods), second)

  await restrict({ quota: { pods: '5' } })
  await eventually('all pods are on the host', async () => (await listOnHost(pods)).length === 5)
  await clear(pods)
})

test('the syncer holds back a resize beyond the quota, and pods that break the limits or declare no amount', async () => {
  await restrict({ quota: { 'requests.cpu': '1' } })
  await createPending('small', '500m')
  const resize = (cpu) =>
    client.patch(pods, 'small', { type: 'strategic', body: { spec: sized(cpu) } }, { ...at, subresource: 'resize' })
  const readCpu = async () => (await chain.getHostObject(pods, 'small')).spec.containers[0].resources.requests.cpu
  await resize('2')
  await waitForHeldBack(1)
  assert.equal(await readCpu(), '500m')
  await resize('900m')
  await eventually('the pod has grown', async () => (await readCpu()) === '900m')
  await client.create(pods, podOf('unsized'), at)
  await waitForEvent('unsized', /held back.*must specify requests.cpu.*create it again/)
  await restrict({ limits: [{ type: 'Container', max: { cpu: '1' } }] })
  await waitForEvent('unsized', /held back.*maximum cpu usage per Container is 1.*create it again/)
  assert.deepEqual(await listOnHost(pods), ['small'])
  await waitForHeldBack(1)
  await clear(pods)
})

test('the syncer gives the defaults of the limits only to new host pods, and counts them in the quota', async () => {
  const quota = { 'limits.cpu': '1' }
  const setDefault = (cpu) => restrict({ quota, limits: [{ type: 'Container', max: { cpu }, default: { cpu } }] })
  const readLimit = async (name) => (await chain.getHostObject(pods, name)).spec.containers[0].resources?.limits?.cpu
  await restrict({})
  await chain.run('running')
  await restrict({ quota })
  await client.create(pods, podOf('held', { nodeSelector: { disk: 'none' } }), at)
  await waitForHeldBack(1)
  await setDefault('600m')
  await eventually('the cache has the pod', () => syncer.hostPod(chain.uid, 'default', 'held'))

  syncer.remove(chain.uid)
  await setDefault('500m')
  await client.create(pods, podOf('beyond'), at)
  for (const name of ['running', 'held']) {
    await client.patch(pods, name, merge({ metadata: { labels: { tier: 'web' } } }), at)
    await eventually('the label is synced', async () => (await chain.getHostObject(pods, name)).metadata.labels!.tier)
    assert.doesNotMatch((await chain.events(name)).join(), /SyncError/)
  }
  await waitForHeldBack(1)
  assert.deepEqual([await readLimit('running'), await readLimit('held')], [undefined, '600m'])
  await clear(pods)
})

test('the syncer holds back the objects of namespaces beyond count/namespaces', async () => {
  await restrict({ quota: { 'count/namespaces': '1' } })
  const names = ['one', 'two', 'three']
  for (const name of names) await client.create(resources.namespaces, { metadata: { name } })
  await Promise.all(
    names.map((namespace) =>
      eventually('the pod is admitted', () =>
        client.create(pods, podOf('p', { automountServiceAccountToken: false }), { namespace }),
      ),
    ),
  )
  for (const count of [2, 1, 0]) {
    const name = await eventually('a pod is synced', () => names.find((one) => syncer.hostPod(chain.uid, one, 'p')))
    await waitForHeldBack(count)
    names.splice(names.indexOf(name), 1)
    await client.delete(resources.namespaces, name)
  }
})

test('the syncer charges a pod with its recorded usage, and not with what the host has added', async () => {
  const quota = { 'requests.cpu': '1' }
  await restrict({ quota })
  await createPending('grown', '500m')
  const { name, annotations } = (await chain.getHostObject(pods, 'grown')).metadata
  assert.equal(annotations!['tenantry.dev/quota-usage'], 'count/pods=1,pods=1,cpu=500m,requests.cpu=500m')
  const patchOnHost = async (body, more = {}) => {
    const { metadata } = await chain.host.client.patch(
      pods,
      name!,
      { type: 'strategic', body },
      { ...chain.hostAt, ...more },
    )
    const readVersion = () => Number(syncer.hostPod(chain.uid, 'default', 'grown').pod.metadata.resourceVersion)
    await eventually('the cache has the change', () => readVersion() >= Number(metadata.resourceVersion))
  }
  await patchOnHost({ spec: sized('1') }, { subresource: 'resize' })
  await chain.run('second', sized('250m'))
  await patchOnHost({ metadata: { annotations: { 'tenantry.dev/quota-usage': STORED_USAGE } } })
  await client.create(pods, podOf('third', sized('250m')), at)
  await waitForHeldBack(1)
  await clear(pods)
})

test('the syncer counts retained volumes, and holds back claims and expansions beyond the quota', async () => {
  await restrict({ quota: { 'requests.storage': '2Gi' } })
  const user = new VolumeUser(client, chain.host.client)
  const { volume } = await user.retain('old')
  await user.bind(claimOf('data'))
  await client.create(claims, claimOf('more'), at)
  await client.patch(claims, 'data', merge({ spec: { resources: { requests: { storage: '500Gi' } } } }), at)
  await waitForHeldBack(2)
  await client.delete(resources.persistentvolumes, volume)
  await user.bound('more')
  assert.equal((await user.hostClaim('data'))!.spec.resources.requests.storage, '1Gi')
  await clear(claims)
})

test('the syncer holds back a load balancer, also when the tenant updates the Service', async () => {
  await client.create(services, { metadata: { name: 'lb' }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } }, at)
  const { metadata } = await chain.getHostObject(services, 'lb')
  await restrict({ quota: { 'services.loadbalancers': '0' } })
  await chain.host.client.delete(services, metadata.name!, chain.hostAt)
  await waitForHeldBack(1)
  const ports = [80, 81].map((port) => ({ name: `p${port}`, port }))
  await assert.rejects(client.patch(services, 'lb', merge({ spec: { ports } }), at), /held back.*loadbalancers/)
  assert.deepEqual(await listOnHost(services), [])
})
