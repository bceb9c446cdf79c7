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
  if (current === undefined || !isRetainedVolume(kind, current) || isRetainedVolume(kind, saved)) return saved
  return { ...saved, spec: { ...saved['spec'], [kind.policyField]: 'Retain' } }
}

const requestOf = (claim: KubeObject): bigint =>
  parseQuantity(claim['spec']?.resources?.requests?.storage ?? '')?.nanos ?? 0n

/** Returns a saved claim with the size that the claim has grown to since. A volume cannot shrink. */
export function keepExpansion(saved: KubeObject, current: KubeObject | undefined): KubeObject {
  if (current === undefined || current.metadata.uid !== saved.metadata.uid || requestOf(current) <= requestOf(saved))
    return saved
  return { ...saved, spec: { ...saved['spec'], resources: current['spec'].resources } }
}
