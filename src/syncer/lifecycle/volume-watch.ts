/** The tenant hooks of claims and snapshots. Mirrored volumes and snapshot contents are created and deleted with them. */
import type { InformerEvent } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { PersistentVolume } from '../../machinery/types/generated/kinds.ts'
import { isMirrored } from '../resources/classes.ts'
import { contentName, getDefaultVolumeName } from '../resources/storage/mirrored-volume.ts'
import { getBoundVolumeName } from '../resources/storage/objects.ts'
import { findTenantVolume } from '../resources/storage/tenant-volumes.ts'
import { queueObjects, type Session, type SessionEvents } from '../tenant/session.ts'
import type { TenantHooks } from './hooks.ts'
import { listClaimUsers } from './storage/users.ts'

export const claimHooks: TenantHooks = {
  watch: (session, events) => [
    session.informers.PersistentVolumeClaim.onEvent((event) => handleClaimEvent(session, event, events)),
    session.volumes.onEvent((event) => {
      handleVolumeEvent(event, events)
      // The claim may have lost this volume, or its half of the binding may have arrived first.
      const { namespace = '', name = '' } = (event.object as PersistentVolume).spec.claimRef ?? {}
      const claim = session.informers.PersistentVolumeClaim.get(namespace, name)
      if (claim === undefined || isMirrored(event.object)) return
      events.down('PersistentVolumeClaim', namespace, name)
      queueWaitingPods(session, claim, events)
    }),
  ],

  onClassesChange(session, events) {
    const unbound = session.informers.PersistentVolumeClaim.list().filter(
      (one) => getBoundVolumeName(one) === undefined,
    )
    queueObjects(events, 'PersistentVolumeClaim', unbound)
  },
}

export const snapshotHooks: TenantHooks = {
  watch: (session, events) => [
    session.informers.VolumeSnapshot.onEvent(({ type, object }) => {
      if (type === 'delete') events.volume(getBoundVolumeName(object) ?? contentName(object))
    }),
    session.caches.contentsOf('VolumeSnapshot').onEvent((event) => handleVolumeEvent(event, events)),
  ],

  onClassesChange(session, events) {
    const unbound = session.informers.VolumeSnapshot.list().filter((one) => getBoundVolumeName(one) === undefined)
    queueObjects(events, 'VolumeSnapshot', unbound)
  },
}

function handleVolumeEvent({ type, object }: InformerEvent, events: SessionEvents): void {
  if (type === 'add' && !isMirrored(object)) events.ownVolume(object)
  events.volume(object.metadata.name!)
}

function handleClaimEvent(session: Session, event: InformerEvent, events: SessionEvents): void {
  const { type, object: claim } = event
  const volumeName = getBoundVolumeName(claim)
  if (type === 'delete' || (type === 'update' && getBoundVolumeName(event.old) !== volumeName))
    events.volume(volumeName ?? getDefaultVolumeName(claim))
  if (type === 'update' && findTenantVolume(event.old, session) === undefined) queueWaitingPods(session, claim, events)
}

/** Pods wait until their claim is bound to a tenant-created volume. */
function queueWaitingPods(session: Session, claim: KubeObject, events: SessionEvents): void {
  if (findTenantVolume(claim, session) === undefined) return
  const { namespace, name } = claim.metadata
  queueObjects(events, 'Pod', listClaimUsers(session, namespace!, name!))
}
