/**
 * Records which host claims and host snapshots the syncer has seen in use. A tenant object that is missing proves a deletion
 * only for those. It proves nothing for an object that an administrator has put back, which has a new uid, or after the
 * tenant's data has gone back in time, which starts a new epoch of its revisions (cluster/storage/revision-check.ts).
 */
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import { isSameEpoch } from '../../../cluster/storage/revision-check.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Host } from '../../host/host.ts'
import { annotations, DOMAIN, identityOf } from '../../identity.ts'
import { isRetained, STORAGE_KINDS } from '../../resources/storage/host-storage.ts'
import type { Session } from '../../tenant/session.ts'
import type { StorageKind } from '../../types.ts'

/** The uid of the host object that was in use. The annotation `revision` has the epoch. */
const HOST_UID_ANNOTATION = `${DOMAIN}/host-uid`
/** The uid of a host object that counts as used in any epoch, until the next mark. */
const EXPENDABLE_ANNOTATION = `${DOMAIN}/expendable`

interface SessionMarks {
  /** The uids of the host objects whose mark the cache does not show yet. */
  readonly unwritten: Set<string>
  /** A revision of the session's epoch. */
  revision?: number
}

export const getMarkedUid = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.[HOST_UID_ANNOTATION]

/** Whether the mark was written to this object, and not to one that it is a copy of. */
export const hasOwnMark = (object: KubeObject): boolean => getMarkedUid(object) === object.metadata.uid

/** Like {@link hasOwnMark}, also for a retained object without a mark: that of an earlier release, or the target of a move. */
export const isOriginal = (object: KubeObject): boolean =>
  hasOwnMark(object) || (isRetained(object) && getMarkedUid(object) === undefined)

const getSyncedRevision = ({ metadata }: KubeObject): number => Number(metadata.annotations?.[annotations.revision])

const isMarkedAt = (object: KubeObject, revision: number | undefined): boolean =>
  revision !== undefined && hasOwnMark(object) && isSameEpoch(getSyncedRevision(object), revision)

const isExpendable = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[EXPENDABLE_ANNOTATION] === metadata.uid

export class UseMarks {
  readonly #host: Host
  readonly #sessions = new WeakMap<Session, SessionMarks>()

  constructor(host: Host) {
    this.#host = host
  }

  /** Whether a host object is known to have a current mark. */
  isMarked(session: Session, object: KubeObject): boolean {
    return isMarkedAt(object, this.#sessions.get(session)?.revision) && !isExpendable(object)
  }

  /** Counts a host object as used from now on. `write` makes that outlast the session. */
  note(session: Session, object: KubeObject): void {
    this.#of(session).unwritten.add(object.metadata.uid!)
  }

  /** Must be called once the cache shows the mark or the deletion of a host object. */
  forget(session: Session, object: KubeObject): void {
    this.#sessions.get(session)?.unwritten.delete(object.metadata.uid!)
  }

  async wasInUse(session: Session, object: KubeObject): Promise<boolean> {
    if (this.#of(session).unwritten.has(object.metadata.uid!) || isExpendable(object)) return true
    return isMarkedAt(object, await this.#readRevision(session))
  }

  /** Writes the mark of a host object that was noted. */
  async write(session: Session, kind: StorageKind, object: KubeObject): Promise<void> {
    if (!this.#of(session).unwritten.has(object.metadata.uid!)) return
    const { namespace, name } = identityOf(object)!
    const mark = await this.build(session, object, session.get(kind, namespace, name))
    if (this.isMarked(session, object)) return this.forget(session, object)
    if (session.stopped) return
    const metadata = { uid: object.metadata.uid, annotations: mark }
    await ignoreNotFound(this.#host.patch(this.#host.resource(kind), object, 'merge', { metadata }))
  }

  /** Returns the annotations of a merge patch that marks a host object. */
  async build(session: Session, object: KubeObject, owner?: KubeObject): Promise<Record<string, string | null>> {
    const newest = Math.max(await this.#readRevision(session), Number(owner?.metadata.resourceVersion ?? 0))
    const synced = getSyncedRevision(object)
    // An object that was put back may have a revision of lost data, which would make the stored state look outdated.
    const revision = isSameEpoch(synced, newest) ? Math.min(synced, newest) : newest
    this.#of(session).revision = newest
    return {
      [HOST_UID_ANNOTATION]: object.metadata.uid!,
      [EXPENDABLE_ANNOTATION]: null,
      [annotations.revision]: String(revision),
    }
  }

  #of(session: Session): SessionMarks {
    let marks = this.#sessions.get(session)
    if (marks === undefined) this.#sessions.set(session, (marks = { unwritten: new Set() }))
    return marks
  }

  /** Whatever replaces the data of a cluster also ends its session, so one request is enough. */
  async #readRevision(session: Session): Promise<number> {
    const marks = this.#of(session)
    if (marks.revision !== undefined) return marks.revision
    const { metadata } = await session.tenant.client.list(resources.namespaces, { limit: 1 })
    return (marks.revision ??= Number(metadata.resourceVersion))
  }
}

/** Lets the next sync of a cluster delete the host claims and snapshots that its data lacks, except for retained ones. */
export async function markExpendable(host: Host, uid: string): Promise<void> {
  for (const kind of STORAGE_KINDS)
    for (const object of await host.listLive(host.resource(kind), uid)) {
      if (isRetained(object)) continue
      const metadata = { uid: object.metadata.uid, annotations: { [EXPENDABLE_ANNOTATION]: object.metadata.uid } }
      await ignoreNotFound(host.patch(host.resource(kind), object, 'merge', { metadata }))
    }
}
