/**
 * Moves a retained volume to another host namespace.
 *
 * The host's PersistentVolume passes from one existing claim to another in a single write, so it is never Released and its
 * reclaim policy never applies. Each step can be repeated, so an interrupted move continues at the next attempt.
 */
import { resources } from '../../../client/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../machinery/types/kinds.ts'
import { errors, isReason } from '../../../machinery/status.ts'
import type { Tenant } from '../../types.ts'
import type { Host } from '../../host/host.ts'
import { buildIdentityMetadata } from '../../identity.ts'
import { getBoundVolumeName } from '../../resources/storage/objects.ts'
import { createRetainedAnnotations, getVolumeName } from '../../resources/storage/host-storage.ts'

const { persistentvolumeclaims, persistentvolumes } = resources

/**
 * Returns the retained host claim in the host namespace of `claim`. That namespace must exist.
 *
 * @param sources the retained host claims of the volume
 * @throws StatusError Forbidden if the manager may not get and patch the host's PersistentVolumes
 */
export async function moveVolume(
  host: Host,
  tenant: Tenant,
  claim: KubeObject,
  sources: readonly KubeObject[],
): Promise<KubeObject> {
  const volume = await host.client.get<PersistentVolume>(persistentvolumes, getBoundVolumeName(sources[0]!)!)
  const hostNamespace = tenant.placement.namespace(claim.metadata.namespace!)
  const target =
    sources.find(({ metadata }) => metadata.namespace === hostNamespace) ??
    (await createTarget(host, tenant, claim, sources[0]!, volume))
  const holder = volume.spec.claimRef?.uid
  if (holder !== target.metadata.uid) {
    if (!sources.some(({ metadata }) => metadata.uid === holder))
      throw errors.badRequest('the host administrator has bound the volume to another claim')
    const { namespace, name, uid } = target.metadata
    await host.patch(persistentvolumes, volume, 'merge', {
      metadata: { resourceVersion: volume.metadata.resourceVersion },
      spec: { claimRef: { namespace, name, uid, resourceVersion: null } },
    })
  }
  for (const source of sources)
    if (source.metadata.uid !== target.metadata.uid) await host.delete(persistentvolumeclaims, source)
  return target
}

async function createTarget(
  host: Host,
  tenant: Tenant,
  claim: KubeObject,
  source: KubeObject,
  volume: PersistentVolume,
): Promise<KubeObject> {
  const { placement } = tenant
  const volumeName = getVolumeName('PersistentVolumeClaim', source)
  const namespace = placement.namespace(claim.metadata.namespace!)
  const name = placement.generatedName(claim.metadata.namespace!, volumeName)
  const { labels, annotations } = buildIdentityMetadata(claim, tenant)
  const { accessModes, storageClassName, volumeMode, volumeAttributesClassName, capacity } = volume.spec
  const target: KubeObject = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name,
      namespace,
      labels,
      annotations: { ...annotations, ...createRetainedAnnotations(volumeName, name) },
    },
    spec: {
      accessModes,
      storageClassName,
      volumeMode,
      ...(volumeAttributesClassName !== undefined && { volumeAttributesClassName }),
      resources: { requests: { storage: capacity?.storage } },
      volumeName: volume.metadata.name,
    },
  }
  try {
    return await host.create(persistentvolumeclaims, target)
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw error
    const existing = await host.client.get<PersistentVolumeClaim>(persistentvolumeclaims, name, { namespace })
    // A claim of an earlier move that is still being deleted would release the volume.
    if (existing.metadata.deletionTimestamp !== undefined || existing.spec.volumeName !== volume.metadata.name)
      throw error
    return existing
  }
}
