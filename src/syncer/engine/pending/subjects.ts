/** Decides which tenant objects get the event when a piece of work for the host is blocked. */
import { isTerminal } from '../../../controllers/pods.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { certificateKey, certificateUses } from '../../resources/projected/certificate-use.ts'
import { findTranslationBlocker, translated } from '../to-host.ts'
import type { Host } from '../../host/host.ts'
import { identityOf } from '../../identity.ts'
import { tenantText } from '../../resources/event.ts'
import { isWallPolicy } from '../../resources/network-policy.ts'
import { wasOnHost } from '../../resources/pod/binding.ts'
import type { Work } from '../queues.ts'
import { tokenKey, tokenUses } from '../../resources/projected/token-use.ts'
import { trustKey, trustUses } from '../../resources/projected/trust-use.ts'
import { describeError, QUEUED, type Blocker } from './blocker.ts'

/** Work that puts something on the host for a tenant object. */
export type TrackedWork = Extract<Work, { what: 'object' | 'token' | 'trust' | 'certificate' }>

export const isTracked = (work: Work): work is TrackedWork =>
  work.what === 'object' || work.what === 'token' || work.what === 'trust' || work.what === 'certificate'

export interface Subject extends Blocker {
  readonly object: KubeObject
}

/** Returns no subject when nothing that belongs on the host is missing there. */
export function findSubjects(host: Host, work: TrackedWork, blocker: Blocker): readonly Subject[] {
  if (work.session.stopped) return []
  if (work.what !== 'object') return blocker === QUEUED ? [] : findVolumeUsers(work, blocker)
  const { session, kind, namespace, name } = work
  // The pods that need the isolation policies get the event instead.
  if (kind === 'NetworkPolicy' && isWallPolicy(name)) return []
  const object = session.get(kind, namespace, name)
  if (object === undefined || !session.wanted(kind, object)) return []
  if (blocker !== QUEUED) return [{ object, ...blocker }]
  // Queued work has not been examined yet, and most of it turns out to need no write.
  const copy = host.find(kind, session.tenant, namespace, name)
  if (copy !== undefined && identityOf(copy)!.uid === object.metadata.uid) return []
  if (object.metadata.deletionTimestamp !== undefined) return []
  if (kind === 'Pod' && (isTerminal(object) || wasOnHost(object))) return []
  const translation = translated(session, kind, object)
  const found = translation.object === undefined ? findTranslationBlocker(session, kind, object, translation) : blocker
  return found === undefined ? [] : [{ object, ...found }]
}

/** Matches the messages that {@link findVolumeUsers} writes. */
export const VOLUME_PROBLEM = /^the pod's [a-z ]+ is not on the host: /

function findVolumeUsers(work: Exclude<TrackedWork, { what: 'object' }>, { reason, message }: Blocker): Subject[] {
  const uses = (pod: KubeObject): boolean => {
    if (work.what === 'token') return tokenUses(pod).some((use) => tokenKey(use) === tokenKey(work.use))
    if (work.what === 'trust') return trustUses(pod).some((use) => trustKey(use) === trustKey(work.use))
    return certificateUses(pod).some((use) => certificateKey(use) === certificateKey(work.use))
  }
  const volume = { token: 'service account token', trust: 'trust bundle', certificate: 'certificate' }[work.what]
  const pods = work.session.informers.Pod.list(work.use.namespace).filter((pod) => !isTerminal(pod) && uses(pod))
  return pods.map((object) => ({ object, reason, message: `the pod's ${volume} is not on the host: ${message}` }))
}

/** Describes an error of any work, with the names that the tenant knows. */
export function describeFailure(work: TrackedWork, error: unknown, hostName: string | undefined): Blocker {
  const { tenant } = work.session
  const namespace = work.what === 'object' ? work.namespace : work.use.namespace
  const own = { metadata: { namespace, name: work.what === 'object' ? work.name : '' } }
  const copy = { metadata: { name: hostName ?? own.metadata.name } }
  return describeError(error, (message) => tenantText(message, copy, own, tenant))
}
