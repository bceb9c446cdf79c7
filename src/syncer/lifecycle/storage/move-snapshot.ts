/**
 * Moves a retained snapshot to another host namespace.
 *
 * The reference of a VolumeSnapshotContent is immutable, so the host gets a second, pre-provisioned snapshot and content for
 * the same snapshot handle. The first pair is removed, with `Retain`, only after the second is bound. Each step can be
 * repeated, so an interrupted move continues at the next attempt.
 */
import { hash } from 'node:crypto'
import { ignoreNotFound, ignoreReasons } from '../../../client/errors.ts'
import type { KubeObject, ObjectMeta, StringMap } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import type { Host } from '../../host/host.ts'
import { buildIdentityMetadata, labels } from '../../identity.ts'
import { createRetainedAnnotations, getVolumeName } from '../../resources/storage/host-storage.ts'
import {
  getBoundVolumeName,
  getRequestedVolumeName,
  type VolumeSnapshot,
  type VolumeSnapshotContent,
} from '../../resources/storage/objects.ts'
import { SNAPSHOT_API_GROUP, volumeSnapshotContents, volumeSnapshots } from '../../resources/storage/snapshot-api.ts'
import type { Tenant } from '../../types.ts'

const API_VERSION = `${SNAPSHOT_API_GROUP}/v1`
/** Prefix of the annotations that name the Secret with which the driver deletes the stored snapshot. */
const DELETION_SECRET_PREFIX = 'snapshot.storage.kubernetes.io/deletion-secret-'

/**
 * Returns the retained host snapshot in the host namespace of `owner`, or undefined until the host has bound it. That
 * namespace must exist.
 *
 * @param sources the retained host snapshots of the content
 * @throws StatusError Forbidden if the manager may not write the host's VolumeSnapshotContents
 */
export async function moveSnapshot(
  host: Host,
  tenant: Tenant,
  owner: KubeObject,
  sources: readonly VolumeSnapshot[],
): Promise<VolumeSnapshot | undefined> {
  const hostNamespace = tenant.placement.namespace(owner.metadata.namespace!)
  const target = sources.find(({ metadata }) => metadata.namespace === hostNamespace)
  const others = sources.filter((source) => source !== target)
  if (target === undefined || getBoundVolumeName(target) === undefined) {
    const source = others.find((one) => getBoundVolumeName(one) !== undefined) ?? others[0]!
    const content = await findContent(host, source)
    if (content?.status?.snapshotHandle === undefined) throw errors.badRequest('the snapshot has no handle on the host')
    await createContent(host, tenant, target ?? (await createSnapshot(host, tenant, owner, source)), content)
    return undefined
  }
  const kept = await findContent(host, target)
  if (kept === undefined || kept.metadata.deletionTimestamp !== undefined)
    throw errors.badRequest('the content of the snapshot is being deleted on the host')
  for (const source of others) {
    const content = await findContent(host, source)
    if (content !== undefined) {
      const body = { metadata: { uid: content.metadata.uid }, spec: { deletionPolicy: 'Retain' } }
      await host.patch(volumeSnapshotContents, content, 'merge', body)
      await host.delete(volumeSnapshotContents, content)
    }
    await host.delete(volumeSnapshots, source)
  }
  return target
}

/** Returns the host content of a host snapshot, unless the content refers to another snapshot. */
async function findContent(host: Host, snapshot: VolumeSnapshot): Promise<VolumeSnapshotContent | undefined> {
  const contentName = getBoundVolumeName(snapshot) ?? getRequestedVolumeName(snapshot)
  if (contentName === undefined) return undefined
  const content = await ignoreNotFound(host.client.get<VolumeSnapshotContent>(volumeSnapshotContents, contentName))
  const { namespace, name } = content?.spec?.volumeSnapshotRef ?? {}
  return namespace === snapshot.metadata.namespace && name === snapshot.metadata.name ? content : undefined
}

async function createSnapshot(
  host: Host,
  tenant: Tenant,
  owner: KubeObject,
  source: VolumeSnapshot,
): Promise<VolumeSnapshot> {
  const { placement } = tenant
  const volumeName = getVolumeName('VolumeSnapshot', source)
  const namespace = placement.namespace(owner.metadata.namespace!)
  // The source's uid keeps the names apart from those of an earlier move, whose objects may still be terminating.
  const id = hash('sha256', `${source.metadata.uid!}/${namespace}`).slice(0, 32)
  const name = placement.generatedName(owner.metadata.namespace!, `snapshot-${id}`)
  const identity = buildIdentityMetadata(owner, tenant)
  const annotations = { ...identity.annotations, ...createRetainedAnnotations(volumeName, name) }
  const snapshot: VolumeSnapshot = {
    apiVersion: API_VERSION,
    kind: 'VolumeSnapshot',
    metadata: { name, namespace, labels: identity.labels, annotations },
    spec: { ...source.spec, source: { volumeSnapshotContentName: `snapcontent-${id}` } },
  }
  await host.create(volumeSnapshots, snapshot).catch(ignoreReasons('AlreadyExists'))
  return snapshot
}

/** Returns a second content for the stored snapshot of a content, reserved for the snapshot `reference`. */
export function buildPreProvisionedContent(
  { metadata, spec, status }: VolumeSnapshotContent,
  name: string,
  ownLabels: StringMap,
  reference: Pick<ObjectMeta, 'namespace' | 'name'>,
): VolumeSnapshotContent {
  const secret = Object.entries(metadata.annotations ?? {}).filter(([key]) => key.startsWith(DELETION_SECRET_PREFIX))
  const snapshot = { apiVersion: API_VERSION, kind: 'VolumeSnapshot' }
  return {
    apiVersion: API_VERSION,
    kind: 'VolumeSnapshotContent',
    metadata: { name, labels: ownLabels, annotations: Object.fromEntries(secret) },
    spec: {
      ...spec,
      source: { snapshotHandle: status!.snapshotHandle! },
      volumeSnapshotRef: { ...snapshot, namespace: reference.namespace!, name: reference.name! },
    },
  }
}

async function createContent(
  host: Host,
  tenant: Tenant,
  snapshot: VolumeSnapshot,
  original: VolumeSnapshotContent,
): Promise<void> {
  const name = getRequestedVolumeName(snapshot)!
  const content = buildPreProvisionedContent(original, name, { [labels.cluster]: tenant.uid }, snapshot.metadata)
  await host.create(volumeSnapshotContents, content).catch(ignoreReasons('AlreadyExists'))
}
