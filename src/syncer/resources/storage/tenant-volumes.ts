/**
 * PersistentVolumes that tenants create themselves. Claims bind to them in the virtual cluster, and host pods get the
 * volume source inline if the host administrator allows that type. Such a PersistentVolume is never created on the
 * host.
 */
import type { KubeObject } from '../../../machinery/object.ts'
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeSpec,
  PodSpec,
} from '../../../machinery/types/kinds.ts'
import type { TenantView } from '../../types.ts'
import { POD_FIELDS } from '../pod/fields.ts'
import { resolveContent } from './matching.ts'
import { getBoundVolumeName, getClaim, getVolume } from './objects.ts'
import { isMirrored } from '../classes.ts'

type VolumePolicy = Pick<TenantView, 'rules' | 'isolation'>

const BIND_COMPLETED_ANNOTATION = 'pv.kubernetes.io/bind-completed'
const VOLUME_SOURCES = [
  ...POD_FIELDS['Volume']!.allowedByRules!.split(' '),
  'hostPath',
  'flexVolume',
  'local',
] as (keyof PersistentVolumeSpec)[]
/** Fields that an inline volume lacks, or that have another meaning in one. */
const NON_INLINE_FIELDS = ['secretRef', 'secretNamespace', 'endpointsNamespace']

/** Returns the tenant-created volume that a claim is bound to, if any. */
export function findTenantVolume(claim: KubeObject, view: TenantView): PersistentVolume | undefined {
  if (claim.metadata.annotations?.[BIND_COMPLETED_ANNOTATION] === undefined) return undefined
  const volume = getVolume(view, getBoundVolumeName(claim) ?? '')
  return isTenantVolumeOf(claim, volume) ? volume : undefined
}

export function isTenantVolumeOf(claim: KubeObject, volume: PersistentVolume | undefined): boolean {
  return volume !== undefined && !isMirrored(volume) && volume.spec.claimRef?.uid === claim.metadata.uid
}

/** Converts a PersistentVolume to an inline volume source, or returns why no pod may use it. */
export function toInlineSource(
  { metadata, spec }: PersistentVolume,
  { rules, isolation }: VolumePolicy,
): { readonly source: Record<string, object> } | { readonly rejected: string } {
  const { nodeAffinity, mountOptions } = spec
  const kind = VOLUME_SOURCES.find((one) => spec[one] !== undefined) ?? 'csi'
  const offered =
    kind === 'hostPath' ? isolation.podSecurity === 'privileged' : kind !== 'csi' && rules.volumes.includes(kind)
  const of = `of the volume ${metadata.name!}`
  if (!offered) {
    const all = rules.volumes.length === 0 ? 'no volume type is offered' : `offered: ${rules.volumes.join(', ')}`
    return {
      rejected: `spec.${kind} ${of} names storage that the host administrator does not offer: use a claim with an offered StorageClass; ${all}`,
    }
  }
  const source = spec[kind] as object
  const field = NON_INLINE_FIELDS.find((one) => Object.hasOwn(source, one))
  const left =
    field !== undefined
      ? `${kind}.${field}`
      : nodeAffinity !== undefined
        ? 'nodeAffinity'
        : mountOptions !== undefined
          ? 'mountOptions'
          : undefined
  if (left !== undefined)
    return { rejected: `spec.${left} ${of} is not synced to the host: recreate the volume without it` }
  return { source: { [kind]: source } }
}

/** Returns why a tenant-created volume or snapshot content is unusable, or undefined if it is usable. */
export function checkTenantVolume(
  volume: KubeObject,
  policy: VolumePolicy & Pick<TenantView, 'volume'>,
): string | undefined {
  if (volume.kind === 'VolumeSnapshotContent')
    return resolveContent(volume, policy) === undefined
      ? 'no snapshot can bind to this content: spec.source.snapshotHandle must be the handle of a retained VolumeSnapshotContent of this virtual cluster; or create a VolumeSnapshot of a claim'
      : undefined
  const inline = toInlineSource(volume as PersistentVolume, policy)
  return 'rejected' in inline ? `no pod can use this volume: ${inline.rejected}` : undefined
}

/**
 * Replaces a pod's claims of tenant-created volumes with inline volumes. Returns a reason if a volume is not allowed or
 * a claim is not bound yet.
 *
 * @param spec modified in place
 */
export function inlineTenantVolumes(
  spec: PodSpec,
  namespace: string,
  view: TenantView,
): { readonly rejected: string } | { readonly absent: string } | undefined {
  for (const volume of spec.volumes ?? []) {
    const { claimName, readOnly } = volume.persistentVolumeClaim ?? {}
    const claim = claimName === undefined ? undefined : getClaim(view, namespace, claimName)
    if (claim === undefined) continue
    const own = findTenantVolume(claim, view)
    if (own === undefined) {
      if (needsTenantVolume(claim, view)) return { absent: `spec.volumes: the claim ${claimName} has no volume yet` }
      continue
    }
    const inline = toInlineSource(own, view)
    if ('rejected' in inline) return inline
    delete volume.persistentVolumeClaim
    for (const [kind, source] of Object.entries(inline.source))
      Object.assign(volume, { [kind]: readOnly === true && kind !== 'hostPath' ? { ...source, readOnly } : source })
  }
  return undefined
}

/** Whether a claim can only bind to a tenant-created volume, provided that the rules allow such volumes. */
function needsTenantVolume({ spec }: PersistentVolumeClaim, view: TenantView): boolean {
  if (view.rules.volumes.length === 0 && view.isolation.podSecurity !== 'privileged') return false
  const { volumeName, storageClassName } = spec
  const volume = volumeName === undefined ? undefined : view.volume(volumeName)
  // A volume of the host stays usable when its class is no longer offered.
  if (volumeName !== undefined && (volume === undefined || isMirrored(volume))) return false
  return view.classOf('StorageClass', storageClassName ?? view.defaultClass('StorageClass') ?? '') !== 'host'
}
