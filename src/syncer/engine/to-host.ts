/** Syncs one tenant object to the host. A sync that cannot finish returns a blocker or throws: see pending/tracker.ts. */
import { hash } from 'node:crypto'
import { ifThere } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { isTerminal } from '../../controllers/pods.ts'
import { apiVersionOf, type KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { isApplied, metadataChange, stamp, touchedSince, withoutNotes } from '../translate/last-applied.ts'
import type { Descriptor, SubresourceChange, TenantView } from '../types.ts'
import { checkClaimLimits } from '../resources/pod/outdated.ts'
import { dropped } from '../translate/dropped-fields.ts'
import { hostName, REFERRED, type Host } from '../host/host.ts'
import { annotations, identityOf } from '../identity.ts'
import type { Complaint } from './warning-events.ts'
import { isWallPolicy, WALL_POLICIES } from '../resources/network-policy.ts'
import { wasOnHost } from '../resources/pod/binding.ts'
import type { PodDepartures } from '../resources/pod/departure.ts'
import { checkWorkloadIdentity } from '../resources/pod/workload-identity.ts'
import { kindsOf, type SyncedKind } from '../resources/registry.ts'
import { keepHostAdditions, recordFields } from '../translate/merge/host-additions.ts'
import { findOverwritten } from '../translate/merge/overwritten.ts'
import type { Namespaces } from '../host/namespaces.ts'
import {
  BlockedError,
  delayed,
  findDependency,
  REPLACING,
  THROTTLED,
  waitsFor,
  type Blocker,
} from './pending/blocker.ts'
import { decideAboutService, findMissingServices } from './pending/service-order.ts'
import type { Outcome, Pending } from './pending/tracker.ts'
import { findStaleAddress } from '../resources/pod/stale-addresses.ts'
import { lacksRestriction } from '../resources/publishing/annotations.ts'
import type { Session } from '../tenant/session.ts'
import { isStorageKind } from '../resources/storage/host-storage.ts'
import type { Retention } from '../resources/storage/retention.ts'

/** Tells the tenant, as an event on its object, why something is not on the host. */
export type Complain = (session: Session, object: KubeObject, reason: Complaint, message: string) => void

/** One tenant object and one host name that it has, or should have. */
interface Place {
  readonly session: Session
  readonly kind: SyncedKind
  readonly object: KubeObject
  readonly hostName: string
}

export interface Translated {
  readonly object: KubeObject | undefined
  /** What the tenant has to know of it. */
  readonly told: readonly string[]
  /** Whether what is on the host goes. */
  readonly absent?: boolean
}

export interface DownOptions {
  readonly host: Host
  readonly namespaces: Namespaces
  readonly departures: PodDepartures
  readonly complain: Complain
  readonly retention: Retention
  /** Called when a pod no longer waits for the host: see {@link Window}. */
  left(session: Session, key: string): void
  /** Queues another sync after `delay` milliseconds. @default half a second */
  again(session: Session, kind: SyncedKind, namespace: string, name: string, delay?: number): void
  /** Returns the state of an object's sync, unless it has succeeded. */
  pending(session: Session, kind: SyncedKind, namespace: string, name: string): Pending | undefined
  /** Milliseconds since some moment. */
  steady(): number
  /** Finds out where addresses are that an object leads to. */
  look(session: Session, addresses: readonly string[]): Promise<void>
}

export class Down {
  readonly #options: DownOptions
  readonly #host: Host
  readonly #namespaces: Namespaces
  readonly #complain: Complain
  /** What was written last, or put right of others' changes, by the host object's uid: the same is not written twice. */
  readonly #mended = new Map<string, string>()
  /** Services that waited for pods of the first form, by the host object's uid. */
  readonly #waited = new Set<string>()

  constructor(options: DownOptions) {
    this.#options = options
    this.#host = options.host
    this.#namespaces = options.namespaces
    this.#complain = options.complain
  }

  async sync(session: Session, kind: SyncedKind, namespace: string, name: string): Promise<Outcome> {
    const retention = isStorageKind(kind)
      ? this.#options.retention.syncOwner(session, kind, namespace, name)
      : undefined
    if (retention !== undefined) return retention
    const { tenant } = session
    const object = session.get(kind, namespace, name)
    const wanted = object !== undefined && session.wanted(kind, object)
    const places = wanted ? this.#host.places(kind, tenant, namespace, name, object.metadata.uid) : []
    if (!wanted && kind === 'Pod' && this.#host.find(kind, tenant, namespace, name) === undefined)
      this.#options.left(session, `${namespace}/${name}`)
    const both = ([0, 1] as const).map((rank) => hostName(kind, tenant, namespace, name, rank))
    const at = (place: string) => this.#host.at(kind, tenant, namespace, name, place)
    // What is made meanwhile, because the one place is taken, is not in the other one by mistake.
    const misplaced = both.filter((place) => !places.includes(place)).map(at)
    let outcome: Outcome
    for (const place of places) {
      const next = await this.#syncPlace({ session, kind, object: object!, hostName: place }, at(place))
      if (typeof outcome !== 'object') outcome = next
    }
    for (const host of misplaced) if (host !== undefined) await this.#remove(kind, host)
    return outcome
  }

  async #remove(kind: SyncedKind, host: KubeObject): Promise<void> {
    await this.#host.delete(this.#host.resource(kind), host, kind === 'Pod' ? { gracePeriodSeconds: 0 } : {})
  }

  async #syncPlace(place: Place, host: KubeObject | undefined): Promise<Outcome> {
    const { session, kind, object } = place
    // A new object under an old name: the twin goes first, its deletion brings us back here.
    if (host !== undefined && identityOf(host)!.uid !== object.metadata.uid) {
      await this.#remove(kind, host)
      return REPLACING
    }
    const addresses = session.kinds.of(kind).addresses?.(object) ?? []
    if (addresses.length > 0) await this.#options.look(session, addresses)
    if (object.metadata.deletionTimestamp !== undefined) {
      if (kind === 'Pod') await this.#deletePod(session, object, host)
      return undefined
    }
    if (host === undefined) return this.#create(place)
    if (host.metadata.deletionTimestamp === undefined) return this.#update(place, host)
    // A pod that the host deletes is deleted in the virtual cluster too. Any other object is created again afterwards.
    return kind === 'Pod' ? undefined : REPLACING
  }

  /** The host pod ends with the tenant pod's grace; the tenant pod goes when the host pod has gone. */
  async #deletePod(session: Session, pod: KubeObject, host: KubeObject | undefined): Promise<void> {
    const grace = pod.metadata.deletionGracePeriodSeconds ?? 0
    if (host !== undefined) {
      const under =
        host.metadata.deletionTimestamp !== undefined && (host.metadata.deletionGracePeriodSeconds ?? 0) <= grace
      if (!under) await this.#host.delete(resources.pods, host, { gracePeriodSeconds: grace })
      return
    }
    await this.#options.departures.finish(session, pod)
  }

  async #create(place: Place): Promise<Outcome> {
    const { session, kind, object } = place
    // A pod that ran already and has no host pod is over, wherever it went while nobody watched.
    if (kind === 'Pod' && wasOnHost(object)) {
      await this.#options.departures.finish(session, object)
      return undefined
    }
    if (kind === 'Pod' && isTerminal(object)) return undefined
    const key = `${object.metadata.namespace!}/${object.metadata.name!}`
    if (kind === 'Pod' && !session.window.enter(key)) return THROTTLED
    let outcome: Outcome
    try {
      outcome = await this.#make(place)
      return outcome
    } finally {
      // A pod that is not on the host now is in nobody's way.
      if (kind === 'Pod' && outcome !== 'created') this.#options.left(session, key)
    }
  }

  async #make(place: Place): Promise<Outcome> {
    const { session, kind, object } = place
    const { namespace = '' } = object.metadata
    if (kind === 'Pod') await session.nameIt()
    const translation = this.#translate(place)
    const { object: desired } = translation
    if (translation.absent === true) await tellLost(session, kind, object)
    if (desired === undefined) return findTranslationBlocker(session, kind, object, translation)
    const missing = this.#host.missing(kind)
    if (missing !== undefined) return { reason: 'NotSynced', message: missing }
    const unwalled = kind === 'Pod' && session.walls.networkPolicy !== undefined && this.#host.missing('NetworkPolicy')
    if (typeof unwalled === 'string')
      return { reason: 'NotSynced', message: `no pod runs without the wall around its network: ${unwalled}` }
    const awaited = kind === 'Pod' ? this.#awaitServices(session, object) : undefined
    if (awaited !== undefined) return awaited
    const obstacle = namespace === '' ? undefined : this.#namespaces.obstacle(session, namespace)
    if (obstacle !== undefined) throw new BlockedError({ reason: 'NotSynced', message: obstacle }, undefined)
    desired.metadata.annotations![annotations.revision] = object.metadata.resourceVersion!
    if (kind === 'Pod') {
      desired.metadata.ownerReferences = [await this.#namespaces.ensureForPod(session, namespace)]
      await this.#wall(session, namespace)
    } else if (namespace !== '') await this.#namespaces.ensure(session, namespace)
    if (session.stopped) return undefined
    try {
      await this.#insist(place, desired, async (body) => {
        const made = await this.#host.create(this.#host.resource(kind), body as unknown as KubeObject)
        const lost = dropped(body['spec'], made['spec'], 'spec')
        if (lost.length > 0) this.#complain(session, object, 'NotCarried', notKept(lost))
        return made
      })
      if (kind === 'Pod') this.#warnAboutIdentity(session, object)
      if (object['spec']?.ephemeralContainers !== undefined)
        this.#options.again(session, kind, namespace, object.metadata.name!)
      return 'created'
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      return this.#taken(place, desired, error)
    }
  }

  /** The pod is on the host already, so a failed read must not fail its sync. */
  #warnAboutIdentity(session: Session, pod: KubeObject): void {
    checkWorkloadIdentity(session.tenant, pod, this.#options.steady()).then(
      (warning) => warning !== undefined && this.#complain(session, pod, 'NotCarried', warning),
      () => undefined,
    )
  }

  /** Returns a blocker while a new pod waits for an older Service. Records a warning when the pod starts without one. */
  #awaitServices(session: Session, pod: KubeObject): Blocker | undefined {
    const services = findMissingServices(this.#host, session, pod)
    if (services.length === 0) return undefined
    const { namespace = '', name = '' } = pod.metadata
    const now = this.#options.steady()
    const skipped: string[] = []
    let awaited: string | undefined
    for (const service of services) {
      const serviceName = service.metadata.name!
      const pending = this.#options.pending(session, 'Service', namespace, serviceName)
      if (pending === undefined && translated(session, 'Service', service).object === undefined) continue
      const decision = decideAboutService(pending, now)
      if (decision === 'retry') this.#options.again(session, 'Service', namespace, serviceName, 0)
      if (decision === 'skip') skipped.push(serviceName)
      else awaited ??= serviceName
    }
    if (awaited !== undefined) {
      const waited = now - (this.#options.pending(session, 'Pod', namespace, name)?.since ?? now)
      this.#options.again(session, 'Pod', namespace, name, Math.min(Math.max(waited, MIN_POLL_MS), MAX_POLL_MS))
      return waitsFor(`Service ${namespace}/${awaited}`)
    }
    if (skipped.length > 0 && pod['spec'].enableServiceLinks !== false) {
      const message = `the pod starts without the environment variables of these Services, which are not on the host: ${listed(skipped)}; see their events, and restart the pod once they are synced`
      this.#complain(session, pod, 'NotCarried', message)
    }
    return undefined
  }

  /** No pod is anywhere before the wall around its network. */
  async #wall(session: Session, namespace: string): Promise<void> {
    if (session.walls.networkPolicy === undefined) return
    for (const name of Object.keys(WALL_POLICIES)) {
      if (this.#host.find('NetworkPolicy', session.tenant, namespace, name) !== undefined) continue
      const outcome = await this.sync(session, 'NetworkPolicy', namespace, name)
      if (typeof outcome === 'object')
        throw new BlockedError(delayed(`the pod waits for its network isolation policy: ${outcome.message}`), undefined)
    }
  }

  /** The place is taken: by our own write that the cache does not show yet, or by somebody else's object. */
  async #taken(place: Place, desired: KubeObject, error: unknown): Promise<Outcome> {
    const { session, kind, object } = place
    const { name, namespace } = desired.metadata as { name: string; namespace: string }
    const there = await this.#host.client.get(this.#host.resource(kind), name, { namespace })
    const identity = identityOf(there)
    if (identity?.tenant === session.tenant.uid) {
      if (identity.uid === object.metadata.uid) return 'created'
      // The twin of an object that had this name before is on its way out.
      throw new BlockedError(REPLACING, error)
    }
    const { namespace: of = '' } = object.metadata
    const other = hostName(kind, session.tenant, of, object.metadata.name!, 1)
    const usual = hostName(kind, session.tenant, of, object.metadata.name!, 0)
    // The readable name is another's: there is one that nobody else makes.
    if (name === usual && other !== usual && !REFERRED.has(kind)) return this.#make({ ...place, hostName: other })
    const message = `${kind} ${namespace}/${name} on the host is not this object's; it is left alone`
    throw new BlockedError({ reason: 'SyncError', message }, error)
  }

  async #update(place: Place, host: KubeObject): Promise<Outcome> {
    const { session, kind, object } = place
    if (kind === 'Pod') {
      // The tenant has the room of a pod back that is said to have ended: then it ends.
      if (session.walls.quota !== undefined && isTerminal(object) && !isTerminal(host)) {
        await this.#remove(kind, host)
        return undefined
      }
      const told = session.outdatedPods.look(object, host, session.walls, session.rules)
      if (told !== undefined) this.#complain(session, object, 'Outdated', told)
      const stale = findStaleAddress(object, host, session)
      if (stale !== undefined) this.#complain(session, object, 'Outdated', stale)
    }
    const exceeded = kind === 'PersistentVolumeClaim' ? checkClaimLimits(object, session.walls) : undefined
    if (exceeded !== undefined) this.#complain(session, object, 'Outdated', exceeded)
    const translation = this.#translate(place, host)
    const { object: desired } = translation
    if (translation.absent === true) await this.#remove(kind, host)
    if (desired === undefined) return findTranslationBlocker(session, kind, object, translation)
    const descriptor = session.kinds.of(kind)
    if (descriptor.outdated?.(desired, host, touchedSince(desired, host)) === true) {
      await this.#host.delete(descriptor.resource, host, { gracePeriodSeconds: 0, unchanged: true })
      return undefined
    }
    try {
      await this.#write(place, descriptor, desired, host)
      return undefined
    } catch (error) {
      // The host rejects the new access control, so the open version of the route must not stay published.
      const isRejected = error instanceof StatusError && [400, 403, 422].includes(error.code)
      if (isRejected && lacksRestriction(desired, host)) await this.#remove(kind, host)
      throw error
    } finally {
      // Trouble with the spec is none of the status.
      const status = descriptor.statusChange?.(object, host)
      if (status !== undefined)
        await this.#host.patch(
          this.#host.resource(kind),
          host,
          'strategic',
          { metadata: { uid: host.metadata.uid }, status },
          'status',
        )
    }
  }

  /** One request for all that the tenant changed. */
  async #write(place: Place, descriptor: Descriptor, own: KubeObject, host: KubeObject): Promise<void> {
    const { session, kind, object } = place
    // An isolation policy is the syncer's own, and any rule added to it would open the network.
    const isIsolation = kind === 'NetworkPolicy' && isWallPolicy(object.metadata.name!)
    const desired = isIsolation ? own : keepHostAdditions(kind, own, host)
    const touched = touchedSince(desired, host)
    const trouble = await this.#writeSubresources(place, descriptor.subresources?.(desired, host, touched) ?? [], host)
    let change = descriptor.change(desired, host, touched)
    if (change !== undefined && isApplied(desired, host) && this.#insists(host, change.body)) {
      this.#reportOverwritten(place, change.body, host)
      change = undefined
    }
    if (kind === 'Service' && change !== undefined && (await this.#waits(session, object, host, change.body))) return
    // Pods get renamed labels before a policy or budget selects by them, so that none is unprotected in between.
    if (change !== undefined && (kind === 'NetworkPolicy' || kind === 'PodDisruptionBudget'))
      for (const pod of this.#host.unlabelled(session.tenant.uid).map((one) => identityOf(one)!))
        await this.sync(session, 'Pod', pod.namespace, pod.name)
    // Pods of the first form have none.
    const owner =
      kind === 'Pod' && host.metadata.ownerReferences?.some((o) => o.controller === true) !== true
        ? { ownerReferences: [await this.#namespaces.ensureForPod(session, object.metadata.namespace!)] }
        : undefined
    const all = metadataChange(desired, host, change !== undefined || owner !== undefined)
    // What was not written is not noted as such, and tried again.
    const metadata = trouble === undefined ? all : withoutNotes(all, desired, host)
    const body = { ...change?.body, metadata: { ...metadata, ...owner, uid: host.metadata.uid } }
    const news = change !== undefined || metadata !== undefined || owner !== undefined
    // Who makes it again what it was before the tenant changed it wants it so.
    if (news && (isApplied(desired, host) || !this.#insists(host, [object.metadata.resourceVersion, body]))) {
      try {
        // The patch and its record of what the syncer owns are valid only for the host object that they were computed from.
        const guarded = { ...body, metadata: { ...body.metadata, resourceVersion: host.metadata.resourceVersion } }
        await this.#insist(place, guarded, (now) =>
          this.#host.patch(this.#host.resource(kind), host, change?.type ?? 'merge', now),
        )
      } catch (error) {
        this.#mended.delete(host.metadata.uid!)
        throw error
      }
    }
    if (trouble !== undefined) throw trouble
  }

  /** Answers what went wrong: it keeps nothing else from the host. */
  async #writeSubresources(
    { session, kind, object }: Place,
    changes: readonly SubresourceChange[],
    host: KubeObject,
  ): Promise<Error | undefined> {
    let trouble: Error | undefined
    for (const { name, body } of changes) {
      try {
        const { uid } = host.metadata
        await this.#host.patch(this.#host.resource(kind), host, 'strategic', { metadata: { uid }, ...body }, name)
      } catch (error) {
        if (isReason(error, 'NotFound') && UNSERVED.test((error as Error).message)) {
          const why = `the host's version of Kubernetes does not let a ${kind} that is there have other ${FIELDS_OF[name]}`
          this.#complain(session, object, 'NotCarried', why)
        } else trouble = error as Error
      }
    }
    return trouble
  }

  /** Writes an object or a patch. What the host refuses of it and it can do without is left out, which the tenant is told. */
  async #insist(
    place: Place,
    whole: object,
    write: (body: Record<string, unknown>) => Promise<KubeObject>,
  ): Promise<void> {
    const { session, kind, object } = place
    for (let body = whole as Record<string, unknown>; ;) {
      try {
        this.#reportOverwritten(place, body, await write(body))
        return
      } catch (error) {
        const lesser = error instanceof StatusError ? session.kinds.of(kind).lesser?.(body, error) : undefined
        if (lesser === undefined) throw error
        for (const why of lesser.left) this.#complain(session, object, 'SyncError', `not as asked on the host: ${why}`)
        body = lesser.body
      }
    }
  }

  #reportOverwritten({ session, object }: Place, sent: Record<string, unknown>, stored: KubeObject): void {
    const { labels, annotations: notes } = (sent['metadata'] ?? {}) as KubeObject['metadata']
    const paths = findOverwritten({ ...sent, metadata: { labels, annotations: notes } }, stored)
    if (paths.length === 0) return
    const message = `the host has replaced the values of ${listed(paths)}; "tenantry explain" shows the values in effect`
    this.#complain(session, object, 'ChangedByHost', message)
  }

  /** Whether somebody on the host wants it otherwise than the tenant, who did not change it: it was put right before. */
  #insists(host: KubeObject, body: object): boolean {
    const text = hash('sha256', JSON.stringify(body), 'base64url')
    if (this.#mended.get(host.metadata.uid!) === text) return true
    this.#mended.set(host.metadata.uid!, text)
    return false
  }

  /** Whether a Service has to wait until the pods that it selects have the labels that it will select by. */
  async #waits(
    session: Session,
    service: KubeObject,
    host: KubeObject,
    body: Record<string, unknown>,
  ): Promise<boolean> {
    const { selector } = (body['spec'] ?? {}) as { selector?: unknown }
    if (selector === undefined || selector === null || this.#waited.has(host.metadata.uid!)) return false
    if ((await this.relabel(session, service.metadata.namespace!)) === 0) return false
    this.#waited.add(host.metadata.uid!)
    this.#options.again(session, 'Service', service.metadata.namespace!, service.metadata.name!)
    return true
  }

  /** Gives pods of the first form the labels that others have; they keep their own. Answers how many there were. */
  async relabel(session: Session, namespace: string): Promise<number> {
    const { uid, placement } = session.tenant
    const pods = this.#host
      .unlabelled(placement.namespace(namespace))
      .map((pod) => identityOf(pod)!)
      .filter((pod) => pod.tenant === uid && pod.namespace === namespace)
    for (const { name } of pods) await this.sync(session, 'Pod', namespace, name)
    return pods.length
  }

  /** A host object has gone. */
  gone(host: KubeObject): void {
    this.#mended.delete(host.metadata.uid!)
    this.#waited.delete(host.metadata.uid!)
  }

  #translate({ session, kind, object, hostName: name }: Place, host?: KubeObject): Translated {
    const translation = translated(session, kind, object, host)
    const { object: desired, told } = translation
    if (desired === undefined) return translation
    // The warnings of an unchanged object were recorded when it was written.
    if (host === undefined || !isApplied(desired, host))
      for (const why of told) this.#complain(session, object, 'NotCarried', why)
    desired.metadata.name = name
    desired.apiVersion = apiVersionOf(this.#host.resource(kind))
    return translation
  }
}

