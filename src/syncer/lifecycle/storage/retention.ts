/**
 * Applies the reclaim policy of a tenant's PersistentVolumes and the deletion policy of its VolumeSnapshotContents.
 *
 * With `Retain`, the host claim outlives the tenant's claim: it gets an identity that no tenant object has (syncer/resources/storage/host-storage.ts) and
 * stays until the tenant deletes the volume. A claim that binds to the volume takes the host claim over. All state is in the
 * host object and the mirrored volume, so a restart or a pause loses nothing. Snapshots work the same way.
 * ./release.ts decides which host objects are deleted.
 */
import type { InformerEvent } from '../../../client/contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason, StatusError } from '../../../machinery/status.ts'
import type { EventReason } from '../../work/warning-events.ts'
import type { Host } from '../../host/host.ts'
import type { HostNamespaces } from '../../host/namespaces.ts'
import { annotations, identityOf, buildIdentityMetadata } from '../../identity.ts'
import type { Queues } from '../../work/queues.ts'
import { BlockedError, delayed, REPLACING, type Blocker } from '../../work/blocker.ts'
import type { Session } from '../../tenant/session.ts'
import { getConfirmedName, getVolumeName, isRetained, STORAGE_KINDS } from '../../resources/storage/host-storage.ts'
import { isBinding, isReservedFor, matchRetained, type Binding } from '../../resources/storage/matching.ts'
import { getBoundVolumeName, getRequestedVolumeName } from '../../resources/storage/objects.ts'
import { describeLoss } from '../../resources/storage/loss.ts'
import { hasOwner, isKept, release, type ReleaseOptions } from './release.ts'
import { getMarkedUid, hasOwnMark, isOriginal, UseMarks } from './use-marks.ts'
import { moveSnapshot } from './move-snapshot.ts'
import { moveVolume } from './move-volume.ts'
import { ownerOf } from '../../resources/storage/mirrored-volume.ts'
import { deleteVolume, getVolumeResource, recordBinding, setPhase, syncImportedContent } from './volumes.ts'
import { isMirrored } from '../../resources/classes.ts'
import type { StorageKind } from '../../types.ts'
import { listClaimUsers, listSourceUsers } from './users.ts'

export interface RetentionOptions {
  readonly host: Host
  readonly namespaces: HostNamespaces
  readonly queues: Queues
  /** By tenant. */
  readonly sessions: ReadonlyMap<string, Session>
  readonly recordWarning: (session: Session, object: KubeObject, reason: EventReason, message: string) => void
}

/** The phase of a retained volume depends on whether the host has its claim, which a cache shows only once it is listed. */
const LISTING_RETRY_MS = 1000

export class Retention {
  readonly #options: RetentionOptions & ReleaseOptions
  readonly #stops: (() => void)[] = []

  constructor(options: RetentionOptions) {
    this.#options = { ...options, marks: new UseMarks(options.host) }
  }

  /** The host caches must be filled. */
  start(): void {
    for (const kind of STORAGE_KINDS)
      this.#stops.push(this.#options.host.informers[kind].onEvent((event) => this.#onHostEvent(kind, event)))
  }

