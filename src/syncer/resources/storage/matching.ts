/** Decides which retained volume or snapshot content a claim or snapshot binds to, by the rules of Kubernetes. Pure. */
import { findVolume, findMismatch } from '../../../controllers/volumes/matching.ts'
import type { Claim, Volume } from '../../../controllers/volumes/objects.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../machinery/types/kinds.ts'
import type { TenantView, StorageKind } from '../../types.ts'
import { identityOf } from '../../identity.ts'
import { getVolumeName, isRetained } from './host-storage.ts'
import { describeLoss } from './loss.ts'
import { ownerOf } from './mirrored-volume.ts'
import {
  getBoundVolumeName,
  getRequestedVolumeName,
  getVolume,
  type VolumeOrContent,
  type VolumeSnapshot,
  type VolumeSnapshotContent,
} from './objects.ts'
import { isMirrored } from '../classes.ts'

export interface Binding {
  /** The mirrored volume or content whose host object stores the data. */
  readonly volume: VolumeOrContent
  /** The object that records the binding: `volume`, or a content that the tenant created with the same handle. */
  readonly target: VolumeOrContent
}

/** `undefined`: the object asks for no retained data. `blocked` is a message for an event. */
export type Match = Binding | { readonly blocked: string } | undefined

export const isBinding = (match: Match): match is Binding => match !== undefined && 'volume' in match

/** Matches a claim or snapshot that has no bound host object. */
export const matchRetained = (kind: StorageKind, object: KubeObject, view: TenantView): Match =>
  kind === 'VolumeSnapshot' ? matchContent(object, view) : matchVolume(object as PersistentVolumeClaim, view)

function matchVolume(claim: PersistentVolumeClaim, view: TenantView): Match {
  const name = claim.spec.volumeName
  if (name === undefined) return matchAvailableVolume(claim, view)
  const volume = getVolume(view, name)
  if (volume === undefined || !isMirrored(volume)) return undefined
  const block = (why: string): Match => ({ blocked: `spec.volumeName: the PersistentVolume ${name} ${why}` })
  const hosts = view.storage.listByVolume('PersistentVolumeClaim', name)
  if (hosts.length === 0)
    return { blocked: describeLoss(`the PersistentVolume ${name}`, 'create the claim without spec.volumeName') }
  const owner = ownerOf(volume)
  if (owner.uid === claim.metadata.uid) return { volume, target: volume }
  const ownerName = `${owner.namespace}/${owner.name}`
  if (owner.uid && view.claim(owner.namespace, owner.name)?.metadata.uid === owner.uid)
    return block(`is bound to the claim ${ownerName}: set its reclaim policy to Retain and delete that claim first`)
  if (volume.spec.claimRef !== undefined && !isReservedFor(volume, claim)) {
    const patch = `kubectl patch pv ${name} -p '{"spec":{"claimRef":null}}'`
    return block(`still refers to the claim ${ownerName}: clear its spec.claimRef with ${patch}`)
  }
  const why = findMismatch(withAttributesOf(claim, volume), claim as Claim)
  return why === undefined
    ? { volume, target: volume }
    : block(`does not fit the claim (${why}): recreate the claim with the class, size and modes of the volume`)
}

/** A claim that names no volume gets the volume that is reserved for it, or the smallest available one that fits. */
function matchAvailableVolume(claim: PersistentVolumeClaim, view: TenantView): Match {
  const { dataSource, dataSourceRef } = claim.spec
  const candidates: Volume[] = []
  for (const host of view.storage.listRetained('PersistentVolumeClaim')) {
    const volume = getVolume(view, getVolumeName('PersistentVolumeClaim', host))
    if (volume === undefined || !isMirrored(volume)) continue
    if ((dataSourceRef ?? dataSource) !== undefined && !isReservedFor(volume, claim)) continue
    // The phase follows spec.claimRef with a delay, and the claim must not get an empty volume in that time.
    candidates.push({ ...withAttributesOf(claim, volume), status: { phase: 'Available' } })
  }
  const found = findVolume(claim as Claim, candidates)
  const volume = found && view.volume(found.metadata.name!)
  return volume && { volume, target: volume }
}

/** A mirrored volume shows no attributes class; the host applies the class of the new claim after the binding. */
const withAttributesOf = ({ spec }: PersistentVolumeClaim, volume: PersistentVolume): Volume => ({
  ...volume,
  spec: {
    ...volume.spec,
    ...(spec.volumeAttributesClassName !== undefined && { volumeAttributesClassName: spec.volumeAttributesClassName }),
  },
})

/** Whether the `claimRef` or `volumeSnapshotRef` of a volume or content names this object. */
export function isReservedFor(volume: KubeObject, { metadata }: KubeObject): boolean {
  const { namespace, name, uid } = ownerOf(volume)
  return namespace === metadata.namespace && name === metadata.name && (!uid || uid === metadata.uid)
}

/** Returns the mirrored content that a content is, or that it names by `spec.source.snapshotHandle`. */
export function resolveContent(
  content: VolumeSnapshotContent,
  view: Pick<TenantView, 'volume'>,
): VolumeSnapshotContent | undefined {
  const mirrored = isMirrored(content) ? content : view.volume(content.spec?.source?.snapshotHandle ?? '')
  return mirrored !== undefined && isMirrored(mirrored) && ownerOf(mirrored).kind === 'VolumeSnapshot'
    ? mirrored
    : undefined
}

function matchContent(snapshot: VolumeSnapshot, view: TenantView): Match {
  const name = getRequestedVolumeName(snapshot) ?? getBoundVolumeName(snapshot)
  const target = view.volume(name ?? '')
  const volume = target && resolveContent(target, view)
  if (target === undefined || volume === undefined) return undefined
  const block = (why: string): Match => ({
    blocked: `spec.source.volumeSnapshotContentName: the VolumeSnapshotContent ${name} ${why}`,
  })
  const [host] = view.storage.listByVolume('VolumeSnapshot', volume.metadata.name!)
  if (host === undefined) return { blocked: describeLoss(`the VolumeSnapshotContent ${name}`, 'take a new snapshot') }
  const { namespace, name: holder } = identityOf(host)!
  if (!isRetained(host) && ownerOf(target).uid !== snapshot.metadata.uid)
    return block(
      `is in use by the VolumeSnapshot ${namespace}/${holder}: set its deletionPolicy to Retain and delete that snapshot first`,
    )
  if (!isReservedFor(target, snapshot))
    return block(
      'refers to another snapshot: set its spec.volumeSnapshotRef to the namespace and name of this one, without a uid',
    )
  return { volume, target }
}
