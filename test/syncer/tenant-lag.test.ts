/** A tenant's API server in another process: its watches are independent, and its namespaces end while work is queued. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { createFairQueue } from '../../src/client/fair-queue.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { ControllerEngine } from '../../src/controllers/engine.ts'
import { volumeBinder } from '../../src/controllers/volumes/binder.ts'
import { createCluster, resources } from '../../src/index.ts'
import { Syncer } from '../../src/syncer/syncer.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway } from '../support/gateway.ts'

const { persistentvolumeclaims: claims, persistentvolumes: volumes, pods } = resources
const size = { storage: '1Gi' }
const modes = { accessModes: ['ReadWriteMany'], storageClassName: 'manual' }
const CLAIM = { metadata: { name: 'files' }, spec: { ...modes, resources: { requests: size } } }
const VOLUME = {
  metadata: { name: 'files' },
  spec: { ...modes, capacity: size, nfs: { server: 'files.example', path: '/a' } },
}

async function connect(ends: AsyncDisposableStack, kubeconfig: string) {
  const gateway = ends.use(new Gateway(kubeconfig))
  await gateway.start()
  return { gateway, client: ends.adopt(new HttpsClient(parseKubeconfig(gateway.kubeconfig)), (one) => one.close()) }
}

suite('Syncer', () => {
  const ends = new AsyncDisposableStack()
  const errors: string[] = []
  let chain: Chain
  let gateway: Gateway
  let hostGateway: Gateway

  before(async () => {
    chain = ends.use(await startChain('namespaces'))
    const { host, tenant, uid, place } = chain
    const connection = await connect(ends, tenant.kubeconfig)
    gateway = connection.gateway
    const manager = await host.manager()
    manager.syncer.remove(uid)
    const hostConnection = await connect(ends, host.kubeconfig)
    hostGateway = hostConnection.gateway
    const syncer = new Syncer({
      host: hostConnection.client,
      rules: { volumes: ['nfs'] },
      newQueue: () => createFairQueue<never>(),
      // A scan would hide work that no event has queued.
      scanInterval: 0,
      onError: (message, { error }) => errors.push(`${message}: ${String(error)}`),
    })
    ends.defer(() => syncer.stop())
    await syncer.start()
    const { namespace, name } = tenant.object.metadata as { namespace: string; name: string }
    const api = manager.controlPlane(uid)!.endpoint
    await syncer.add({
      uid,
      namespace,
      name,
      client: connection.client,
      placement: place,
      api,
      nodeView: 'needed',
      weight: 1,
    })
  })
  after(() => ends.disposeAsync())

  test("does not report a claim as lost when its binding arrives before its volume's, and starts its pod", async () => {
    const { client } = chain.tenant
    await client.create(claims, CLAIM, at)
    await client.create(
      pods,
      podOf('web', { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'files' } }] }),
      at,
    )
    await eventually('the pod waits', async () => (await chain.events('web')).length > 0)
    const deliver = await gateway.pauseWatches(volumes.resource)
    await client.create(volumes, VOLUME)
    await eventually('the claim has the volume', async () => (await client.get(claims, 'files', at))['spec'].volumeName)
    await chain.run('later')
    deliver()
    assert.deepEqual(
      gateway.requests.filter((request) => request.endsWith('/files/status')),
      [],
    )
    assert.doesNotMatch((await chain.events('files')).join(), /data is lost/)
    await chain.pod('web', 'runs', ({ status }) => status.phase === 'Running')
  })

  test('neither logs nor retries the binding and the events that a terminating namespace rejects', async () => {
    const { client } = chain.tenant
    const where = { namespace: 'ending' }
    await client.create(resources.namespaces, { metadata: { name: 'ending' } })
    await eventually('the account exists', () => client.get(resources.serviceaccounts, 'default', where))
    const deleted = Promise.withResolvers<void>()
    const isCreate = (request: string) => /^POST .*\/ending\/.*(binding|events)$/.test(request)
    gateway.hold = (request) => (isCreate(request) ? deleted.promise : undefined)
    await client.create(pods, podOf('last', {}, { finalizers: ['example.com/hold'] }), where)
    await eventually('both are sent', () => new Set(gateway.requests.filter(isCreate)).size === 2)
    await client.delete(resources.namespaces, 'ending')
    deleted.resolve()
    await eventually(
      'the pod is being deleted',
      async () => (await client.get(pods, 'last', where)).metadata.deletionTimestamp,
    )
    assert.deepEqual(
      errors.filter((text) => text.includes('ending')),
      [],
    )
    const { items } = await chain.host.client.list(resources.events)
    const copies = gateway.requests.filter((request) => request.endsWith('/ending/events'))
    assert.ok(copies.length <= items.filter(({ involvedObject }) => involvedObject.name === 'last').length)
  })

  test('logs a lasting rejection by the host once, and keeps retrying', async () => {
    const countCreates = () => hostGateway.requests.filter((request) => /^POST .*\/pods$/.test(request)).length
    const before = countCreates()
    // The tenant's API server accepts this value, which leaves the host no room for the syncer's annotations.
    const annotations = { a: 'a'.repeat((256 << 10) - 1) }
    await chain.tenant.client.create(pods, podOf('rejected', {}, { annotations }), at)
    await eventually('the syncer has retried', () => countCreates() >= before + 4)
    assert.equal(errors.filter((text) => /rejected.*Too long/.test(text)).length, 1, errors.join('\n'))
  })

  test('rejects an update that takes a pod beyond the limit on labels', async () => {
    await chain.run('labelled')
    const labels = Object.fromEntries(Array.from({ length: 1001 }, (_, n) => [`a${n}`, '']))
    await assert.rejects(
      chain.tenant.client.patch(pods, 'labelled', { type: 'merge', body: { metadata: { labels } } }, at),
      /is forbidden: metadata.labels has 1001 labels/,
    )
  })
})

test('volumeBinder does not release a volume whose claim its cache does not show yet', async () => {
  await using ends = new AsyncDisposableStack()
  const cluster = ends.use(await createCluster({ controllers: 'none' }))
  const { gateway, client } = await connect(ends, cluster.kubeconfig)
  const engine = new ControllerEngine({ log: { debug() {}, info() {}, warn() {}, error() {} } })
  ends.defer(() => engine.close())
  engine.add({ id: 'test', client }, [volumeBinder])
  await client.informer(claims).ready()
  await gateway.pauseWatches(claims.resource)
  const { uid } = (await client.create(claims, { ...CLAIM, spec: { ...CLAIM.spec, volumeName: 'files' } }, at)).metadata
  await client.create(volumes, { ...VOLUME, spec: { ...VOLUME.spec, claimRef: { ...at, name: 'files', uid } } })
  const phase = await eventually('the volume has a phase', async () => {
    const { status } = await client.get(volumes, 'files')
    return status.phase !== 'Pending' && status.phase
  })
  assert.equal(phase, 'Bound')
})
