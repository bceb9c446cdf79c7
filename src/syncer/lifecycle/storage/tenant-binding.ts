/** Leaves a claim alone while the virtual cluster binds it to a tenant-created volume, which takes several writes. */
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import { findVolume } from '../../../controllers/volumes/matching.ts'
import { classNameOf, type Claim, type Volume } from '../../../controllers/volumes/objects.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { PersistentVolume } from '../../../machinery/types/generated/kinds.ts'
import { isMirrored } from '../../resources/classes.ts'
import { claims, isBound } from '../../resources/storage/claim.ts'
import { getBoundVolumeName } from '../../resources/storage/objects.ts'
import { isTenantVolumeOf } from '../../resources/storage/tenant-volumes.ts'
import type { Session } from '../../tenant/session.ts'
import { delayed } from '../../work/blocker.ts'
import type { Outcome } from '../../work/tracker.ts'
import type { SyncTarget } from '../hooks.ts'

export async function createUnlessBindingInTenant(
  target: SyncTarget,
  create: (target: SyncTarget) => Promise<Outcome>,
): Promise<Outcome> {
  const { session, object: claim } = target
  if (isBound(claim)) return (await isVolumeCacheBehind(session, claim)) ? undefined : create(target)
  const outcome = await create(target)
  const volume = typeof outcome === 'object' ? findFittingVolume(session, claim as Claim) : undefined
  if (volume === undefined) return outcome
  return delayed(
    `the claim waits to be bound to the PersistentVolume ${volume.metadata.name!}; if another claim has taken that one, create a further volume`,
  )
}

/** Whether a claim looks lost only because the watch of volumes is behind that of claims. */
async function isVolumeCacheBehind(session: Session, claim: KubeObject): Promise<boolean> {
  const name = getBoundVolumeName(claim)
  if (name === undefined || claims.buildLostStatus!(claim, session) === undefined) return false
  const volume = await ignoreNotFound(session.tenant.client.get<PersistentVolume>(resources.persistentvolumes, name))
  return isTenantVolumeOf(claim, volume)
}

function findFittingVolume(session: Session, claim: Claim): Volume | undefined {
  const name = claim.spec.volumeName
  if (name === undefined && session.classOf('StorageClass', classNameOf(claim)) === 'host') return undefined
  const own = (session.volumes.list() as Volume[]).filter(
    (one) => !isMirrored(one) && (name === undefined || one.metadata.name === name),
  )
  // A new volume is Pending until the binder has seen it.
  return findVolume(
    claim,
    own.map((one) => ({ ...one, status: { phase: 'Available' } })),
  )
}
