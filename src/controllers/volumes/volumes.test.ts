import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { FACTS, loopCluster, type LoopCluster } from '../fixture.ts'
import { hostControllers } from '../controller-sets.ts'

const { persistentvolumeclaims, persistentvolumes, storageclasses } = resources

const claim = (name: string, spec: object = {}, storage = '1Gi'): object => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...spec },
})
const pod = (name: string, claimName: string, more: object = {}): object => ({
  metadata: { name },
  spec: {
    containers: [{ name: 'main', image: 'nginx' }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
    ...more,
  },
})
const volume = (name: string, storage: string, more: object = {}): object => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], capacity: { storage }, hostPath: { path: `/data/${name}` }, ...more },
})

/** Helpers that read the state of claims, volumes and pods. */
function watchStates(cluster: LoopCluster) {
  const one = (resource: Parameters<typeof cluster.find>[0], name: string) =>
    cluster.find(resource, resource.namespaced ? 'default' : '', name)
  const phase = async (resource: Parameters<typeof one>[0], name: string): Promise<string | undefined> =>
    (await one(resource, name))?.['status']?.phase
  return {
    one,
    claim: (name: string, is: string) =>
      cluster.until(`claim ${name} ${is}`, async () => (await phase(persistentvolumeclaims, name)) === is),
    volume: (name: string, is: string | undefined) =>
      cluster.until(`volume ${name} ${is}`, async () => (await phase(persistentvolumes, name)) === is),
    running: (name: string) =>
      cluster.until(`pod ${name}`, async () => {
        const found = await one(resources.pods, name)
        return found?.['status']?.phase === 'Running' && found
      }),
    hasEvent: (name: string, what: string) =>
      cluster.until(`an event about ${name}: ${what}`, async () => {
        const { items } = await cluster.client.list(resources.events)
        return items.some(
          (event) => event['involvedObject'].name === name && (event['message'] as string).includes(what),
        )
      }),
  }
}

test('volumes are provisioned for pods, expanded, and deleted with their claims', async () => {
  await using cluster = await loopCluster(hostControllers({ ...FACTS, nodes: 2 }))
  const see = watchStates(cluster)
  await cluster.until('the first class', () => see.one(storageclasses, 'standard'))
  await cluster.create(persistentvolumeclaims, claim('data'))
  await see.hasEvent('data', 'waiting for first consumer to be created before binding')
  await cluster.create(resources.pods, pod('db', 'data'))
  const { nodeName } = (await see.running('db'))['spec']
  const bound = (await see.one(persistentvolumeclaims, 'data')) as KubeObject
  const name = `pvc-${bound.metadata.uid!}`
  assert.equal(bound['spec'].volumeName, name)
  assert.equal(bound.metadata.annotations!['volume.kubernetes.io/selected-node'], nodeName)
  assert.deepEqual(bound['status'], { phase: 'Bound', accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } })

  const body = { spec: { resources: { requests: { storage: '2Gi' } } } }
  await cluster.client.patch(persistentvolumeclaims, 'data', { type: 'merge', body }, { namespace: 'default' })
  await cluster.until(
    'the volume to be expanded',
    async () => (await see.one(persistentvolumeclaims, 'data'))!['status'].capacity.storage === '2Gi',
  )

  await cluster.client.delete(persistentvolumeclaims, 'data', { namespace: 'default' })
  await cluster.create(resources.pods, pod('late', 'data'))
  await see.hasEvent('late', 'persistentvolumeclaim "data" is being deleted')
  await see.volume(name, 'Bound')
  await cluster.client.delete(resources.pods, 'db', { namespace: 'default', gracePeriodSeconds: 0 })
  await see.volume(name, undefined)
  await see.hasEvent('late', '0/2 nodes are available: persistentvolumeclaim "data" not found.')
  assert.deepEqual(cluster.loggedErrors, [])
})

