/** A syncer with shards caches only their host objects, and a move between two syncers loses nothing. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createFairQueue } from '../../src/client/fair-queue.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { Partitions } from '../../src/client/informer/partitions.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { EMPTY_INFORMER } from '../../src/syncer/host/optional-informer.ts'
import { IngressHostOwnership } from '../../src/syncer/lifecycle/ingress-hosts.ts'
import { Syncer } from '../../src/syncer/syncer.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway } from '../support/gateway.ts'
import { storageClassOf, VolumeUser } from '../support/volumes.ts'

const LABEL = 'tenantry.dev/shard'
const SHARD = 5
const SHOP = { ingressClassName: 'web', rules: [{ host: 'shop.example' }] }
const holderOf = (tenant: string) => ({
  kind: 'Ingress',
  metadata: {
    name: tenant,
    labels: { 'tenantry.dev/managed-by': 'tenantry', 'tenantry.dev/cluster-uid': tenant, [LABEL]: '1' },
    annotations: { 'tenantry.dev/name': 'shop', 'tenantry.dev/uid': 'uid', 'tenantry.dev/holds-host-names': 'true' },
  },
  spec: SHOP,
})
const namesOf = (objects: readonly KubeObject[]) => objects.map(({ metadata }) => metadata.name!).sort()

suite('shards', () => {
  const ends = new AsyncDisposableStack()
  let chain: Chain
  let gateway: Gateway
  let first: Syncer
  let second: Syncer
  let tenant: Parameters<Syncer['add']>[0]
  let legacy: KubeObject
  const connect = () => ends.adopt(new HttpsClient(parseKubeconfig(gateway.kubeconfig)), (one) => one.close())
  const listPodWatches = () => [...gateway.watches].filter(({ url }) => url.startsWith('/api/v1/pods?'))

  async function startSyncer(): Promise<Syncer> {
    const shards = { count: 8, find: (id: string) => (id === chain.uid ? SHARD : undefined) }
    const rules = { endpoints: ['192.0.2.0/24'], ingressClasses: ['web'], exclusiveHosts: true }
    // Without resyncs, which would repair a lost event later.
    const options = { host: connect(), newQueue: () => createFairQueue<never>(), scanInterval: 0, shards, rules }
    const syncer = ends.adopt(new Syncer(options), (one) => one.stop())
    await syncer.start()
    return syncer
  }

  before(async () => {
    chain = ends.use(await startChain('namespaces'))
    gateway = ends.use(new Gateway(chain.host.kubeconfig))
    await gateway.start()
    // The chain's own manager is a single one, and writes no shard label.
    await chain.run('legacy')
    await chain.host.client.create(resources.ingressclasses, {
      metadata: { name: 'web' },
      spec: { controller: 'example.com/web' },
    })
    await chain.tenant.client.create(
      resources.services,
      { metadata: { name: 'db' }, spec: { ports: [{ port: 5432 }] } },
      at,
    )
    legacy = await chain.getHostObject(resources.pods, 'legacy')
    const { uid, place: placement } = chain
    const manager = await chain.host.manager()
    manager.syncer.remove(uid)
    const { client, endpoint: api } = manager.controlPlane(uid)!
    const { namespace, name } = chain.tenant.object.metadata as { namespace: string; name: string }
    tenant = { uid, namespace, name, client, placement, api, nodeView: 'needed', weight: 1 }
    ;[first, second] = await Promise.all([startSyncer(), startSyncer()])
  })
  after(() => ends.disposeAsync())

  test('an informer lists only the added partitions, and misses no event of the others meanwhile', async (t) => {
    const { client } = chain.host
    const put = (name: string, part?: string) =>
      client.create(resources.configmaps, { metadata: { name, labels: { suite: 'parts', ...(part && { part }) } } }, at)
    const change = (name: string, body: object) => client.patch(resources.configmaps, name, { type: 'merge', body }, at)
    const remove = (name: string) => client.delete(resources.configmaps, name, at)
    await Promise.all([put('kept', 'a'), put('added', 'b'), put('other', 'c'), put('plain'), put('unknown', 'x')])
    const partitions = new Partitions('part', ['a', 'b', 'c'])
    partitions.select(new Set(['a']))
    const watcher = connect()
    const informer = watcher.informer(resources.configmaps, { labelSelector: 'suite=parts', partitions })
    await informer.ready()
    assert.deepEqual(namesOf(informer.list()), ['kept', 'plain', 'unknown'])
    const events: string[] = []
    informer.onEvent(({ type, object }) => events.push(`${type} ${object.metadata.name} ${object['data']?.n ?? 0}`))
    events.length = 0

    const [requested, changed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    gateway.hold = (request) => (request.endsWith('/configmaps') ? (requested.resolve(), changed.promise) : undefined)
    const watch = t.mock.method(watcher, 'watch')
    partitions.select(new Set(['a', 'b']))
    assert.equal(informer.synced, false)
    await requested.promise
    for (const n of ['1', '2']) for (const name of ['kept', 'added']) await change(name, { data: { n } })
    for (const part of ['a', 'b']) await put(`brief-${part}`, part).then(() => remove(`brief-${part}`))
    await change('plain', { metadata: { labels: { part: 'b' } } })
    changed.resolve()
    await informer.ready()
    assert.deepEqual(namesOf(informer.list()), ['added', 'kept', 'plain', 'unknown'])
    await change('added', { data: { n: '3' } })
    await eventually('the watch has caught up', () => events.includes('update added 3'))
    assert.deepEqual(events, [
      'add added 2',
      'update plain 0',
      'update kept 1',
      'update kept 2',
      'add brief-a 0',
      'delete brief-a 0',
      'update added 3',
    ])

    partitions.select(new Set(['b']))
    await remove('added')
    await eventually('only the selected objects remain', () => namesOf(informer.list()).join() === 'plain,unknown')
    const lists = watch.mock.calls.map((call) => call.arguments[1]!).filter((query) => query.sendInitialEvents)
    assert.deepEqual(
      lists.map(({ labelSelector }) => labelSelector),
      ['suite=parts,part in (b)'],
    )
  })

  for (const operator of ['in', 'notin'] as const)
    test(`an informer follows a restriction with ${operator}, and is not synced while it lacks an object`, async () => {
      const { client } = chain.host
      const labelsOf = (owner: string) => ({ suite: operator, part: 'a', owner })
      const put = (name: string, owner: string) =>
        client.create(resources.configmaps, { metadata: { name: `${operator}-${name}`, labels: labelsOf(owner) } }, at)
      const admit = (...owners: string[]) =>
        new Set(['x', 'y', 'z'].filter((owner) => owners.includes(owner) === (operator === 'in')))
      await Promise.all([put('x1', 'x'), put('y1', 'y'), put('z1', 'z')])
      const partitions = new Partitions('part', ['a'], { label: 'owner', operator, values: admit('x', 'y') })
      partitions.select(new Set(['a']))
      const informer = connect().informer(resources.configmaps, { labelSelector: `suite=${operator}`, partitions })
      const listCached = () => namesOf(informer.list()).join().replaceAll(`${operator}-`, '')
      await informer.ready()
      assert.equal(listCached(), 'x1,y1')

      partitions.restrict(admit('x'))
      assert.equal(informer.synced, true)
      await eventually('the cache has dropped y', () => listCached() === 'x1')
      await Promise.all([put('y2', 'y'), client.delete(resources.configmaps, `${operator}-y1`, at)])
      const seen: string[] = []
      informer.onEvent(({ type, object }) => type === 'delete' && seen.push(object.metadata.name!))
      partitions.restrict(admit('x', 'y'))
      assert.equal(informer.synced, false)
      await informer.ready()
      assert.equal(listCached(), 'x1,y2')
      await Promise.all([put('z2', 'z'), put('y3', 'y')])
      await eventually('the watch has the added value', () => listCached() === 'x1,y2,y3')
      assert.deepEqual(seen, [])
    })

  test('the holder adopts and labels the objects of a single manager, which then leave the other caches', async () => {
    assert.equal(legacy.metadata.labels![LABEL], undefined)
    assert.equal(second.listHostPods(chain.uid).length, 1)
    gateway.requests.length = 0
    await first.holdShards([SHARD])
    await first.add(tenant)
    await eventually('the other syncer has dropped the pod', () => second.listHostPods(chain.uid).length === 0)
    await first.settled(chain.uid)
    const { metadata, spec } = await chain.getHostObject(resources.pods, 'legacy')
    assert.deepEqual([metadata.uid, metadata.labels![LABEL], spec], [legacy.metadata.uid, `${SHARD}`, legacy['spec']])
    assert.deepEqual(
      gateway.requests.filter((one) => /^(POST|DELETE) .*\/pods/.test(one)),
      [],
    )
  })

  test('a tenant neither sets nor sees the label of its host objects', async () => {
    const pod = await chain.run('forged', {}, { labels: { [LABEL]: '1' } })
    assert.equal((await chain.getHostObject(resources.pods, 'forged')).metadata.labels![LABEL], `${SHARD}`)
    assert.deepEqual(pod.metadata.labels, { [LABEL]: '1' })
    assert.equal((await chain.tenant.client.get(resources.pods, 'legacy', at)).metadata.labels, undefined)
  })

  test('a syncer reads the inventory and the newest revision of other shards from the host', async () => {
    assert.deepEqual(second.listHostPods(chain.uid), [])
    assert.ok(namesOf(await second.listAllHostObjects()).includes('forged'))
    assert.ok(second.newestOnHost(chain.uid) < first.newestOnHost(chain.uid))
    assert.equal(await second.readNewestOnHost(chain.uid), first.newestOnHost(chain.uid))
  })

  test('a move keeps the pods, and syncs the changes and Events from the time without a holder', async () => {
    const { host, uid, hostAt } = chain
    await chain.run('doomed')
    first.remove(uid)
    await first.fence(uid)
    first.shards!.release(SHARD)
    await eventually('the former holder has dropped the pods', () => first.listHostPods(uid).length === 0)

    const involvedObject = { apiVersion: 'v1', kind: 'Pod', ...hostAt, name: 'legacy', uid: legacy.metadata.uid }
    const event = { metadata: { name: 'legacy.1' }, involvedObject, reason: 'Unhealthy', message: 'during the move' }
    await host.client.create(resources.events, event, hostAt)
    await host.client.delete(resources.pods, 'doomed', { ...hostAt, gracePeriodSeconds: 0 })
    await chain.tenant.client.create(resources.pods, podOf('late'), at)
    await second.holdShards([SHARD])
    assert.deepEqual(namesOf(second.listHostPods(uid)), ['forged', 'legacy'])
    await second.add(tenant)

    await chain.pod('late', 'runs', ({ status }) => status.phase === 'Running')
    await eventually('the tenant has the remaining pods', async () => {
      const { items } = await chain.tenant.client.list(resources.pods, at)
      return namesOf(items).join() === 'forged,late,legacy'
    })
    await eventually('the Event is copied', async () =>
      (await chain.events('legacy')).includes('Unhealthy: during the move'),
    )
    assert.equal((await chain.getHostObject(resources.pods, 'legacy')).metadata.uid, legacy.metadata.uid)
    await eventually('each syncer has one watch of pods', () => listPodWatches().length === 2)
  })

  test('a pod outlives a wrong label, which the holder of that shard removes', async () => {
    await chain.run('mislabelled')
    const body = { metadata: { labels: { [LABEL]: '1' } } }
    const edited = await chain.host.client.patch(resources.pods, 'mislabelled', { type: 'merge', body }, chain.hostAt)
    const findCached = () => second.listHostPods(chain.uid).find(({ metadata }) => metadata.name === 'mislabelled')
    await eventually('the holder has lost sight of the pod', () => findCached() === undefined)
    // The holder handles the loss before this later pod.
    await chain.run('after-the-label')
    const { metadata, status } = await chain.tenant.client.get(resources.pods, 'mislabelled', at)
    assert.deepEqual([status.phase, metadata.deletionTimestamp], ['Running', undefined])

    await first.holdShards([1])
    await eventually('the holder sees the same pod again', () => findCached()?.metadata.uid === edited.metadata.uid)
    first.shards!.release(1)
  })

  test('an endpoint is withdrawn when a pod of another shard gets its address', async () => {
    const [{ client }, address] = [chain.tenant, '192.0.2.10']
    const metadata = { name: 'db', labels: { 'kubernetes.io/service-name': 'db' } }
    const slice = { metadata, addressType: 'IPv4', ports: [{ port: 5432 }], endpoints: [{ addresses: [address] }] }
    await client.create(resources.endpointslices, slice, at)
    const isSynced = async () => JSON.stringify(await chain.onHost(resources.endpointslices)).includes(address)
    await eventually('the endpoint is on the host', isSynced)

    const labels = { 'tenantry.dev/managed-by': 'tenantry', 'tenantry.dev/cluster-uid': 'other', [LABEL]: '1' }
    await chain.host.client.create(resources.pods, podOf('other', { schedulerName: 'none' }, { labels }), at)
    const body = { status: { podIP: address, podIPs: [{ ip: address }] } }
    await chain.host.client.patch(resources.pods, 'other', { type: 'merge', body }, { ...at, subresource: 'status' })
    await eventually('the endpoint is withdrawn', async () => !(await isSynced()))
  })

  test('a syncer that is denied the pods of other shards reports that, and watches them once it may', async () => {
    const syncer = await startSyncer()
    gateway.fault = (request) => (request === 'GET /api/v1/pods' ? { code: 403 } : undefined)
    await assert
      .rejects(syncer.watchAllPods(), /RBAC permissions for Pod/)
      .finally(() => (gateway.fault = () => undefined))
    await syncer.watchAllPods()
    assert.ok(namesOf(syncer.allHostPods.list()).includes('other'))
  })

  for (const code of [403, 404])
    test(`a takeover ends although the host has begun to respond to an optional kind with ${code}`, async (t) => {
      const syncer = await startSyncer()
      gateway.fault = (request) => (request.endsWith('/poddisruptionbudgets') ? { code } : undefined)
      t.after(() => (gateway.fault = () => undefined))
      let isHeld = false
      void syncer.holdShards([6]).then(() => (isHeld = true))
      await eventually('the shard is held', () => isHeld)
    })

  test('a volume whose data is lost stays Failed while the syncer lists the claims of another shard', async (t) => {
    const { client } = chain.tenant
    await chain.host.client.create(resources.storageclasses, { ...storageClassOf('fast'), reclaimPolicy: 'Retain' })
    await eventually('the class is mirrored', () => client.get(resources.storageclasses, 'fast'))
    const user = new VolumeUser(client, chain.host.client)
    const { volume, hostVolume } = await user.retain('lost')
    const { namespace, name } = (await chain.host.client.get(resources.persistentvolumes, hostVolume)).spec.claimRef
    await chain.host.client.delete(resources.persistentvolumeclaims, name, { namespace })
    await user.reachesPhase(volume, 'Failed')

    const listed = Promise.withResolvers<void>()
    t.after(() => listed.resolve())
    gateway.hold = (request) => (request === 'GET /api/v1/persistentvolumeclaims' ? listed.promise : undefined)
    const takeover = second.holdShards([4])
    await second.add(tenant)
    await eventually('the initial sync is complete', () => [...second.known()].length === 1)
    await second.settled(chain.uid)
    assert.equal((await client.get(resources.persistentvolumes, volume)).status.phase, 'Failed')
    listed.resolve()
    await takeover
  })

  test('a purge right after a takeover deletes the kinds that only single tenants have', async () => {
    const { client } = chain.host
    await second.watchFor({
      uid: 'neighbour',
      ...at,
      name: 'neighbour',
      rules: { ...second.rules, deviceClasses: ['gpu'] },
    })
    const labels = { 'tenantry.dev/managed-by': 'tenantry', 'tenantry.dev/cluster-uid': 'gone', [LABEL]: '3' }
    await client.create(resources.resourceclaims, { metadata: { name: 'gpu', labels }, spec: { devices: {} } }, at)
    const takenOver = Promise.withResolvers<void>()
    gateway.hold = (request) => (request.endsWith('/resourceclaims') ? takenOver.promise : undefined)
    await second.holdShards([3])
    takenOver.resolve()
    await second.purge('gone')
    assert.deepEqual((await client.list(resources.resourceclaims, at)).items, [])
  })

  test('the younger holder of a host name withdraws, although its own cache shows it late', async () => {
    gateway.late = 500
    await second.holdShards([2])
    const [requested, rivalExists] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    gateway.hold = (one) => (/^POST .*ingresses$/.test(one) ? (requested.resolve(), rivalExists.promise) : undefined)
    await chain.tenant.client.create(resources.ingresses, { metadata: { name: 'shop' }, spec: SHOP }, at)
    await requested.promise
    await chain.host.client.create(resources.ingresses, holderOf('rival'), at)
    // Creation times have whole seconds.
    await sleep(1000)
    rivalExists.resolve()
    await eventually('the Ingress is withdrawn', () => gateway.requests.some((one) => /^DELETE .*ingresses/.test(one)))
  })

  test('the older holder keeps a host name, although only its own cache shows it', async () => {
    const host = { client: chain.host.client, informers: { ConfigMap: EMPTY_INFORMER } }
    const names = new IngressHostOwnership({ host, isShared: () => true } as never)
    await names.ready()
    const own = holderOf('older')
    const hostObject = {
      ...own,
      metadata: { ...own.metadata, ...at, uid: 'own', creationTimestamp: '2020-01-01T00:00:00Z' },
    }
    assert.match(names.tryReserve('older', own, undefined)!, /already in use/)
    assert.equal(names.tryReserve('older', own, hostObject), undefined)
  })

  test('the record of reserved host names gets no label, so that every replica sees it', () => {
    const labels = { 'tenantry.dev/cluster-uid': chain.uid }
    const record = { metadata: { labels: { ...labels, 'tenantry.dev/reserves-host-names': 'true' } } }
    assert.deepEqual(second.shards!.addLabel({ metadata: { labels } }).metadata.labels, { ...labels, [LABEL]: '5' })
    assert.deepEqual(second.shards!.addLabel(record), record)
  })

  test('a syncer counts the labels that the host rejects', async (t) => {
    const metadata = { ...holderOf(chain.uid).metadata, name: 'unlabelled' }
    delete metadata.labels[LABEL]
    const patch = 'PATCH /api/v1/namespaces/default/configmaps/unlabelled'
    gateway.fault = (request) => (request === patch ? { code: 403 } : undefined)
    t.after(() => (gateway.fault = () => undefined))
    assert.equal(second.shardLabelFailures, 0)
    // The syncer would delete an object that the tenant does not have.
    second.remove(chain.uid)
    await chain.host.client.create(resources.configmaps, { metadata }, at)
    await eventually('the failure is counted', () => second.holdShards([]).then(() => second.shardLabelFailures === 1))
  })

  test('a syncer does not count a label as rejected because its cluster is being handed over', async () => {
    const metadata = { ...holderOf(chain.uid).metadata, name: 'leaving' }
    delete metadata.labels[LABEL]
    await second.fence(chain.uid)
    const before = second.shardLabelFailures
    await chain.host.client.create(resources.configmaps, { metadata }, at)
    await eventually('the syncer has the object', async () =>
      JSON.stringify(await second.listAllHostObjects()).includes('"leaving"'),
    )
    await second.holdShards([])
    second.unfence(chain.uid)
    await eventually('the object gets its label', async () => {
      await second.holdShards([])
      return (await chain.host.client.get(resources.configmaps, 'leaving', at)).metadata.labels![LABEL] === `${SHARD}`
    })
    assert.equal(second.shardLabelFailures, before)
  })
})
