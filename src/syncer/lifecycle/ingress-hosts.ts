/**
 * Ownership of host names under the rule `exclusiveHosts`: the first holder keeps a name, the host's own objects included.
 *
 * A tenant gets a name only while no other holder has one that overlaps. The host object records that in the same write as
 * the name, so ownership survives a restart and does not depend on the age of objects. A reservation in memory covers the
 * time until that write is in the cache. Before the syncer removes a holder that the tenant still has, it stores the reservation
 * on the host (ingress-hosts-record.ts). A worker also claims a new name from its supervisor before it writes the name.
 */
import type { Informer, InformerEvent } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Host } from '../host/host.ts'
import { CLASS_ANNOTATION, decodeRecord, encodeRecord, reduceToNames } from './ingress-hosts-record.ts'
import { OptionalInformer } from '../host/optional-informer.ts'
import { identityOf, labels, MANAGED_SELECTOR } from '../identity.ts'
import { grpcRoutes, httpRoutes, tlsRoutes } from '../resources/gateway/routes.ts'
import { ingresses } from '../resources/ingress.ts'
import {
  ANY_HOST,
  HOLDS_NAMES_ANNOTATION,
  hostsOf,
  indexKeys,
  lookupKeys,
  overlaps,
  type HostPattern,
  type Published,
} from '../resources/publishing/host-names.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { BlockedError, delayed } from '../work/blocker.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import { hash } from 'node:crypto'

const NAMES_COST: Cost = {
  cause: 'comparing the host names of the object with those in use',
  fix: 'use fewer host names, or fewer wildcards',
}

const BY_NAME = 'name'
/** Bounds the work of the supervisor. The age of the host objects settles a tie for further names of one write. */
const MAX_CLAIMED_NAMES = 100
/** An alias can be any text, but no client asks for a longer name. */
const MAX_NAME_LENGTH = 253
const NAMED_KINDS = [ingresses, httpRoutes, grpcRoutes, tlsRoutes]

/** The index keys of an Ingress or route. */
export function getHostNameKeys(object: KubeObject): readonly string[] {
  return [...new Set(hostsOf(object).flatMap(indexKeys))]
}

/** The host names of one version of an object, by index key. */
const namesByKey = new WeakMap<KubeObject, ReadonlyMap<string, ReadonlySet<string>>>()
const NO_NAMES: ReadonlySet<string> = new Set()

/** The names of an object that an index stores under a key. Cached: an Ingress may have thousands. */
function namesAt(object: KubeObject, key: string): ReadonlySet<string> {
  let known = namesByKey.get(object)
  if (known === undefined) {
    const names = new Map<string, Set<string>>()
    for (const name of hostsOf(object))
      for (const one of indexKeys(name)) names.set(one, (names.get(one) ?? new Set<string>()).add(name))
    namesByKey.set(object, (known = names))
  }
  return known.get(key) ?? NO_NAMES
}

const patternOf = ({ kind }: KubeObject, name: string): HostPattern => ({ name, deep: kind !== 'Ingress' })

const hasName = (object: KubeObject, name: string): boolean => namesAt(object, indexKeys(name)[0]!).has(name)

/** Whether a host object's names were checked when they were written. */
const isHolder = (host: KubeObject): boolean =>
  identityOf(host) !== undefined && host.metadata.annotations?.[HOLDS_NAMES_ANNOTATION] !== undefined

const attachments = new WeakMap<Published, string>()

/** A hash of the class or Gateways at which an object is published. Cached, because each name of the object needs it. */
function attachmentOf(object: Published): string {
  let known = attachments.get(object)
  if (known === undefined) {
    const { metadata, spec } = object
    const text = JSON.stringify([spec?.ingressClassName, metadata.annotations?.[CLASS_ANNOTATION], spec?.parentRefs])
    attachments.set(object, (known = hash('sha256', text, 'base64')))
  }
  return known
}

/** The names that a tenant's object was last granted. */
interface Reservation {
  readonly id: string
  readonly tenant: string
  readonly object: KubeObject
  /** Names that the tenant has given up since. Another tenant may have them by now, so they do not come back. */
  readonly lapsed: Set<string>
  /** Set if the reservation is stored on the host. */
  readonly stored?: { readonly configMap: KubeObject; readonly hostUid: string }
}

const getReservationId = (tenant: string, { kind, metadata }: KubeObject): string =>
  `${tenant}/${kind!}/${metadata.namespace!}/${metadata.name!}`