/** Returns why a translation has no host object, or undefined when the object does not belong on the host. */
export function findTranslationBlocker(
  session: Session,
  kind: SyncedKind,
  object: KubeObject,
  { told }: Translated,
): Blocker | undefined {
  if (told.length > 0) return { reason: 'NotSynced', message: told.join('; ') }
  const hasService = (namespace: string, name: string): boolean => session.get('Service', namespace, name) !== undefined
  return findDependency(session, kind, object, hasService)
}

/**
 * The host object that a tenant's object should have, if it may have one, and what the tenant has to know of it.
 *
 * @param host what the host has now
 */
export function translated(view: TenantView, kind: SyncedKind, source: KubeObject, host?: KubeObject): Translated {
  const descriptor = kindsOf(view.rules).of(kind)
  const translation = descriptor.toHost(source, view, host)
  if ('absent' in translation)
    return { object: undefined, told: translation.absent === undefined ? [] : [translation.absent], absent: true }
  if ('refused' in translation) return { object: undefined, told: [translation.refused] }
  const { annotations, told = [] } = translation
  const { object, missed, overruled } = stamp(descriptor, translation.object, source, view, annotations, host)
  recordFields(kind, object)
  const warnings = overruled.length === 0 ? told : [...told, notReplaced(overruled)]
  // ConfigMaps and Secrets are on the host only to be mounted: no program there needs their annotations or labels.
  return { object, told: missed.length === 0 || REFERRED.has(kind) ? warnings : [...warnings, notCarried(missed)] }
}

