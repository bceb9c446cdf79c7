/** `Retain` on the volumes and snapshot contents that a virtual cluster mirrors from its host. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import type { HostCluster, Resource, TestVirtualCluster } from '../../src/index.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../src/syncer/resources/storage/snapshot-api.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'
import { bindHostSnapshot, installSnapshots, moveRetainedSnapshot, snapshotOf } from '../support/snapshots.ts'
import { claimOf, podWithClaim, storageClassOf, VolumeUser } from '../support/volumes.ts'

const at = { namespace: 'default' }
const { persistentvolumeclaims: claims, persistentvolumes: volumes, pods } = resources

for (const placement of ['namespaces', 'single'] as const) {
  suite(`retained storage, placement ${placement}`, { skip: placement === 'single' && SKIP_VARIANT }, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster
    let client: HttpsClient
    let user: VolumeUser
    before(async () => {
      host = await createCluster({ nodes: 1 })
      await installSnapshots(host.client)
      await host.client.create(resources.storageclasses, storageClassOf('fast'))
      await host.client.create(resources.storageclasses, { ...storageClassOf('safe'), reclaimPolicy: 'Retain' })
      await host.client.create(volumeSnapshotClasses, {
        apiVersion: `${SNAPSHOT_API_GROUP}/v1`,
        kind: 'VolumeSnapshotClass',
        metadata: { name: 'daily' },
        driver: 'simulated.tenantry.dev',
        deletionPolicy: 'Delete',
      })
      tenant = await createVirtualCluster({ host, name: 'acme', placement })
      // Admission exempts the in-process client.
      client = new HttpsClient(parseKubeconfig(tenant.kubeconfig))
      user = new VolumeUser(client, host.client)
      await eventually('the classes are mirrored', () => client.get(volumeSnapshotClasses, 'daily'))
    })
    after(async () => {
      await client.close()
      await tenant[Symbol.asyncDispose]()
      for (const resource of [claims, volumeSnapshots])
        assert.deepEqual((await host.client.list(resource)).items, [], 'retained data goes with the virtual cluster')
      await host[Symbol.asyncDispose]()
    })

    const patch = (resource: Resource, name: string, body: object) =>
      client.patch(resource, name, { type: 'merge', body })
    const isGone = (what: string, get: () => Promise<unknown>) =>
      eventually(`${what} is gone`, () =>
        get().then(
          () => false,
          (error: { code: number }) => error.code === 404,
        ),
      )
    const warned = (name: string, text: string) =>
      eventually(`a warning on ${name}: ${text}`, async () =>
        (await client.list(resources.events)).items.some(
          (event) => event['involvedObject'].name === name && event['message'].includes(text),
        ),
      )
    const createNamespace = (name: string) =>
      client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })

    test('a retained volume keeps its data until the tenant deletes the volume', async () => {
      const { volume, hostVolume } = await user.retain('kept')
      assert.equal((await host.client.get(volumes, hostVolume))['status'].phase, 'Bound')
      await client.delete(volumes, volume)
      await isGone('the host volume', () => host.client.get(volumes, hostVolume))
    })

    test('a released volume is deleted when its policy becomes Delete', async () => {
      const { volume, hostVolume } = await user.retain('regret')
      await patch(volumes, volume, { spec: { persistentVolumeReclaimPolicy: 'Delete' } })
      await isGone('the host volume', () => host.client.get(volumes, hostVolume))
      await isGone('the volume', () => client.get(volumes, volume))
    })

    test('a volume of a class with Retain is released without an edit', async () => {
      const { volume } = await user.bind(claimOf('safe', { storageClassName: 'safe' }))
      await client.delete(claims, 'safe', at)
      await user.reachesPhase(volume, 'Released')
    })

    test('a claim binds to a released volume once claimRef is cleared, and its waiting pod mounts the data', async () => {
      const { volume, hostVolume } = await user.retain('first', '2Gi')
      await client.create(pods, podWithClaim('reader', 'second'), at)
      await client.create(claims, claimOf('second', { volumeName: volume }), at)
      await warned('second', 'clear its spec.claimRef')
      await patch(volumes, volume, { spec: { claimRef: null } })
      assert.deepEqual(await user.bound('second'), { volume, hostVolume })
      assert.equal(await user.mountedVolume('reader'), hostVolume)
      await user.reachesPhase(volume, 'Bound')
      assert.equal((await client.get(volumes, volume))['spec'].claimRef.name, 'second')
      assert.equal((await user.hostClaim('second'))!['spec'].resources.requests.storage, '2Gi')
      await client.patch(
        claims,
        'second',
        { type: 'merge', body: { spec: { resources: { requests: { storage: '3Gi' } } } } },
        at,
      )
      await eventually(
        'the volume shows the new capacity',
        async () => (await client.get(volumes, volume))['spec'].capacity.storage === '3Gi',
      )
    })

    test('a new claim under the old name gets a new volume, and no pod mounts the retained one', async () => {
      const old = await user.retain('data')
      await client.create(pods, podWithClaim('db', 'data'), at)
      await warned('db', 'persistentvolumeclaim "data" not found')
      const fresh = await user.bind(claimOf('data'))
      assert.notEqual(fresh.hostVolume, old.hostVolume)
      assert.equal(await user.mountedVolume('db'), fresh.hostVolume)
      await user.bind(claimOf('clone', { dataSource: { kind: 'PersistentVolumeClaim', name: 'data' } }))
      assert.equal(
        (await user.hostClaim('clone'))!['spec'].dataSource.name,
        (await user.hostClaim('data'))!.metadata.name,
      )
      await client.delete(pods, 'db', at)
      await client.delete(claims, 'data', at)
      await isGone('the new host volume', () => host.client.get(volumes, fresh.hostVolume))
      await host.client.get(volumes, old.hostVolume)
    })

    test('a claim without volumeName binds to the volume that is reserved for it or available', async () => {
      for (const claimRef of [{ uid: null }, null]) {
        const name = claimRef === null ? 'available' : 'reserved'
        const retained = await user.retain(name)
        await patch(volumes, retained.volume, { spec: { claimRef } })
        assert.deepEqual(await user.bind(claimOf(name)), retained)
      }
    })

    test('a volume survives its namespace and binds to a claim in another one', async () => {
      await createNamespace('old')
      const first = await user.bind(claimOf('moving'), 'old')
      await patch(volumes, first.volume, { spec: { persistentVolumeReclaimPolicy: 'Retain' } })
      await client.delete(resources.namespaces, 'old')
      await isGone('the namespace', () => client.get(resources.namespaces, 'old'))
      await user.reachesPhase(first.volume, 'Released')
      await patch(volumes, first.volume, { spec: { claimRef: null } })
      assert.deepEqual(await user.bind(claimOf('moved', { volumeName: first.volume })), first)
      await client.create(pods, podWithClaim('moved', 'moved'), at)
      assert.equal(await user.mountedVolume('moved'), first.hostVolume)
      await eventually(
        'one host claim has the volume',
        async () =>
          (await host.client.list(claims)).items.filter(({ spec }) => spec.volumeName === first.hostVolume).length ===
          1,
      )
    })

    test('a claim that does not fit, or names a bound volume, gets a warning', async () => {
      const { volume } = await user.retain('small')
      await patch(volumes, volume, { spec: { claimRef: null } })
      await client.create(claims, claimOf('large', { volumeName: volume }, '5Gi'), at)
      await warned('large', 'requested PV is too small')
      await user.bind(claimOf('winner', { volumeName: volume }))
      await client.create(claims, claimOf('loser', { volumeName: volume }), at)
      await warned('loser', 'is bound to the claim default/winner')
    })

    test('a retained volume becomes Failed when the host loses its claim', async () => {
      const { volume, hostVolume } = await user.retain('lost')
      const { namespace, name } = (await host.client.get(volumes, hostVolume))['spec'].claimRef
      await host.client.delete(claims, name, { namespace })
      await user.reachesPhase(volume, 'Failed')
    })

    test('a retained volume counts in the quota, once', async () => {
      const isolation = { quota: { 'requests.storage': '3Gi', persistentvolumeclaims: '2' } }
      await using limited = await createVirtualCluster({ host, name: 'limited', placement, isolation })
      const other = new VolumeUser(limited.client, host.client)
      const { volume } = await other.bind(claimOf('counted', {}, '3Gi'))
      await limited.client.patch(volumes, volume, {
        type: 'merge',
        body: { spec: { persistentVolumeReclaimPolicy: 'Retain' } },
      })
      await limited.client.delete(claims, 'counted', at)
      await isGone('the claim', () => limited.client.get(claims, 'counted', at))
      const createAnother = () => limited.client.create(claims, claimOf('another'), at)
      await assert.rejects(createAnother(), /exceeded quota.*used: requests.storage=3Gi/)
      await eventually(
        'the quota shows it',
        async () =>
          (await limited.client.get(resources.resourcequotas, 'tenantry', at))['status'].used['requests.storage'] ===
          '3Gi',
      )
      await limited.client.patch(volumes, volume, { type: 'merge', body: { spec: { claimRef: null } } })
      await other.bind(claimOf('modest', { volumeName: volume }, '1Mi'))
      await assert.rejects(createAnother(), /exceeded quota.*used: requests.storage=3Gi/)
      await limited.client.delete(claims, 'modest', at)
      await other.reachesPhase(volume, 'Released')
      await limited.client.delete(volumes, volume)
      await createAnother()
    })

    const findHostSnapshot = async (name: string) =>
      (await host.client.list(volumeSnapshots)).items.find(
        ({ metadata }) => metadata.annotations!['tenantry.dev/name'] === name,
      )
    const ready = (name: string) =>
      eventually(`snapshot ${name} is ready`, async () => {
        const { status } = await client.get(volumeSnapshots, name, at)
        return status?.readyToUse === true && (status.boundVolumeSnapshotContentName as string)
      })
    /** Takes a snapshot, acting as the host's snapshot controller. */
    async function takeSnapshot(name: string) {
      await user.bind(claimOf(name))
      await client.create(volumeSnapshots, snapshotOf(name, { persistentVolumeClaimName: name }), at)
      const { metadata } = await eventually('the host snapshot', () => findHostSnapshot(name))
      const where = { namespace: metadata.namespace! }
      await bindHostSnapshot(host.client, metadata)
      const content = await ready(name)
      const getHostSnapshot = () => host.client.get(volumeSnapshots, metadata.name!, where)
      return { content, hostName: metadata.name!, uid: metadata.uid, getHostSnapshot }
    }
    /** Takes a snapshot and deletes it with `Retain` on its content. */
    async function retainSnapshot(name: string) {
      const taken = await takeSnapshot(name)
      const { content } = taken
      await assert.rejects(client.delete(volumeSnapshotContents, content), /is bound to VolumeSnapshot default\//)
      await patch(volumeSnapshotContents, content, { spec: { deletionPolicy: 'Retain' } })
      await client.delete(volumeSnapshots, name, at)
      await eventually('the host snapshot is released', async () => (await findHostSnapshot(name)) === undefined)
      assert.equal((await taken.getHostSnapshot()).metadata.uid, taken.uid)
      return taken
    }

    test('a retained content keeps its snapshot, binds again, and is a data source', async () => {
      const { content, hostName, getHostSnapshot } = await retainSnapshot('monday')
      await client.create(volumeSnapshots, snapshotOf('again', { volumeSnapshotContentName: content }), at)
      await warned('again', 'set its spec.volumeSnapshotRef')
      await patch(volumeSnapshotContents, content, { spec: { volumeSnapshotRef: { name: 'again', uid: null } } })
      assert.equal(await ready('again'), content)
      await user.bind(
        claimOf('restored', { dataSource: { apiGroup: SNAPSHOT_API_GROUP, kind: 'VolumeSnapshot', name: 'again' } }),
      )
      assert.equal((await user.hostClaim('restored'))!['spec'].dataSource.name, hostName)
      await client.delete(volumeSnapshots, 'again', at)
      await client.delete(volumeSnapshotContents, content)
      await isGone('the host snapshot', getHostSnapshot)
    })

    test('a claim that is created before its snapshot has bound restores from the retained data', async () => {
      const { content, hostName, getHostSnapshot } = await retainSnapshot('tuesday')
      const dataSource = { apiGroup: SNAPSHOT_API_GROUP, kind: 'VolumeSnapshot', name: 'late' }
      await client.create(claims, claimOf('early', { dataSource }), at)
      await warned('early', 'is not on the host yet')
      await patch(volumeSnapshotContents, content, { spec: { volumeSnapshotRef: { name: 'late', uid: null } } })
      await client.create(volumeSnapshots, snapshotOf('late', { volumeSnapshotContentName: content }), at)
      const restored = await eventually('the host claim', () => user.hostClaim('early'))
      assert.equal(restored['spec'].dataSource.name, hostName)
      await client.delete(volumeSnapshots, 'late', at)
      await client.delete(volumeSnapshotContents, content)
      await isGone('the host snapshot', getHostSnapshot)
    })

    if (placement === 'namespaces')
      test('a retained content binds in another namespace, and the host keeps the handle and policy', () =>
        moveRetainedSnapshot(client, host.client, 'daily'))

    /** Makes the requests with which Velero ends a backup: it deletes the content first, while that is still bound. */
    async function backUp(name: string) {
      const taken = await takeSnapshot(name)
      await patch(volumeSnapshotContents, taken.content, { metadata: { labels: { 'velero.io/backup-name': name } } })
      const saved = await patch(volumeSnapshotContents, taken.content, { spec: { deletionPolicy: 'Retain' } })
      await client.delete(volumeSnapshotContents, taken.content)
      await client.delete(volumeSnapshots, name, at)
      await eventually('the host snapshot is released', async () => (await findHostSnapshot(name)) === undefined)
      await taken.getHostSnapshot()
      const importAs = (contentName: string, deletionPolicy: string) =>
        client.create(volumeSnapshotContents, {
          apiVersion: `${SNAPSHOT_API_GROUP}/v1`,
          kind: 'VolumeSnapshotContent',
          metadata: { name: contentName },
          spec: {
            ...saved['spec'],
            deletionPolicy,
            source: { snapshotHandle: saved['status'].snapshotHandle },
            volumeSnapshotRef: { namespace: 'default', name: contentName },
          },
        })
      return { ...taken, importAs }
    }

    test('a content that Velero deletes keeps its snapshot for restores, until its policy is Delete', async () => {
      const { content, hostName, getHostSnapshot, importAs } = await backUp('backup')
      await importAs('import', 'Retain')
      await client.create(volumeSnapshots, snapshotOf('import', { volumeSnapshotContentName: 'import' }), at)
      assert.equal(await ready('import'), 'import')
      assert.equal((await findHostSnapshot('import'))!.metadata.name, hostName)
      await client.delete(volumeSnapshots, 'import', at)
      await client.delete(volumeSnapshotContents, 'import')
      await eventually('the host snapshot is deleted', async () => (await findHostSnapshot('import')) === undefined)
      await getHostSnapshot()
      await patch(volumeSnapshotContents, content, { spec: { deletionPolicy: 'Delete' } })
      await isGone('the host snapshot', getHostSnapshot)
      await isGone('the content', () => client.get(volumeSnapshotContents, content))
    })

    test('deleting an imported content with Delete removes the stored snapshot, as when a backup expires', async () => {
      const { content, getHostSnapshot, importAs } = await backUp('expired')
      await importAs('temporary', 'Delete')
      await eventually(
        'the VolumeSnapshotContent is ready',
        async () => (await client.get(volumeSnapshotContents, 'temporary'))['status']?.readyToUse,
      )
      await getHostSnapshot()
      await client.delete(volumeSnapshotContents, 'temporary')
      await isGone('the host snapshot', getHostSnapshot)
      for (const name of [content, 'temporary']) await isGone(name, () => client.get(volumeSnapshotContents, name))
    })

    test('a content that Velero has deleted still counts in the quota', async () => {
      const isolation = { quota: { [`count/volumesnapshots.${SNAPSHOT_API_GROUP}`]: '1' } }
      await using limited = await createVirtualCluster({ host, name: 'backups', placement, isolation })
      const own = new HttpsClient(parseKubeconfig(limited.kubeconfig))
      await using _ = { [Symbol.asyncDispose]: () => own.close() }
      await eventually('the classes are mirrored', () => own.get(volumeSnapshotClasses, 'daily'))
      await new VolumeUser(own, host.client).bind(claimOf('saved'))
      const take = (name: string) =>
        own.create(volumeSnapshots, snapshotOf(name, { persistentVolumeClaimName: 'saved' }), at)
      await eventually('snapshots are served', () => take('nightly'))
      await bindHostSnapshot(
        host.client,
        (await eventually('the host snapshot', () => findHostSnapshot('nightly'))).metadata,
      )
      const { name } = (
        await eventually(
          'the VolumeSnapshotContent is mirrored',
          async () => (await own.list(volumeSnapshotContents)).items[0],
        )
      ).metadata
      const body = { metadata: { labels: { 'velero.io/backup-name': 'b' } }, spec: { deletionPolicy: 'Retain' } }
      await own.patch(volumeSnapshotContents, name!, { type: 'merge', body })
      await own.delete(volumeSnapshotContents, name!)
      await own.delete(volumeSnapshots, 'nightly', at)
      await assert.rejects(take('another'), /exceeded quota/)
    })
  })
}