export interface IngressHostOwnershipOptions {
  readonly host: Host
  /** Whether a host object is an Ingress, or a route attached to one of the host's shared Gateways. */
  isShared(host: KubeObject): boolean
  /** The current version of a tenant's object, if the tenant still has one of that kind and name. */
  current(tenant: string, object: KubeObject): KubeObject | undefined
  /** Whether `current` knows the objects of a tenant. A paused tenant, or one of another manager, keeps its stored names. */
  isKnown(tenant: string): boolean
  /** Whether the rule `hostNames` lets a tenant use a name. */
  isAllowed(tenant: string, name: string): boolean
  /** Resolves with a name that a tenant of another worker has just claimed, if there is one. @default there are no workers */
  readonly claim?: ((tenant: string, patterns: readonly HostPattern[]) => Promise<string | undefined>) | undefined
  /** Logs a warning for the host administrator. */
  warn(message: string): void
}

export class IngressHostOwnership {
  readonly #options: IngressHostOwnershipOptions
  readonly #all: readonly OptionalInformer[]
  /** Has the stored reservations of all tenants. */
  readonly #records: Informer
  readonly #reservations = new Map<string, Reservation>()
  readonly #reservationsByKey = new Map<string, Set<Reservation>>()
  readonly #handlers = new Set<(keys: readonly string[]) => void>()

  constructor(options: IngressHostOwnershipOptions) {
    this.#options = options
    // Routes are watched even if the manager's rules allow none, because the rules of any tenant may.
    this.#all = NAMED_KINDS.map(
      ({ resource, versions }) => new OptionalInformer(options.host.client, resource, '', versions),
    )
    for (const informer of this.#all) informer.addIndex(BY_NAME, getHostNameKeys)
    const { client, informers, shards } = options.host
    // The caches of a worker lack the clusters of dedicated workers, or have nothing else.
    const labelSelector = `${MANAGED_SELECTOR},${labels.reservesHostNames}`
    this.#records =
      shards === undefined ? informers.ConfigMap : client.informer(resources.configmaps, { labelSelector })
    this.#records.onEvent((event) => this.#onConfigMap(event))
  }

