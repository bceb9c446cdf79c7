/** A change to an object that a virtual cluster mirrors from its host either lasts or is rejected with the reason. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import type { HostCluster, Resource, TestVirtualCluster } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { claimOf, storageClassOf, VolumeUser } from '../support/volumes.ts'

const { persistentvolumes: volumes, persistentvolumeclaims: claims, storageclasses, nodes, configmaps } = resources
const at = { namespace: 'default' }
const HOST_TAINT = { key: 'example.com/slow', effect: 'PreferNoSchedule' }
let host: HostCluster
let tenant: TestVirtualCluster
let client: HttpsClient
let volume: string
let node: string

before(async () => {
  host = await createCluster({ nodes: 1, rules: { fromHost: [{ resource: 'configmaps', namespace: 'default' }] } })
  await host.client.create(storageclasses, storageClassOf('fast'))
  await host.client.create(
    configmaps,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'shared' }, data: { a: '1' } },
    at,
  )
  node = (await eventually('a node', async () => (await host.client.list(nodes)).items[0])).metadata.name!
  await host.client.patch(nodes, node, { type: 'merge', body: { spec: { taints: [HOST_TAINT] } } })
  tenant = await createVirtualCluster({ host, name: 'acme', nodeView: 'all', isolation: { quota: { pods: '9' } } })
  // Admission exempts the in-process client.
  client = new HttpsClient(parseKubeconfig(tenant.kubeconfig))
  volume = (await new VolumeUser(client, host.client).bind(claimOf('data'))).volume
  await eventually('the node is mirrored', async () => (await client.get(nodes, node))['status'].capacity !== undefined)
  await eventually('the ConfigMap is mirrored', () => client.get(configmaps, 'shared', at))
  await eventually('the quota is mirrored', () => client.get(resources.resourcequotas, 'tenantry', at))
})
after(async () => {
  await client.close()
  await tenant[Symbol.asyncDispose]()
  await host[Symbol.asyncDispose]()
})

const patch = (resource: Resource, name: string, body: object) =>
  client.patch(
    resource,
    name,
    { type: 'merge', body },
    { ...(resource.namespaced && at), ...('status' in body && { subresource: 'status' }) },
  )

async function assertRejected(resource: Resource, name: string, cases: readonly (readonly [object, string])[]) {
  for (const [body, text] of cases)
    await assert.rejects(
      patch(resource, name, body),
      (error: Error & { code: number }) => {
        assert.equal(error.code, 403, error.message)
        assert.ok(error.message.includes(text), error.message)
        return true
      },
      JSON.stringify(body),
    )
}

test('a mirrored volume accepts its policy and metadata, and rejects the rest', async () => {
  await assertRejected(volumes, volume, [
    [{ spec: { capacity: { storage: '9Gi' } } }, 'spec.capacity is mirrored'],
    [{ spec: { accessModes: ['ReadWriteMany'] } }, 'spec.accessModes is mirrored'],
    [{ spec: { mountOptions: ['noatime'] } }, 'spec.mountOptions is mirrored'],
    [{ spec: { storageClassName: 'other' } }, 'spec.storageClassName is mirrored'],
    [{ spec: { persistentVolumeReclaimPolicy: 'Recycle' } }, 'use Retain or Delete'],
    [{ spec: { claimRef: null } }, 'while PersistentVolumeClaim default/data is bound'],
    [{ status: { phase: 'Available' } }, 'status.phase is mirrored'],
    [{ metadata: { annotations: { 'tenantry.dev/view': null } } }, 'metadata.annotations[tenantry.dev/view]'],
  ])
  const changed = await patch(volumes, volume, {
    metadata: { labels: { a: 'b' } },
    spec: { persistentVolumeReclaimPolicy: 'Retain' },
  })
  await client.update(volumes, changed)
})

test('a write of a controller is judged as that of the tenant once a policy of the tenant has changed it', async (t) => {
  const rule = { operations: ['UPDATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['persistentvolumes'] }
  const expression = "[JSONPatch{op: 'add', path: '/spec/capacity/storage', value: object.metadata.labels.size}]"
  const metadata = { name: 'resize' }
  const spec = {
    matchConstraints: { resourceRules: [rule] },
    mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
    reinvocationPolicy: 'Never',
  }
  await client.create(resources.mutatingadmissionpolicies, { metadata, spec })
  await client.create(resources.mutatingadmissionpolicybindings, { metadata, spec: { policyName: metadata.name } })
  t.after(() => client.delete(resources.mutatingadmissionpolicies, metadata.name))
  const label = (size) =>
    tenant.client.patch(volumes, volume, { type: 'merge', body: { metadata: { labels: { size } } } })
  await assert.rejects(label('1'), /spec\.capacity is mirrored/)
  await label('1Gi')
})

test('a volume that the tenant creates cannot pass for a mirrored one', async () => {
  const { metadata, spec } = await client.get(volumes, volume)
  const copy = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'copy', annotations: metadata.annotations! },
    spec,
  }
  assert.equal((await client.create(volumes, copy)).metadata.annotations?.['tenantry.dev/view'], undefined)
})

test('a claim cannot name a mirrored volume after it was created', async () => {
  await client.create(claims, claimOf('waiting', { storageClassName: 'standard' }), at)
  await assertRejected(claims, 'waiting', [[{ spec: { volumeName: volume } }, 'only when the claim is created']])
})

test('a mirrored class keeps the labels and annotations of the tenant, and rejects the rest', async () => {
  const isDefault = 'storageclass.kubernetes.io/is-default-class'
  await assertRejected(storageclasses, 'fast', [
    [{ allowVolumeExpansion: false }, 'allowVolumeExpansion is mirrored'],
    [{ mountOptions: ['noatime'] }, 'mountOptions is mirrored'],
    [{ metadata: { annotations: { [isDefault]: 'true' } } }, `metadata.annotations[${isDefault}] is mirrored`],
  ])
  const { metadata } = await patch(storageclasses, 'fast', {
    metadata: { labels: { a: 'b' }, annotations: { c: 'd' } },
  })
  await host.client.create(storageclasses, storageClassOf('later'))
  await eventually('the classes are synced again', () => client.get(storageclasses, 'later'))
  assert.deepEqual((await client.get(storageclasses, 'fast')).metadata, metadata)
})

test('a mirrored node accepts what the tenant adds, and rejects changes to what the host set', async () => {
  await assertRejected(nodes, node, [
    [{ metadata: { labels: { 'kubernetes.io/hostname': 'other' } } }, 'metadata.labels[kubernetes.io/hostname]'],
    [{ metadata: { annotations: { 'tenantry.dev/host-labels': '' } } }, 'tenantry.dev/host-labels'],
    [{ spec: { taints: null } }, 'spec.taints[example.com/slow:PreferNoSchedule]'],
    [{ spec: { providerID: 'aws:///i-1' } }, 'spec.providerID'],
    [{ status: { capacity: { cpu: '999' } } }, 'status.capacity[cpu]'],
    [{ status: { conditions: [] } }, 'status.conditions'],
  ])
  const taints = [HOST_TAINT, { key: 'mine', effect: 'PreferNoSchedule' }]
  await patch(nodes, node, {
    metadata: { labels: { mine: 'yes' }, annotations: { a: 'b' } },
    spec: { taints, unschedulable: true },
  })
  await patch(nodes, node, {
    status: { capacity: { 'example.com/dongle': '2' }, allocatable: { 'example.com/dongle': '2' } },
  })
  await eventually('an unchanged node can be written back', async () =>
    client.update(nodes, await client.get(nodes, node)),
  )
})

test('an object of the rule fromHost rejects changes until its marker is removed', async () => {
  await assertRejected(configmaps, 'shared', [
    [{ data: { a: '2' } }, 'data is mirrored'],
    [{ metadata: { labels: { mine: 'yes' } } }, 'metadata.labels is mirrored'],
  ])
  await patch(configmaps, 'shared', { metadata: { annotations: { mine: 'yes' } } })
  await patch(configmaps, 'shared', { metadata: { labels: { 'tenantry.dev/view': null } }, data: { a: '2' } })
})

test('the quota of the virtual cluster rejects changes', () =>
  assertRejected(resources.resourcequotas, 'tenantry', [[{ spec: { hard: { pods: '99' } } }, 'spec.isolation.quota']]))
