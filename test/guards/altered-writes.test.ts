/** A tenant's mutating webhooks and policies see writes of the syncer and the controllers, and gain nothing from their privileges. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { httpsServer } from '../../src/apiserver/dial/fixture.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { claimOf, storageClassOf, VolumeUser } from '../support/volumes.ts'
import { assertRejected, at, pod, World } from './world.ts'

/** The egress policy allows only this address, on which the test's webhooks listen. */
const ALLOWED = '127.0.0.2'
const WEBHOOKS = {
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  resource: 'mutatingwebhookconfigurations',
  kind: 'MutatingWebhookConfiguration',
  namespaced: false,
}
const { persistentvolumes: volumes, persistentvolumeclaims: claims } = resources
const add = (path, value) => ({ op: 'add', path, value })
const SHRINK = [add('/spec/capacity/storage', '1')]

suite('a webhook that alters the writes of Tenantry', () => {
  const parts = new AsyncDisposableStack()
  let world: World
  /** The in-process client has the privileges of the controllers. */
  let client: HttpsClient
  let user: VolumeUser
  before(async () => {
    const isolation = { quota: { 'requests.storage': '3Gi' } }
    world = parts.use(await World.start({ isolation, storeLimit: '2Mi' }, { egress: { allowed: [`${ALLOWED}/32`] } }))
    client = parts.adopt(new HttpsClient(parseKubeconfig(world.tenant.kubeconfig)), (one) => one.close())
    user = new VolumeUser(client, world.host.client)
    await world.host.client.create(resources.storageclasses, storageClassOf('fast'))
    await eventually('the class is mirrored', () => client.get(resources.storageclasses, 'fast'))
  })
  after(() => parts.disposeAsync())

  /** Patches the updates of all users but the tenant, and returns a function that counts them. */
  async function alterUpdates(t, resource, patch) {
    const { status } = JSON.parse(
      await client.raw('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', JSON.stringify({})),
    )
    let count = 0
    const respond = (_, reply, body) => {
      const { request, ...review } = JSON.parse(body.toString())
      const alters = request.userInfo.username !== status.userInfo.username
      if (alters) count++
      const change = alters && { patchType: 'JSONPatch', patch: btoa(JSON.stringify(patch)) }
      const response = { uid: request.uid, allowed: true, ...change }
      reply.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ ...review, response }))
    }
    const { port, ca } = await httpsServer(t, respond, { host: ALLOWED, ips: [ALLOWED] })
    const hook = {
      name: 'alter.example.com',
      clientConfig: { url: `https://${ALLOWED}:${port}/`, caBundle: btoa(ca) },
      rules: [{ operations: ['UPDATE'], apiGroups: [''], apiVersions: ['v1'], resources: [resource] }],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    }
    await client.create(WEBHOOKS, { metadata: { name: 'alter' }, webhooks: [hook] })
    t.after(() => client.delete(WEBHOOKS, 'alter'))
    return () => count
  }

  /** Makes the garbage collector update an object: it removes the reference to an owner that does not exist. */
  async function addMissingOwner(resource, name, where = {}) {
    const { metadata } = await client.get(resources.namespaces, 'default')
    const owner = { apiVersion: 'v1', kind: 'Namespace', name: 'default', uid: metadata.uid }
    const ownerReferences = [owner, { ...owner, name: 'missing', uid: crypto.randomUUID() }]
    await client.patch(resource, name, { type: 'merge', body: { metadata: { ownerReferences } } }, where)
  }

  test('passes no field, reserved key or address to the host with the status of a pod', async (t) => {
    const theirs = (await world.runs(world.other, 'theirs')).status['podIP']
    const { uid } = world.other.object.metadata
    await alterUpdates(t, 'pods/status', [
      add('/spec/hostPID', true),
      add('/spec/containers/0/resources', { requests: { cpu: '1' } }),
      add('/metadata/labels', { 'tenantry.dev/cluster-uid': uid, altered: 'yes' }),
      add('/metadata/annotations', { 'tenantry.dev/name': 'theirs', 'k8s.v1.cni.cncf.io/networks': 'host' }),
      add('/status/podIP', theirs),
      add('/status/podIPs', [{ ip: theirs }]),
    ])
    const selector = { app: 'web' }
    await client.create(
      resources.services,
      { metadata: { name: 'web' }, spec: { selector, ports: [{ port: 80 }] } },
      at,
    )
    await client.create(resources.pods, pod('web', {}, { labels: selector }), at)
    const { metadata, spec } = await eventually('the altered labels are synced', async () => {
      const synced = await world.getHostObject(resources.pods, 'web')
      return Object.values(synced.metadata.labels).includes('yes') && synced
    })
    assert.equal((await client.get(resources.pods, 'web', at)).spec.hostPID, undefined)
    assert.deepEqual([spec.hostPID, spec.containers[0].resources?.requests?.cpu === '1'], [undefined, false])
    assert.equal(metadata.labels['tenantry.dev/cluster-uid'], world.tenant.object.metadata.uid)
    assert.equal(metadata.annotations['k8s.v1.cni.cncf.io/networks'], undefined)
    const { items } = await world.host.client.list(resources.endpointslices, { namespace: metadata.namespace })
    assert.ok(!JSON.stringify(items).includes(`"${theirs}"`))
    await client.delete(resources.pods, 'web', { ...at, gracePeriodSeconds: 0 })
  })

  test('does not shrink a retained volume when the syncer binds it', async (t) => {
    const { volume } = await user.retain('first')
    await client.patch(volumes, volume, { type: 'merge', body: { spec: { claimRef: null } } })
    await alterUpdates(t, 'persistentvolumes', [...SHRINK, add('/spec/storageClassName', 'free')])
    await user.bind(claimOf('second', { volumeName: volume }))
    const { spec } = await client.get(volumes, volume)
    assert.deepEqual([spec.capacity.storage, spec.storageClassName], ['1Gi', 'fast'])
  })

  test('does not free the quota of a retained volume through the garbage collector', async (t) => {
    const { volume } = await user.retain('kept', '2Gi')
    const count = await alterUpdates(t, 'persistentvolumes', SHRINK)
    // kube-apiserver learns of a webhook by a watch. A second update shows that the first one has ended.
    await eventually('the webhook has altered two updates', async () => {
      await addMissingOwner(volumes, volume)
      return count() >= 2
    })
    await assertRejected(
      () => client.create(claims, claimOf('more'), at),
      /exceeded quota: tenantry.*requests\.storage/,
    )
    assert.equal((await client.get(volumes, volume)).spec.capacity.storage, '2Gi')
  })

  test('neither marks a Service as mirrored nor changes its cluster IP through the garbage collector', async (t) => {
    const { spec } = await client.get(resources.services, 'kubernetes', at)
    const address = spec.clusterIP.replace(/\d+$/, '99')
    for (const patch of [
      [add('/metadata/annotations', { 'tenantry.dev/view': 'host-service' })],
      [add('/spec/clusterIP', address), add('/spec/clusterIPs', [address])],
    ])
      await t.test(patch[0].path, async (step) => {
        const informer = client.informer(resources.services)
        await informer.ready()
        const seen = new Set()
        step.after(informer.onEvent(({ object }) => seen.add(object.spec.clusterIP)))
        const count = await alterUpdates(step, 'services', patch)
        await eventually('the webhook has altered two updates', async () => {
          await addMissingOwner(resources.services, 'kubernetes', at)
          return count() >= 2
        })
        const { metadata } = await client.get(resources.services, 'kubernetes', at)
        assert.deepEqual([metadata.annotations?.['tenantry.dev/view'], seen.has(address)], [undefined, false])
      })
  })

  test('does not fill the store beyond the headroom of the syncer', async (t) => {
    const names = Array.from({ length: 30 }, (_, i) => `large-${i}`)
    await Promise.all(names.map((name) => world.runs(world.tenant, name)))
    const count = await alterUpdates(t, 'pods/status', [add('/metadata/annotations', { large: 'x'.repeat(200_000) })])
    for (const name of names) {
      const { metadata } = await world.getHostObject(resources.pods, name)
      const patch = { type: 'merge', body: { status: { message: 'changed' } } }
      await world.host.client.patch(resources.pods, metadata.name, patch, {
        namespace: metadata.namespace,
        subresource: 'status',
      })
    }
    await eventually('the syncer has repeated rejected writes', () => count() > names.length + 5)
    const { items } = await client.list(resources.pods, at)
    const storedMib = (items.filter(({ metadata }) => metadata.annotations?.large).length * 200_000) / 2 ** 20
    // The limit, and two units of 1 MiB.
    assert.ok(storedMib > 1 && storedMib <= 4, `${storedMib} MiB`)
  })
})