test('a claim binds the smallest existing volume that fits, on the node that has it', async () => {
  await using cluster = await loopCluster(hostControllers({ ...FACTS, nodes: 3 }))
  const see = watchStates(cluster)
  const at = (node: string) => ({
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }],
      },
    },
  })
  await cluster.create(storageclasses, {
    metadata: { name: 'local' },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  })
  await cluster.create(persistentvolumes, volume('far', '5Gi', { storageClassName: 'local', ...at('node-9') }))
  await cluster.create(persistentvolumes, volume('near', '9Gi', { storageClassName: 'local', ...at('node-3') }))
  await cluster.create(persistentvolumeclaims, claim('local', { storageClassName: 'local' }))
  await cluster.create(resources.pods, pod('one', 'local'))
  assert.equal((await see.running('one'))['spec'].nodeName, 'node-3')
  assert.equal((await see.one(persistentvolumeclaims, 'local'))!['spec'].volumeName, 'near')
  await cluster.create(persistentvolumeclaims, claim('none', { storageClassName: 'local' }))
  await cluster.create(resources.pods, pod('two', 'none'))
  await see.hasEvent('two', "0/3 nodes are available: 3 node(s) didn't find available persistent volumes to bind.")

  // Without a class nothing is provisioned.
  await cluster.create(persistentvolumeclaims, claim('free', { storageClassName: '' }))
  await see.hasEvent('free', 'no persistent volumes available for this claim and no storage class is set')
  await cluster.create(resources.pods, pod('three', 'free'))
  await see.hasEvent('three', 'pod has unbound immediate PersistentVolumeClaims')
  const claimRef = { namespace: 'default', name: 'other' }
  await cluster.create(persistentvolumes, volume('meant', '1Gi', { claimRef }))
  await cluster.create(persistentvolumes, volume('small', '500Mi'))
  await cluster.create(persistentvolumes, volume('fits', '2Gi', { persistentVolumeReclaimPolicy: 'Retain' }))
  await see.running('three')
  assert.equal((await see.one(persistentvolumeclaims, 'free'))!['spec'].volumeName, 'fits')
  await cluster.create(persistentvolumeclaims, claim('named', { storageClassName: '', volumeName: 'fits' }))
  await see.hasEvent('named', 'volume "fits" already bound to a different claim.')
  await cluster.create(persistentvolumeclaims, claim('other', { storageClassName: '' }))
  await see.claim('other', 'Bound')
  assert.equal((await see.one(persistentvolumeclaims, 'other'))!['spec'].volumeName, 'meant')

  await cluster.client.delete(resources.pods, 'three', { namespace: 'default', gracePeriodSeconds: 0 })
  await cluster.client.delete(persistentvolumeclaims, 'free', { namespace: 'default' })
  await see.volume('fits', 'Released')
  await cluster.client.delete(persistentvolumes, 'meant')
  await cluster.client.patch(persistentvolumes, 'meant', { type: 'merge', body: { metadata: { finalizers: null } } })
  await see.claim('other', 'Lost')
  assert.deepEqual(cluster.loggedErrors, [])
})

test('an ephemeral volume is owned by its pod', async () => {
  await using cluster = await loopCluster(hostControllers({ ...FACTS, nodes: 1 }))
  const see = watchStates(cluster)
  const spec = { accessModes: ['ReadWriteOncePod'], resources: { requests: { storage: '1Gi' } } }
  const volumes = [{ name: 'tmp', ephemeral: { volumeClaimTemplate: { metadata: { labels: { of: 'job' } }, spec } } }]
  await cluster.create(resources.pods, pod('job', '', { volumes }))
  await see.running('job')
  const own = (await see.one(persistentvolumeclaims, 'job-tmp'))!
  assert.deepEqual(own.metadata.labels, { of: 'job' })
  await cluster.create(resources.pods, pod('thief', 'job-tmp'))
  await see.hasEvent(
    'thief',
    '1 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod',
  )
  // The pod would run and keep its claim in use if it started before the claim was deleted.
  await cluster.client.delete(resources.pods, 'thief', { namespace: 'default', gracePeriodSeconds: 0 })
  await cluster.client.delete(resources.pods, 'job', { namespace: 'default', gracePeriodSeconds: 0 })
  await see.volume(`pvc-${own.metadata.uid!}`, undefined)
  assert.deepEqual(cluster.loggedErrors, [])
})
