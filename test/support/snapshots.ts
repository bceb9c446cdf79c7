/** The volume snapshot CRDs, without their schemas, and the part of the snapshot controller that tests need. */
import assert from 'node:assert/strict'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject, ObjectMeta } from '../../src/machinery/object.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../src/syncer/resources/storage/snapshot-api.ts'
import { eventually } from './eventually.ts'
import { claimOf } from './volumes.ts'

export async function installSnapshots(client: Client): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  for (const one of [volumeSnapshots, volumeSnapshotClasses, volumeSnapshotContents]) {
    const { resource: plural, kind, namespaced } = one
    await client.create(resources.customresourcedefinitions, {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: {
        name: `${plural}.${SNAPSHOT_API_GROUP}`,
        annotations: { 'api-approved.kubernetes.io': 'unapproved, as a test has it' },
      },
      spec: {
        group: SNAPSHOT_API_GROUP,
        scope: namespaced ? 'Namespaced' : 'Cluster',
        names: { plural, kind, singular: kind.toLowerCase(), listKind: `${kind}List` },
        versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }],
      },
    })
    await eventually(`${kind} is served`, () => client.list(one))
  }
}

const apiVersion = `${SNAPSHOT_API_GROUP}/v1`

export const snapshotOf = (name: string, source: object, volumeSnapshotClassName = 'daily'): KubeObject => ({
  apiVersion,
  kind: 'VolumeSnapshot',
  metadata: { name },
  spec: { source, volumeSnapshotClassName },
})

/** Binds a host snapshot and reports it ready. A snapshot of a claim gets a new content. */
export async function bindHostSnapshot(host: Client, { namespace, name, uid }: ObjectMeta): Promise<KubeObject> {
  const where = { namespace: namespace! }
  const named = (await host.get(volumeSnapshots, name!, where))['spec'].source.volumeSnapshotContentName
  const { metadata, spec } = await (named === undefined
    ? host.create<KubeObject>(volumeSnapshotContents, {
        apiVersion,
        kind: 'VolumeSnapshotContent',
        metadata: { name: `snapcontent-${uid!}` },
        spec: {
          deletionPolicy: 'Delete',
          driver: 'example.com',
          source: { volumeHandle: 'volume' },
          volumeSnapshotRef: { namespace, name, uid },
        },
      })
    : eventually('the pre-provisioned content', () => host.get(volumeSnapshotContents, named)))
  const setStatus = (status: object) => ({ type: 'merge', body: { status } }) as const
  const snapshotHandle = spec.source.snapshotHandle ?? `handle-${uid!}`
  const content = await host.patch(volumeSnapshotContents, metadata.name!, setStatus({ snapshotHandle }), {
    subresource: 'status',
  })
  const status = { readyToUse: true, restoreSize: '1Gi', boundVolumeSnapshotContentName: metadata.name }
  await host.patch(volumeSnapshots, name!, setStatus(status), { ...where, subresource: 'status' })
  return content
}

/** Retains a snapshot of a virtual cluster with placement `namespaces`, and binds its content in another namespace. */
export async function moveRetainedSnapshot(tenant: Client, host: Client, className: string): Promise<void> {
  const [from, to] = [{ namespace: 'snapshot-source' }, { namespace: 'snapshot-target' }]
  for (const { namespace } of [from, to])
    await tenant.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
  const findOnHost = async ({ namespace }: typeof from) =>
    (await host.list(volumeSnapshots)).items.find(
      ({ metadata }) => metadata.annotations?.['tenantry.dev/namespace'] === namespace,
    )
  const bound = (name: string, where: typeof from): Promise<string> =>
    eventually(
      `${name} is bound`,
      async () => (await tenant.get(volumeSnapshots, name, where))['status']?.boundVolumeSnapshotContentName,
    )
  const change = (name: string, spec: object) =>
    tenant.patch(volumeSnapshotContents, name, { type: 'merge', body: { spec } })

  const { name: storageClassName } = (await tenant.list(resources.storageclasses)).items[0]!.metadata
  await tenant.create(resources.persistentvolumeclaims, claimOf('source', { storageClassName }), from)
  await tenant.create(volumeSnapshots, snapshotOf('first', { persistentVolumeClaimName: 'source' }, className), from)
  const original = await bindHostSnapshot(
    host,
    (await eventually('the host snapshot', () => findOnHost(from))).metadata,
  )
  const content = await bound('first', from)
  await change(content, { deletionPolicy: 'Retain' })
  await tenant.delete(volumeSnapshots, 'first', from)
  // The finalizer keeps the policy with which the original content is deleted visible.
  const originalName = original.metadata.name!
  const setFinalizers = (finalizers: string[]) =>
    host.patch(volumeSnapshotContents, originalName, { type: 'merge', body: { metadata: { finalizers } } })
  await setFinalizers(['example.com/driver'])

  await change(content, { volumeSnapshotRef: { ...to, name: 'second', uid: null } })
  await tenant.create(volumeSnapshots, snapshotOf('second', { volumeSnapshotContentName: content }, className), to)
  const moved = await eventually('the host snapshot in the other namespace', () => findOnHost(to))
  assert.ok(await findOnHost(from), 'the original stays until the copy is bound')
  const { spec } = await bindHostSnapshot(host, moved.metadata)
  assert.deepEqual(
    [spec.source, spec.deletionPolicy],
    [{ snapshotHandle: original['status'].snapshotHandle }, 'Delete'],
  )
  assert.equal(await bound('second', to), content)
  assert.equal(await findOnHost(from), undefined)
  const deleted = await setFinalizers([])
  assert.deepEqual([deleted['spec'].deletionPolicy, typeof deleted.metadata.deletionTimestamp], ['Retain', 'string'])

  await change(content, { deletionPolicy: 'Delete' })
  await tenant.delete(volumeSnapshots, 'second', to)
  await eventually('the host snapshot is gone', async () => (await findOnHost(to)) === undefined)
}