  async ready(): Promise<void> {
    await Promise.all([...this.#all, this.#records].map((informer) => informer.ready()))
  }

  /** Checks which kinds the host serves, and drops reservations that have lapsed. */
  async refresh(): Promise<void> {
    for (const informer of this.#all) await informer.refresh()
    for (const reservation of this.#reservations.values()) {
      const names = hostsOf(reservation.object)
      const lapsed = names.filter((name) => !this.#isReserved(reservation, name))
      if (lapsed.length > 0) this.#notify(lapsed)
      const { stored } = reservation
      if (stored === undefined) {
        if (lapsed.length === names.length) this.#release(reservation)
      } else if (lapsed.length === names.length || this.#isBackOnHost(reservation))
        await this.#options.host
          .delete(resources.configmaps, stored.configMap, { unchanged: true })
          .catch((error: unknown) => this.#options.warn(`cannot delete a reservation of host names: ${String(error)}`))
    }
  }

  /**
   * Reserves the names of a host object that is about to be removed, as far as the tenant's object still asks for them. A
   * failure is only logged, because the object may have to leave the host for lack of its access control.
   */
  async keepNames(tenant: string, object: KubeObject, hostObject: KubeObject): Promise<void> {
    const { host, isShared, warn } = this.#options
    if (!isHolder(hostObject) || !isShared(hostObject)) return
    const before = this.#reservations.get(getReservationId(tenant, object))
    const names = hostsOf(hostObject).filter((name) =>
      before === undefined ? hasName(object, name) : this.#isReserved(before, name),
    )
    if (names.length === 0) return
    const reduced = reduceToNames(object, names)
    this.#reserve({ id: getReservationId(tenant, object), tenant, object: reduced, lapsed: new Set() })
    const { uid, namespace } = hostObject.metadata
    const record = encodeRecord({ tenant, object: reduced, hostUid: uid! }, namespace!)
    try {
      await host.create(resources.configmaps, record).catch((error: unknown) => {
        if (!isReason(error, 'AlreadyExists')) throw error
        return host.patch(resources.configmaps, record, 'merge', { data: record.data })
      })
    } catch (error) {
      warn(
        `the host name ${names[0]!} is reserved only until the manager restarts, because its ConfigMap in ${namespace!} was not written: ${String(error)}`,
      )
    }
  }

  #onConfigMap({ type, object: configMap }: InformerEvent): void {
    const id = configMap.metadata.uid!
    const record = type === 'delete' ? undefined : decodeRecord(configMap)
    const before = this.#reservations.get(id)
    if (record !== undefined) {
      const { tenant, object, hostUid } = record
      this.#reserve({ id, tenant, object, lapsed: new Set(), stored: { configMap, hostUid } })
    } else if (before !== undefined) this.#release(before)
    if (before !== undefined) this.#notify(hostsOf(before.object))
  }

  /** Whether the object of a stored reservation has a new host object, which holds the names itself. */
  #isBackOnHost({ tenant, object, stored }: Reservation): boolean {
    return getHostNameKeys(object).some((key) =>
      this.#hostObjectsAt(key).some((one) => {
        const identity = identityOf(one)
        return (
          identity?.tenant === tenant && identity.uid === object.metadata.uid && one.metadata.uid !== stored?.hostUid
        )
      }),
    )
  }

  /**
   * Grants a tenant's Ingress or route its host names, or returns the reason why not.
   *
   * @param hostObject its host object, if it has one
   */
  tryReserve(tenant: string, object: KubeObject, hostObject: KubeObject | undefined): string | undefined {
    for (const name of hostsOf(object)) {
      if (name === ANY_HOST) return describeCatchAll(object)
      if (!this.#isAvailable(tenant, patternOf(object, name), hostObject))
        return `the host name ${name} is already in use on the host cluster: choose another name, or wait until its holder releases it`
    }
    this.#reserve({ id: getReservationId(tenant, object), tenant, object, lapsed: new Set() })
    return undefined
  }

  /**
   * Claims the names that {@link tryReserve} has granted and the host object lacks. Returns undefined if there are none.
   * @throws BlockedError; the retry finds the rival's host object, or its claim has expired
   */
  claimNames(tenant: string, object: KubeObject, hostObject: KubeObject | undefined): Promise<void> | undefined {
    const { claim } = this.#options
    if (claim === undefined || !NAMED_KINDS.some(({ resource }) => resource.kind === object.kind)) return undefined
    const granted = this.#reservations.get(getReservationId(tenant, object))
    if (granted === undefined) return undefined
    const isHeld = (name: string): boolean =>
      hostObject !== undefined && isHolder(hostObject) && hasName(hostObject, name)
    const names = hostsOf(granted.object).filter((name) => name.length <= MAX_NAME_LENGTH && !isHeld(name))
    if (names.length === 0) return undefined
    const patterns = names.slice(0, MAX_CLAIMED_NAMES).map((name) => patternOf(object, name))
    return claim(tenant, patterns).then((taken) => {
      if (taken === undefined) return
      const message = `the host name ${taken} has just been claimed by another virtual cluster; the syncer checks again`
      throw new BlockedError(delayed(message), undefined)
    })
  }

  #isAvailable(tenant: string, wanted: HostPattern, hostObject: KubeObject | undefined): boolean {
    const isRival = (other: KubeObject, name: string): boolean => {
      chargeWork(8, NAMES_COST)
      return overlaps(wanted, patternOf(other, name))
    }
    const rivals: KubeObject[] = []
    let isReservedByRival = false
    for (const key of lookupKeys(wanted.name)) {
      for (const other of this.#hostObjectsAt(key))
        if (
          identityOf(other)?.tenant !== tenant &&
          namesAt(other, key)
            .values()
            .some((name) => isRival(other, name))
        )
          rivals.push(other)
      chargeWork(this.#reservationsByKey.get(key)?.size ?? 0, NAMES_COST)
      for (const other of this.#reservationsByKey.get(key) ?? [])
        isReservedByRival ||=
          other.tenant !== tenant &&
          namesAt(other.object, key)
            .values()
            .some((name) => isRival(other.object, name) && this.#isReserved(other, name))
    }
    if (rivals.length === 0 && !isReservedByRival) return true

    // An Ingress's wildcard does not entitle its holder to the wider one of a route.
    const entitles = (own: KubeObject): boolean =>
      hasName(own, wanted.name) && (!wanted.deep || own.kind !== 'Ingress' || !wanted.name.startsWith('*'))
    const key = indexKeys(wanted.name)[0]!
    // The syncer's own cache has another watch, which may be ahead.
    const unseen = hostObject === undefined || this.#isCached(hostObject) ? [] : [hostObject]
    const held = [...this.#hostObjectsAt(key), ...unseen].filter(
      (own) => identityOf(own)?.tenant === tenant && isHolder(own) && entitles(own),
    )
    // Two holders exist only when two managers granted the name at the same moment.
    if (held.length > 0) return rivals.every((rival) => !isHolder(rival) || held.some((own) => isOlder(own, rival)))
    if (isReservedByRival || rivals.some(isHolder)) return false
    const reserved = [...(this.#reservationsByKey.get(key) ?? [])]
    if (reserved.some((own) => own.tenant === tenant && entitles(own.object) && this.#isReserved(own, wanted.name)))
      return true
    // Objects from before the rule was switched on have no record, so their age decides, once.
    const isPublished = hostObject !== undefined && entitles(hostObject) && this.#options.isShared(hostObject)
    return isPublished && rivals.every((rival) => isOlder(hostObject, rival))
  }

  #isCached({ metadata: { namespace = '', name = '', uid } }: KubeObject): boolean {
    return this.#all.some((informer) => informer.get(namespace, name)?.metadata.uid === uid)
  }

  #hostObjectsAt(key: string): KubeObject[] {
    const objects = this.#all.flatMap((informer) => informer.byIndex(BY_NAME, key))
    chargeWork(objects.length * 8, NAMES_COST)
    return objects
  }

  /** A reservation lasts while the tenant's object asks for the name at the same class or Gateways. */
  #isReserved({ tenant, object, lapsed, stored }: Reservation, name: string): boolean {
    if (stored !== undefined && !this.#options.isKnown(tenant)) return !lapsed.has(name)
    const now = this.#options.current(tenant, object)
    const isSame = now !== undefined && now.metadata.uid === object.metadata.uid
    if (!isSame || !hasName(now, name) || attachmentOf(now) !== attachmentOf(object)) lapsed.add(name)
    else if (!this.#options.isAllowed(tenant, name)) lapsed.add(name)
    return !lapsed.has(name)
  }

  #reserve(reservation: Reservation): void {
    const { id, object } = reservation
    const before = this.#reservations.get(id)
    if (before !== undefined) this.#release(before)
    this.#reservations.set(id, reservation)
    for (const key of getHostNameKeys(object))
      this.#reservationsByKey.set(key, (this.#reservationsByKey.get(key) ?? new Set<Reservation>()).add(reservation))
  }

  #release(reservation: Reservation): void {
    this.#reservations.delete(reservation.id)
    for (const key of getHostNameKeys(reservation.object)) {
      const others = this.#reservationsByKey.get(key)!
      others.delete(reservation)
      if (others.size === 0) this.#reservationsByKey.delete(key)
    }
  }

  #notify(names: readonly string[]): void {
    const keys = [...new Set(names.filter((name) => name !== ANY_HOST).flatMap(lookupKeys))]
    for (const handler of this.#handlers) handler(keys)
  }

  /** Calls back with the index keys of objects that may have gained or lost a name. Returns a function that stops it. */
  onChange(handler: (keys: readonly string[]) => void): () => void {
    this.#handlers.add(handler)
    // Only a sync that finds its host object in the syncer's own cache can withdraw it, and that cache may be behind.
    const own = NAMED_KINDS.map(({ resource }): Informer => this.#options.host.informers[resource.kind as SyncedKind])
    const stops = [...this.#all, ...own].map((informer) =>
      informer.onEvent((event) =>
        this.#notify([...hostsOf(event.object), ...(event.type === 'update' ? hostsOf(event.old) : [])]),
      ),
    )
    return () => {
      this.#handlers.delete(handler)
      for (const stop of stops) stop()
    }
  }
}

function describeCatchAll({ kind }: KubeObject): string {
  const problem = `the ${kind!} would answer for every host name that has no holder (rule exclusiveHosts)`
  if (kind === 'TCPRoute') return `${problem}: use a TLSRoute with spec.hostnames, or a Gateway of your own`
  if (kind !== 'Ingress') return `${problem}: list its host names in spec.hostnames`
  return `${problem}: give each rule a host, and remove spec.defaultBackend and aliases that are patterns`
}

function isOlder(one: KubeObject, other: KubeObject): boolean {
  const [a, b] = [one, other].map(({ metadata }) => `${metadata.creationTimestamp ?? ''}/${metadata.uid!}`)
  return a! < b!
}
