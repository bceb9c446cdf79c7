/** PersistentVolumes that a tenant creates, of the types that the host administrator allows. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster, createVirtualCluster, resources, type KubeObject } from '../../src/index.ts'
import { podOf } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
const { persistentvolumeclaims: claims, persistentvolumes: volumes, pods } = resources
const size = { storage: '1Gi' }
const modes = { accessModes: ['ReadWriteMany'], storageClassName: 'manual' }
const nfs = { server: 'files.example', path: '/exports/team' }
const volume = (name: string, spec: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name },
  spec: { ...modes, capacity: size, ...spec },
})

test('tenant-created volumes bind in the virtual cluster, and host pods mount their sources inline', async () => {
  await using host = await createCluster({ nodes: 1, rules: { volumes: ['nfs'] } })
  await using tenant = await createVirtualCluster({ host, name: 'acme' })
  const { client } = tenant
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'files' } }
  await client.create(claims, { ...claim, spec: { ...modes, resources: { requests: size } } }, at)
  const persistentVolumeClaim = { claimName: 'files', readOnly: true }
  await eventually('the account is there', () => client.get(resources.serviceaccounts, 'default', at))
  await client.create(pods, podOf('web', { volumes: [{ name: 'files', persistentVolumeClaim }] }), at)
  const waitForEvent = (about: string, what: string) =>
    eventually(`an event about ${about}: ${what}`, async () =>
      (await client.list(resources.events, at)).items.some(
        (event) => event['involvedObject'].name === about && event['message'].includes(what),
      ),
    )
  await waitForEvent('web', 'the claim files has no volume yet')

  await client.create(
    volumes,
    volume('disk', {
      storageClassName: 'other',
      iscsi: { targetPortal: '10.0.0.1', iqn: 'iqn.2001-04.com.example:a', lun: 0 },
    }),
  )
  await waitForEvent('disk', 'spec.iscsi of the volume disk names storage that the host administrator does not offer')
  await client.delete(volumes, 'disk')
  await client.create(volumes, volume('files', { nfs }))
  await eventually('the claim has it', async () => {
    const { spec, status } = await client.get(claims, 'files', at)
    return status.phase === 'Bound' && spec.volumeName === 'files'
  })
  await eventually('the pod runs', async () => (await client.get(pods, 'web', at))['status'].phase === 'Running')
  const [findHostObject] = (await host.client.list(pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })).items
  assert.deepEqual(findHostObject!['spec'].volumes[0], { name: 'files', nfs: { ...nfs, readOnly: true } })
  assert.deepEqual((await host.client.list(claims)).items, [])
  assert.deepEqual((await host.client.list(volumes)).items, [])
  assert.equal((await client.get(claims, 'files', at))['status'].phase, 'Bound')
})

test('a claim that a tenant-created volume fits gets no warning, and is lost only while that volume is deleted', async () => {
  await using host = await createCluster({ nodes: 1, rules: { volumes: ['nfs'] } })
  await using tenant = await createVirtualCluster({ host, name: 'acme' })
  const { client } = tenant
  const listWarnings = async () =>
    (await client.list(resources.events, { ...at, fieldSelector: 'reason=NotSynced' })).items.map(
      ({ message }) => message,
    )
  const waitForPhase = (name: string, phase: string) =>
    eventually(`${name} is ${phase}`, async () => (await client.get(claims, name, at))['status'].phase === phase)
  for (const [name, spec] of Object.entries({ any: {}, named: { volumeName: 'named' } })) {
    await client.create(volumes, volume(name, { nfs }))
    await client.create(claims, { metadata: { name }, spec: { ...modes, resources: { requests: size }, ...spec } }, at)
    await waitForPhase(name, 'Bound')
  }
  assert.deepEqual(await listWarnings(), [])

  await client.delete(volumes, 'any')
  await client.patch(volumes, 'any', { type: 'merge', body: { metadata: { finalizers: null } } })
  await waitForPhase('any', 'Lost')
  await eventually('the volume is named', async () =>
    (await listWarnings()).join().includes('PersistentVolume any was deleted'),
  )
  await client.create(volumes, volume('any', { nfs }))
  await waitForPhase('any', 'Bound')
})
