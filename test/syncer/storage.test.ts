/** Tenant volumes: claims are synced to the host, and the bound volumes are mirrored back. */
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
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
const { persistentvolumeclaims, persistentvolumes, storageclasses, pods } = resources
const storageClass = (name: string, more: object = {}): KubeObject => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: 'simulated.tenantry.dev',
  parameters: { 'csi.storage.k8s.io/provisioner-secret-name': 'cloud' },
  ...more,
})
const claim = (name: string, spec: object = {}, storage = '1Gi'): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...spec },
})
const pod = (name: string, volume: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'c', image: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
    volumes: [{ name: 'data', ...volume }],
  },
})
const using = (claimName: string): object => ({ persistentVolumeClaim: { claimName } })

for (const placement of ['namespaces', 'single'] as const) {
  suite(`storage, placement ${placement}`, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster
    before(async () => {
      host = await createCluster({ nodes: 2, rules: { storageClasses: ['standard', 'fast'] } })
      for (const name of ['fast', 'internal'])
        await host.client.create(storageclasses, storageClass(name, { allowVolumeExpansion: true }))
      tenant = await createVirtualCluster({ host, name: 'acme', placement })
    })
    after(async () => {
      await tenant[Symbol.asyncDispose]()
      assert.deepEqual((await host.client.list(persistentvolumeclaims)).items, [], 'nothing stays behind')
      await host[Symbol.asyncDispose]()
    })

    const one = (resource: Resource, name: string): Promise<KubeObject | undefined> =>
      tenant.client.get(resource, name, resource.namespaced ? at : {}).catch(() => undefined)
    async function findHostObject(name: string): Promise<KubeObject | undefined> {
      const { items } = await host.client.list(persistentvolumeclaims)
      return items.find(({ metadata }) => metadata.annotations?.['tenantry.dev/name'] === name)
    }
    const bound = (name: string): Promise<KubeObject> =>
      eventually(`claim ${name} is bound`, async () => {
        const now = await one(persistentvolumeclaims, name)
        return now?.['status'].phase === 'Bound' && now
      })
    const running = (name: string): Promise<unknown> =>
      eventually(`pod ${name} runs`, async () => (await one(pods, name))?.['status'].phase === 'Running')
    const waitForEvent = (about: string, what: string): Promise<unknown> =>
      eventually(`an event about ${about}: ${what}`, async () => {
        const { items } = await tenant.client.list(resources.events, at)
        return items.some((event) => event['involvedObject'].name === about && event['message'].includes(what))
      })

    test('offered StorageClasses are mirrored without their references to host objects', async () => {
      const all = await eventually('the classes', async () => {
        const { items } = await tenant.client.list(storageclasses)
        return items.length === 2 && items
      })
      assert.deepEqual(
        all.map(({ metadata }) => metadata.name),
        ['fast', 'standard'],
      )
      assert.equal(all[0]!['parameters'], undefined)
      assert.equal(all[0]!['allowVolumeExpansion'], true)
    })

    test('a volume is provisioned for the first pod, and mirrored to match the claim', async () => {
      await tenant.client.create(persistentvolumeclaims, claim('data'), at)
      await waitForEvent('data', 'waiting for first consumer to be created before binding')
      await tenant.client.create(pods, pod('db', using('data')), at)
      await running('db')
      const { metadata, spec, status } = await bound('data')
      assert.equal(spec.storageClassName, 'standard')
      assert.deepEqual(status, { phase: 'Bound', accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } })
      await waitForEvent('data', `Successfully provisioned volume pvc-${metadata.uid!}`)
      const volume = (await one(persistentvolumes, `pvc-${metadata.uid!}`))!
      assert.equal(spec.volumeName, volume.metadata.name)
      assert.deepEqual(volume['status'].phase, 'Bound')
      assert.deepEqual([volume['spec'].claimRef.name, volume['spec'].claimRef.uid], ['data', metadata.uid])
      const hostObject = (await findHostObject('data'))!
      assert.ok(
        !JSON.stringify(volume).includes(hostObject.metadata.uid!) &&
          !JSON.stringify(volume).includes(hostObject['spec'].volumeName),
      )
    })

    test('a claim is expanded', async () => {
      const body = { spec: { resources: { requests: { storage: '3Gi' } } } }
      await tenant.client.patch(persistentvolumeclaims, 'data', { type: 'merge', body }, at)
      const grown = await eventually('room', async () => {
        const now = await one(persistentvolumeclaims, 'data')
        return now!['status'].capacity.storage === '3Gi' && now!
      })
      await eventually(
        'the volume says so',
        async () => (await one(persistentvolumes, grown['spec'].volumeName))!['spec'].capacity.storage === '3Gi',
      )
    })

    test('claims are cloned, and generic ephemeral volumes are provisioned', async () => {
      const dataSource = { kind: 'PersistentVolumeClaim', name: 'data' }
      await tenant.client.create(
        persistentvolumeclaims,
        claim('copy', { storageClassName: 'fast', dataSource }, '3Gi'),
        at,
      )
      await bound('copy')
      assert.equal(
        (await findHostObject('copy'))!['spec'].dataSource.name,
        (await findHostObject('data'))!.metadata.name,
      )
      const { spec } = claim('', { storageClassName: 'fast' })
      await tenant.client.create(pods, pod('job', { ephemeral: { volumeClaimTemplate: { spec } } }), at)
      await running('job')
      await bound('job-data')
      await tenant.client.delete(pods, 'job', at)
      await eventually(
        'the ephemeral claim is deleted with its pod',
        async () => (await findHostObject('job-data')) === undefined,
      )
    })

    test('a tenant cannot refer to the host’s storage objects', async () => {
      const secret = (await host.client.list(persistentvolumes)).items[0]!.metadata.name!
      await tenant.client.create(
        persistentvolumeclaims,
        claim('thief', { storageClassName: 'fast', volumeName: secret }),
        at,
      )
      await waitForEvent('thief', 'spec.volumeName would refer to a volume on the host')
      await tenant.client.create(persistentvolumeclaims, claim('curious', { storageClassName: 'internal' }), at)
      await waitForEvent(
        'curious',
        'spec.storageClassName is "internal", which the host does not offer; offered: fast, standard',
      )
      await tenant.client.create(persistentvolumeclaims, claim('free', { storageClassName: '' }), at)
      await waitForEvent('free', 'spec.storageClassName is ""')
      const dataSourceRef = { kind: 'PersistentVolumeClaim', name: 'data', namespace: 'shop' }
      await tenant.client.create(persistentvolumeclaims, claim('far', { storageClassName: 'fast', dataSourceRef }), at)
      await waitForEvent('far', 'spec.dataSourceRef.namespace is shop, but the host supports data sources only in')
      const spec = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/etc' } }
      await tenant.client.create(persistentvolumes, {
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: { name: 'etc' },
        spec,
      })
      await waitForEvent('etc', 'no pod can use this volume: spec.hostPath of the volume etc names storage')
      for (const name of ['thief', 'curious', 'free', 'far']) assert.equal(await findHostObject(name), undefined)
      await tenant.client.create(pods, pod('waits', using('curious')), at)
      await waitForEvent('waits', 'persistentvolumeclaim "curious" not found')
    })

    test('a claim and its volume are deleted after their pods', async () => {
      const { spec } = (await one(persistentvolumeclaims, 'data'))!
      await tenant.client.delete(persistentvolumeclaims, 'data', at)
      assert.ok(await findHostObject('data'))
      await tenant.client.delete(pods, 'db', at)
      await eventually('the host’s claim is gone', async () => (await findHostObject('data')) === undefined)
      await eventually('the volume is gone', async () => (await one(persistentvolumes, spec.volumeName)) === undefined)
    })

    test('a volume that the host has lost is not recreated without its data', async () => {
      const { metadata } = (await findHostObject('copy'))!
      await host.client.delete(persistentvolumeclaims, metadata.name!, { namespace: metadata.namespace! })
      await eventually(
        'the claim is Lost',
        async () => (await one(persistentvolumeclaims, 'copy'))!['status'].phase === 'Lost',
      )
      await waitForEvent('copy', 'its data is lost')
      assert.equal(await findHostObject('copy'), undefined)
    })
  })
}
