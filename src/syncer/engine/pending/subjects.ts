/** Decides which tenant objects get the event when a piece of work for the host is blocked. */
import { findTranslationBlocker } from '../../lifecycle/dependencies.ts'
import type { Lifecycle } from '../../lifecycle/registry.ts'
import { tenantHooksOf } from '../../lifecycle/tenant-hooks.ts'
import { traitsOf } from '../../resources/traits.ts'
import { translateToHost } from '../../resources/translation.ts'
import type { Host } from '../../host/host.ts'
import { identityOf } from '../../identity.ts'
import { translateMessage } from '../../translate/event.ts'
import type { ProjectedWork, Work } from '../../work/queues.ts'
import { describeError, QUEUED, type Blocker, type Subject } from '../../work/blocker.ts'

/** Work that puts something on the host for a tenant object. */
export type TrackedWork = Extract<Work, { what: 'object' }> | ProjectedWork

export const isTracked = (work: Work): work is TrackedWork =>
  work.what === 'object' || work.what === 'token' || work.what === 'trust' || work.what === 'certificate'

/** Tokens and generated objects exist only on the host. */
export const isTenantObject = (work: TrackedWork): boolean =>
  work.what === 'object' && traitsOf(work.kind).generated?.has(work.name) !== true

/** Returns no subject when nothing that belongs on the host is missing there. */
export function findSubjects(
  host: Host,
  lifecycle: Lifecycle,
  work: TrackedWork,
  blocker: Blocker,
): readonly Subject[] {
  if (work.session.stopped) return []
  if (work.what !== 'object') return blocker === QUEUED ? [] : lifecycle.findUsers(work, blocker)
  const { session, kind, namespace, name } = work
  // The objects that need a generated object get the event instead.
  if (traitsOf(kind).generated?.has(name) === true) return []
  const object = session.get(kind, namespace, name)
  if (object === undefined || !session.shouldSync(kind, object)) return []
  if (blocker !== QUEUED) return [{ object, ...blocker }]
  // Queued work has not been examined yet, and most of it turns out to need no write.
  const copy = host.find(kind, session.tenant, namespace, name)
  if (copy !== undefined && identityOf(copy)!.uid === object.metadata.uid) return []
  if (object.metadata.deletionTimestamp !== undefined) return []
  if (tenantHooksOf(kind).isFinished?.(object) === true) return []
  const translation = translateToHost(session, kind, object)
  const found = translation.object === undefined ? findTranslationBlocker(session, kind, object, translation) : blocker
  return found === undefined ? [] : [{ object, ...found }]
}

/** Describes an error of any work, with the names that the tenant knows. */
export function describeFailure(host: Host, work: TrackedWork, error: unknown): Blocker {
  const { tenant, rules } = work.session
  const hostName =
    work.what === 'object' ? host.listHostNames(work.kind, tenant, work.namespace, work.name)[0] : undefined
  const namespace = work.what === 'object' ? work.namespace : work.use.namespace
  const own = { metadata: { namespace, name: work.what === 'object' ? work.name : '' } }
  const copy = { metadata: { name: hostName ?? own.metadata.name } }
  return describeError(error, (message) => translateMessage(message, copy, own, tenant), rules.serviceAccount)
}
