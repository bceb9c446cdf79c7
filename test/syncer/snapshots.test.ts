/** Volume snapshots: mirrored classes and CRDs, sync to the host, status sync, and claims restored from snapshots. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import {
  createCluster,
  createVirtualCluster,
  resources,
  type HostCluster,
  type KubeObject,
  type Resource,
  type TestVirtualCluster,
} from '../../src/index.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../src/syncer/resources/storage/snapshot-api.ts'
import { eventually } from '../support/eventually.ts'
import { installSnapshots } from '../support/snapshots.ts'

const at = { namespace: 'default' }
const DRIVER = 'simulated.tenantry.dev'
const { persistentvolumeclaims: claims } = resources
const snapshotClass = (name: string, driver: string, isDefault: boolean): KubeObject => ({
  apiVersion: `${SNAPSHOT_API_GROUP}/v1`,
  kind: 'VolumeSnapshotClass',
  metadata: { name, annotations: { 'snapshot.storage.kubernetes.io/is-default-class': String(isDefault) } },
  driver,
  deletionPolicy: 'Delete',
  parameters: { secret: 'of the cloud' },
})
const snapshot = (name: string, source: object, more: object = {}): KubeObject => ({
  apiVersion: `${SNAPSHOT_API_GROUP}/v1`,
  kind: 'VolumeSnapshot',
  metadata: { name },
  spec: { source, ...more },
})
const claim = (name: string, spec: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
})

for (const placement of ['namespaces', 'single'] as const) {
  suite(`snapshots of volumes, placement ${placement}`, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster
    before(async () => {
      host = await createCluster({ nodes: 1, rules: { volumeSnapshotClasses: ['daily', 'other'] } })
      await installSnapshots(host.client)
      for (const [name, driver] of [
        ['daily', DRIVER],
        ['other', 'other.example'],
        ['internal', DRIVER],
      ] as const)
        await host.client.create(volumeSnapshotClasses, snapshotClass(name, driver, true))
      tenant = await createVirtualCluster({ host, name: 'acme', placement })
    })
    after(async () => {
      await tenant[Symbol.asyncDispose]()
      assert.deepEqual((await host.client.list(volumeSnapshots)).items, [], 'nothing stays behind')
      await host[Symbol.asyncDispose]()
    })

    const one = (resource: Resource, name: string): Promise<KubeObject | undefined> =>
      tenant.client.get(resource, name, resource.namespaced ? at : {}).catch(() => undefined)
    const find = async (resource: Resource, name: string): Promise<KubeObject | undefined> =>
      (await host.client.list(resource)).items.find(
        ({ metadata }) => metadata.annotations?.['tenantry.dev/name'] === name,
      )
    const waitForHostObject = (resource: Resource, name: string) =>
      eventually(`${name} is on the host`, () => find(resource, name))
    const waitForEvent = (about: string, what: string): Promise<unknown> =>
      eventually(`an event about ${about}: ${what}`, async () => {
        const { items } = await tenant.client.list(resources.events, at)
        return items.some((event) => event['involvedObject'].name === about && event['message'].includes(what))
      })
    /** Writes a snapshot's status as the host's controller and driver would. */
    const report = ({ metadata }: KubeObject, status: object) =>
      host.client.patch(
        volumeSnapshots,
        metadata.name!,
        { type: 'merge', body: { status } },
        { namespace: metadata.namespace!, subresource: 'status' },
      )

    test('a virtual cluster serves the snapshot API when the host does', async () => {
      const mirrored = await eventually('the classes', async () => {
        const { items } = await tenant.client.list(volumeSnapshotClasses).catch(() => ({ items: [] }))
        return items.length === 2 && items
      })
      assert.deepEqual(
        mirrored.map(({ metadata, driver, deletionPolicy, parameters }) => [
          metadata.name,
          driver,
          deletionPolicy,
          parameters,
        ]),
        [
          ['daily', DRIVER, 'Delete', undefined],
          ['other', 'other.example', 'Delete', undefined],
        ],
      )
    })

    test('a snapshot of a claim gets the class of the claim’s driver', async () => {
      await tenant.client.create(claims, claim('data'), at)
      const data = await waitForHostObject(claims, 'data')
      await tenant.client.create(volumeSnapshots, snapshot('monday', { persistentVolumeClaimName: 'data' }), at)
      const hostObject = await waitForHostObject(volumeSnapshots, 'monday')
      assert.deepEqual(hostObject['spec'], {
        volumeSnapshotClassName: 'daily',
        source: { persistentVolumeClaimName: data.metadata.name },
      })
      const message = `Failed to create snapshot content snapcontent-${hostObject.metadata.uid!} of claim ${data.metadata.name!}`
      await report(hostObject, { readyToUse: false, error: { message } })
      const { uid } = (await one(volumeSnapshots, 'monday'))!.metadata
      await eventually('the failure is reported with the tenant’s names', async () => {
        const now = await one(volumeSnapshots, 'monday')
        return now?.['status']?.error?.message === `Failed to create snapshot content snapcontent-${uid!} of claim data`
      })
      await report(hostObject, {
        readyToUse: true,
        restoreSize: '1Gi',
        creationTime: '2026-12-01T00:00:00Z',
        boundVolumeSnapshotContentName: `snapcontent-${hostObject.metadata.uid!}`,
        error: null,
      })
      const now = await eventually('the snapshot is ready', async () => {
        const known = await one(volumeSnapshots, 'monday')
        return known?.['status']?.readyToUse === true && known
      })
      assert.deepEqual(now['status'], {
        readyToUse: true,
        restoreSize: '1Gi',
        creationTime: '2026-12-01T00:00:00Z',
        boundVolumeSnapshotContentName: `snapcontent-${uid!}`,
      })
      assert.equal(now['spec'].volumeSnapshotClassName, 'daily')
      const content = (await one(volumeSnapshotContents, `snapcontent-${uid!}`))!
      assert.deepEqual([content['spec'].volumeSnapshotRef.name, content['spec'].driver], ['monday', DRIVER])
      assert.equal(content['spec'].source.volumeHandle, `pvc-${(await one(claims, 'data'))!.metadata.uid!}`)
      assert.deepEqual([content['status'].readyToUse, content['status'].restoreSize], [true, 2 ** 30])
    })

    test('a claim is restored from a snapshot', async () => {
      const source = { apiGroup: SNAPSHOT_API_GROUP, kind: 'VolumeSnapshot', name: 'monday' }
      await tenant.client.create(claims, claim('restored', { dataSource: source }), at)
      const { name } = (await waitForHostObject(volumeSnapshots, 'monday')).metadata
      assert.deepEqual((await waitForHostObject(claims, 'restored'))['spec'].dataSourceRef, { ...source, name })
    })

    test('a tenant cannot refer to the host’s storage objects', async () => {
      const secret = { volumeSnapshotContentName: 'snapcontent-of-others' }
      await tenant.client.create(volumeSnapshots, snapshot('thief', secret), at)
      await waitForEvent('thief', 'spec.source.volumeSnapshotContentName would refer to a snapshot on the host')
      const source = { persistentVolumeClaimName: 'data' }
      await tenant.client.create(
        volumeSnapshots,
        snapshot('curious', source, { volumeSnapshotClassName: 'internal' }),
        at,
      )
      await waitForEvent(
        'curious',
        'spec.volumeSnapshotClassName is "internal", which the host does not offer; offered: daily, other',
      )
      for (const name of ['thief', 'curious']) assert.equal(await find(volumeSnapshots, name), undefined)
    })

    test('a snapshot that the host has lost is not taken again', async () => {
      const { metadata } = await waitForHostObject(volumeSnapshots, 'monday')
      await host.client.delete(volumeSnapshots, metadata.name!, { namespace: metadata.namespace! })
      await waitForEvent('monday', 'the host lacks the data of this snapshot')
      const now = await eventually('the problem is reported', async () => {
        const known = (await one(volumeSnapshots, 'monday'))!
        return known['status'].readyToUse === false && known
      })
      assert.match(now['status'].error.message as string, /the host lacks the data of this snapshot/)
      assert.equal(await find(volumeSnapshots, 'monday'), undefined)
    })

    test('the content is deleted with its snapshot', async () => {
      const { uid } = (await one(volumeSnapshots, 'monday'))!.metadata
      await tenant.client.delete(volumeSnapshots, 'monday', at)
      await eventually(
        'the VolumeSnapshotContent is deleted',
        async () => (await one(volumeSnapshotContents, `snapcontent-${uid!}`)) === undefined,
      )
    })
  })
}