function listed(items: readonly string[]): string {
  return items.slice(0, 10).join(', ') + (items.length > 10 ? ` and ${items.length - 10} more` : '')
}

function notReplaced(keys: readonly string[]): string {
  return `the host has set these labels and annotations itself, and its values stay there: ${listed(keys)}; use other keys`
}

function notKept(fields: readonly string[]): string {
  return `the host does not keep these fields, its version of Kubernetes may be too old for them: ${listed(fields)}`
}

function notCarried(keys: readonly string[]): string {
  return `programs of the host do not see these annotations and labels, because its operator has not allowed them: ${listed(keys)}`
}

/** A pod that waits for a Service checks again after as long as it has waited, within these bounds. */
const MIN_POLL_MS = 10
const MAX_POLL_MS = 1000

/** What a server says that does not know a subresource. */
const UNSERVED = /could not find the requested resource/
/** What subresources change. */
const FIELDS_OF: Readonly<Record<string, string>> = {
  ephemeralcontainers: 'ephemeralContainers',
  resize: 'resources',
}

/** Says on an object that what the host had of it is gone, where that cannot be made again. */
async function tellLost(session: Session, kind: SyncedKind, object: KubeObject): Promise<void> {
  const status = session.kinds.of(kind).lost?.(object, session)
  if (status === undefined) return
  const { uid, name, namespace } = object.metadata
  const where = { namespace: namespace!, subresource: 'status' }
  const body = { metadata: { uid }, status }
  await ifThere(session.tenant.client.patch(session.caches.resource(kind), name!, { type: 'merge', body }, where))
}
