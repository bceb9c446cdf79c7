/** Restores claims, volumes and snapshot contents. A restore cannot take the host's storage back in time. */
import { isMirroredFromHost } from '../../apiserver/cluster-quota/contract.ts'
import { RETAINABLE, type Retainable } from '../../apiserver/cluster-quota/retained.ts'
import { prefixOf } from '../../apiserver/registry/key.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { parseQuantity } from '../../machinery/quantity.ts'

export const findVolumeKind = (key: string): Retainable | undefined =>
  RETAINABLE.find(({ group, volumes }) => key.startsWith(prefixOf(group, volumes)))

/** Whether the tenant has asked the host to keep the data of a volume or content. */
export const isRetainedVolume = (kind: Retainable, volume: KubeObject): boolean =>
  isMirroredFromHost(volume) && volume['spec']?.[kind.policyField] === 'Retain'

/**
 * Returns a saved volume or content, or null if it mirrors data that a copy of the cluster does not have.
 *
 * @param current the object that the cluster has now
 */
export function restoreVolume(
  kind: Retainable,
  saved: KubeObject,
  current: KubeObject | undefined,
  copy: boolean,
): KubeObject | null {
  if (!isMirroredFromHost(saved)) return saved
  // The syncer mirrors the new volumes of a copy. A saved volume stays only to pass its policy on to the one of its claim.
  const isOfItsClaim =
    saved['status']?.phase === 'Bound' && saved.metadata.name === `pvc-${saved['spec'].claimRef?.uid}`
  if (copy) return isOfItsClaim ? saved : null
  if (current === undefined) return saved
  const kept = current.metadata.deletionTimestamp === undefined ? withoutDeletion(saved) : saved
  if (!isRetainedVolume(kind, current) || isRetainedVolume(kind, saved)) return kept
  return { ...kept, spec: { ...saved['spec'], [kind.policyField]: 'Retain' } }
}

export function withoutDeletion(object: KubeObject): KubeObject {
  const { deletionTimestamp, deletionGracePeriodSeconds: _, ...metadata } = object.metadata
  return deletionTimestamp === undefined ? object : { ...object, metadata }
}

/**
 * Whether a restore hides the owner of data from the syncer: it removes or replaces a claim or snapshot, or keeps a content,
 * whose CRD the backup may lack too.
 *
 * @param key of a claim, volume, snapshot or content
 */
export function losesOwner(key: string, current: () => KubeObject, saved: KubeObject | null | undefined): boolean {
  const kind = findVolumeKind(key)
  return kind === undefined ? saved?.metadata.uid !== current().metadata.uid : kind.group !== '' && !saved
}

const requestOf = (claim: KubeObject): bigint =>
  parseQuantity(claim['spec']?.resources?.requests?.storage ?? '')?.nanos ?? 0n

/** Returns a saved claim with the size that the claim has grown to since. A volume cannot shrink. */
export function keepExpansion(saved: KubeObject, current: KubeObject | undefined): KubeObject {
  if (current === undefined || current.metadata.uid !== saved.metadata.uid || requestOf(current) <= requestOf(saved))
    return saved
  return { ...saved, spec: { ...saved['spec'], resources: current['spec'].resources } }
}