  stop(): void {
    for (const stop of this.#stops.splice(0)) stop()
  }

  /** Must be called for a host object that the syncer has created. */
  noteCreated(session: Session, object: KubeObject): void {
    this.#options.marks.note(session, object)
  }

  /** Must be called for each host object when a sync starts, and for each change. Marks the objects that are in use. */
  observe(session: Session, kind: StorageKind, object: KubeObject): void {
    const { marks, queues } = this.#options
    if (marks.isMarked(session, object)) return marks.forget(session, object)
    if (isInUse(session, kind, object) || isInRetention(session, kind, object)) marks.note(session, object)
    queues.addVolume(session, getVolumeName(kind, object))
  }

  /** Releases or takes over the host object of a claim or snapshot. Returns undefined if the ordinary sync applies. */
  syncOwner(
    session: Session,
    kind: StorageKind,
    namespace: string,
    name: string,
  ): Promise<Blocker | undefined> | undefined {
    const { host, queues } = this.#options
    const object = session.get(kind, namespace, name)
    const current = host.find(kind, session.tenant, namespace, name)
    const retryOnConflict = (error: unknown): undefined => {
      if (!isReason(error, 'Conflict')) throw error
      queues.addEdited(session, kind, namespace, name)
    }
    const all = session.storage.listByOwner(kind, namespace, name)
    const own = findOwnObject(all, object)
    const isReplaced = current !== undefined && identityOf(current)!.uid !== object?.metadata.uid
    const stray = all.find((one) => one !== own) ?? (isReplaced ? current : undefined)
    if (stray !== undefined)
      return release(this.#options, session, kind, stray).then(() => object && REPLACING, retryOnConflict)
    if (object === undefined || object.metadata.deletionTimestamp !== undefined) return undefined
    if (current !== undefined && (kind === 'VolumeSnapshot' || getRequestedVolumeName(current) !== undefined))
      return undefined
    const match = matchRetained(kind, object, session)
    if (!isBinding(match)) return undefined
    if (current === undefined) return this.#bind(session, kind, object, match).catch(retryOnConflict)
    // The host claim has no volume yet, so the volume that the tenant has reserved for the claim can replace it.
    if (!isReservedFor(match.volume, object)) return undefined
    // A host claim that was put back may be receiving its data, and one that had a volume is waiting for that.
    if (!isInUse(session, kind, current) || session.volume(getVolumeName(kind, current)) !== undefined) return undefined
    return host.delete(host.resource(kind), current, { unchanged: true }).then(() => REPLACING, retryOnConflict)
  }

  /** Updates the phase of a mirrored volume or content, or deletes it if nothing retains it. */
  async syncVolume(session: Session, name: string): Promise<void> {
    const { host, queues, marks } = this.#options
    let bound = false
    for (const kind of STORAGE_KINDS)
      for (const object of session.storage.listByVolume(kind, name)) {
        const { namespace, name: ownerName, uid } = identityOf(object)!
        const inUse = session.get(kind, namespace, ownerName)?.metadata.uid === uid
        queues.addObject(inUse ? 'up' : 'down', session, kind, namespace, ownerName)
        bound ||= inUse
        if (inUse) await marks.write(session, kind, object)
      }
    const volume = session.volume(name)
    if (bound || volume === undefined) return
    const { kind, uid } = ownerOf(volume)
    queues.addFanOut(session, `unbound/${kind}`, () => this.#enqueueUnbound(session, kind))
    if (isMirrored(volume) && hasOwner(session, volume)) return
    try {
      if (!isMirrored(volume)) await syncImportedContent(session, volume)
      else if (!isKept(session, volume)) await deleteVolume(session, volume)
      else if (host.isListing(kind)) queues.addVolumeAfter(session, name, LISTING_RETRY_MS)
      else if (host.isCacheAuthoritative(kind) && session.storage.listByVolume(kind, name).length === 0) {
        const message = describeLoss(`this ${volume.kind}`, 'delete it to free its quota')
        this.#options.recordWarning(session, volume, 'NotSynced', message)
        await setPhase(session, volume, 'Failed', message)
      } else await setPhase(session, volume, uid ? 'Released' : 'Available')
    } catch (error) {
      // The change that caused the error enqueues the volume again.
      if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
    }
  }

  /** Gives a retained host object the identity of the claim or snapshot that binds to its volume or content. */
  async #bind(
    session: Session,
    kind: StorageKind,
    owner: KubeObject,
    { volume, target }: Binding,
  ): Promise<Blocker | undefined> {
    const { host, marks } = this.#options
    const { tenant } = session
    const sources = session.storage.listByVolume(kind, volume.metadata.name!)
    // The release of the previous owner enqueues this object again.
    if (!sources.every(isRetained))
      return delayed(
        `the object waits until the previous owner of ${volume.kind} ${volume.metadata.name} has released it`,
      )
    const hostNamespace = tenant.placement.namespace(owner.metadata.namespace!)
    const inPlace = sources.every(({ metadata }) => metadata.namespace === hostNamespace)
    if (!inPlace && kind === 'PersistentVolumeClaim' && sources.every((one) => getBoundVolumeName(one) === undefined)) {
      const { namespace } = identityOf(sources[0]!)!
      const message = `the PersistentVolume ${volume.metadata.name} cannot move from the namespace ${namespace}, because the host has not provisioned it yet: claim it in ${namespace}`
      return { reason: 'NotSynced', message }
    }
    await recordBinding(session, kind, target, owner)
    if (target !== volume) {
      const patch = { type: 'merge', body: { status: volume.status } } as const
      await tenant.client.patch(getVolumeResource(kind), target.metadata.name!, patch, { subresource: 'status' })
    }
    const object = inPlace ? sources[0]! : await this.#move(session, kind, owner, sources)
    // The host's binding is an event on a retained object, which enqueues this object again.
    if (object === undefined) return delayed('the snapshot waits until the host has bound its data in this namespace')
    const metadata = {
      uid: object.metadata.uid,
      annotations: {
        ...buildIdentityMetadata(owner, tenant).annotations,
        ...(await marks.build(session, object)),
        [annotations.revision]: owner.metadata.resourceVersion,
      },
    }
    await host.patch(host.resource(kind), object, 'merge', { metadata })
    return undefined
  }

  async #move(
    session: Session,
    kind: StorageKind,
    owner: KubeObject,
    sources: readonly KubeObject[],
  ): Promise<KubeObject | undefined> {
    const { host, namespaces } = this.#options
    try {
      await namespaces.ensure(session, owner.metadata.namespace!)
      return await (kind === 'VolumeSnapshot' ? moveSnapshot : moveVolume)(host, session.tenant, owner, sources)
    } catch (error) {
      if (error instanceof StatusError && [400, 403, 422].includes(error.code)) {
        const { kind: volumeKind, resource } = getVolumeResource(kind)
        const source = sources.find((one) => getBoundVolumeName(one) !== undefined) ?? sources[0]!
        const origin = identityOf(source)!.namespace
        const message = `the ${volumeKind} ${getVolumeName(kind, source)} cannot move from the namespace ${origin}, because the host rejects the move (${error.reason}): use it in ${origin}, or ask the host administrator to check the manager's log and its permissions for ${resource}`
        throw new BlockedError({ reason: 'SyncError', message }, error)
      }
      throw error
    }
  }

  #onHostEvent(kind: StorageKind, event: InformerEvent): void {
    const { queues, sessions, marks } = this.#options
    const identity = identityOf(event.object)
    const session = identity && sessions.get(identity.tenant)
    if (session === undefined) return
    if (event.type === 'delete' || isRetained(event.object))
      queues.addVolume(session, getVolumeName(kind, event.object))
    if (event.type === 'delete') marks.forget(session, event.object)
    const previous = event.type === 'update' ? identityOf(event.old) : undefined
    const isConfirmed = event.type === 'update' && getConfirmedName(event.old) !== getConfirmedName(event.object)
    if (previous?.name === identity!.name && !isConfirmed) return
    // The host name of this claim or snapshot has changed, for the previous identity and for the new one.
    for (const { namespace, name } of previous === undefined ? [identity!] : [previous, identity!]) {
      if (previous !== undefined) queues.addObject('down', session, kind, namespace, name)
      this.#enqueueDependents(session, namespace, name)
    }
  }

