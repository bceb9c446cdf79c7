/**
 * Volumes that tenants make themselves. Claims get them in the virtual cluster; pods have what is behind them inline, as far as the
 * host's operator lets pods have such volumes. The host never has a volume of a tenant's.
 */
import type { KubeObject } from '../../../machinery/object.ts'
import type { TenantView } from '../../types.ts'
import { POD_FIELDS } from '../pod/fields.ts'
import { isView } from '../../from-host/classes.ts'
import { resolveContent } from './matching.ts'

type Operator = Pick<TenantView, 'rules' | 'walls'>

const BOUND = 'pv.kubernetes.io/bind-completed'
const SOURCES = [...POD_FIELDS['Volume']!.offered!.split(' '), 'hostPath', 'flexVolume', 'local']
/** Fields that pods do not have inline, or that mean something else there. */
const ELSEWHERE = ['secretRef', 'secretNamespace', 'endpointsNamespace']

/** The volume of a tenant's own that a claim has. */
export function ownVolumeOf({ metadata, spec }: KubeObject, view: TenantView): KubeObject | undefined {
  if (metadata.annotations?.[BOUND] === undefined) return undefined
  const volume = view.volume((spec as KubeObject['spec']).volumeName ?? '')
  return volume !== undefined && !isView(volume) && volume['spec'].claimRef?.uid === metadata.uid ? volume : undefined
}

/** What is behind a volume, as a pod has it, or why none may have it. */
export function inlineOf(
  { metadata, spec }: KubeObject,
  { rules, walls }: Operator,
): { readonly source: Record<string, object> } | { readonly refused: string } {
  const { nodeAffinity, mountOptions, ...body } = spec as KubeObject['spec']
  const kind = SOURCES.find((one) => body[one] !== undefined) ?? 'csi'
  const offered =
    kind === 'hostPath' ? walls.podSecurity === 'privileged' : kind !== 'csi' && rules.volumes.includes(kind)
  const of = `of the volume ${metadata.name!}`
  if (!offered) {
    const all = rules.volumes.length === 0 ? 'none is' : `offered: ${rules.volumes.join(', ')}`
    return { refused: `spec.${kind} ${of} names storage that the host's operator does not offer: use a claim with one of its classes; ${all}` } // prettier-ignore
  }
  const field = ELSEWHERE.find((one) => body[kind][one] !== undefined)
  const left = field !== undefined ? `${kind}.${field}` : nodeAffinity !== undefined ? 'nodeAffinity' : mountOptions !== undefined ? 'mountOptions' : undefined // prettier-ignore
  if (left !== undefined) return { refused: `spec.${left} ${of} is not carried to the host: make one without it` }
  return { source: { [kind]: body[kind] as object } }
}

/** Why a volume, or the content of a snapshot, that a tenant has made is good for nothing; undefined: it is of use. */
export function uselessness(volume: KubeObject, operator: Operator & Pick<TenantView, 'volume'>): string | undefined {
  if (volume.kind === 'VolumeSnapshotContent')
    return resolveContent(volume, operator) === undefined
      ? 'no snapshot gets this content: spec.source.snapshotHandle must be the handle of a retained VolumeSnapshotContent of this virtual cluster; or make a VolumeSnapshot of a claim'
      : undefined
  const inline = inlineOf(volume, operator)
  return 'refused' in inline ? `no pod can use this volume: ${inline.refused}` : undefined
}

/**
 * Gives a pod what is behind its tenant's own volumes. Answers why it cannot have one, or not yet.
 *
 * @param spec is changed
 */
export function useOwnVolumes(
  spec: KubeObject['spec'],
  namespace: string,
  view: TenantView,
): { readonly refused: string } | { readonly absent: string } | undefined {
  for (const volume of spec.volumes ?? []) {
    const { claimName, readOnly } = volume.persistentVolumeClaim ?? {}
    const claim = claimName === undefined ? undefined : view.claim(namespace, claimName as string)
    if (claim === undefined) continue
    const own = ownVolumeOf(claim, view)
    if (own === undefined) {
      if (waits(claim, view)) return { absent: `spec.volumes: the claim ${claimName} has no volume yet` }
      continue
    }
    const inline = inlineOf(own, view)
    if ('refused' in inline) return inline
    delete volume.persistentVolumeClaim
    for (const [kind, source] of Object.entries(inline.source))
      volume[kind] = readOnly === true && kind !== 'hostPath' ? { ...source, readOnly } : source
  }
  return undefined
}

/** Whether a claim can only get a volume of its tenant's own, where pods may have such. */
function waits({ spec }: KubeObject, view: TenantView): boolean {
  if (view.rules.volumes.length === 0 && view.walls.podSecurity !== 'privileged') return false
  const { volumeName, storageClassName } = spec as KubeObject['spec']
  if (volumeName !== undefined && view.volume(volumeName) === undefined) return false
  return view.classOf('StorageClass', storageClassName ?? view.defaultClass('StorageClass') ?? '') !== 'host'
}