  /** Enqueues the pods, claims and snapshots that refer to a claim or snapshot and may be waiting for its host name. */
  #enqueueDependents(session: Session, namespace: string, name: string): void {
    const { queues } = this.#options
    for (const { metadata } of listClaimUsers(session, namespace, name))
      queues.addObject('down', session, 'Pod', namespace, metadata.name!)
    for (const kind of STORAGE_KINDS)
      for (const { metadata } of listSourceUsers(session, kind, name))
        queues.addObject('down', session, kind, metadata.namespace!, metadata.name!)
  }

  /** Enqueues the claims or snapshots that could bind to a volume or content. */
  #enqueueUnbound(session: Session, kind: StorageKind): void {
    const { host, queues } = this.#options
    if (session.storage.listRetained(kind).length === 0) return
    for (const { metadata } of session.informers[kind].list()) {
      const current = host.find(kind, session.tenant, metadata.namespace!, metadata.name!)
      if (current === undefined || (kind === 'PersistentVolumeClaim' && getRequestedVolumeName(current) === undefined))
        queues.addObject('down', session, kind, metadata.namespace!, metadata.name!)
    }
  }
}

/** Returns the host object of an owner. One that the syncer has seen in use wins over a copy that was put back. */
function findOwnObject(candidates: readonly KubeObject[], owner: KubeObject | undefined): KubeObject | undefined {
  const matching = candidates.filter((one) => identityOf(one)!.uid === owner?.metadata.uid)
  return matching.find(hasOwnMark) ?? matching[0]
}

/** Whether a claim or snapshot uses a host object. One that was put back is in use only once the host has bound it. */
function isInUse(session: Session, kind: StorageKind, object: KubeObject): boolean {
  const { namespace, name } = identityOf(object)!
  const owner = session.get(kind, namespace, name)
  if (owner === undefined || owner.metadata.deletionTimestamp !== undefined) return false
  if (findOwnObject(session.storage.listByOwner(kind, namespace, name), owner)?.metadata.uid !== object.metadata.uid)
    return false
  if (hasOwnMark(object) || getBoundVolumeName(object) !== undefined) return true
  return getMarkedUid(object) === undefined && getBoundVolumeName(owner) === undefined
}

/** Whether a released volume or content retains a host object that is not a copy, so that its deletion gives the data up. */
function isInRetention(session: Session, kind: StorageKind, object: KubeObject): boolean {
  const volume = session.volume(getVolumeName(kind, object))
  return isOriginal(object) && isKept(session, volume) && !hasOwner(session, volume!)
}
