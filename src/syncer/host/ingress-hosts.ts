/**
 * Ownership of host names under the rule `exclusiveHosts`: the first holder keeps a name, the host's own objects included.
 *
 * A tenant gets a name only while no other holder has one that overlaps. The host object records that in the same write as
 * the name, so ownership survives a restart and does not depend on the age of objects. A reservation in memory covers the
 * time until that write is in the cache, and the time in which the object is off the host for another reason.
 */
import type { Client } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { OptionalInformer } from './optional-informer.ts'
import { identityOf } from '../identity.ts'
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

const BY_NAME = 'name'

/** The index keys of an Ingress or route. */
export function getHostNameKeys(object: KubeObject): readonly string[] {
  return [...new Set(hostsOf(object).flatMap(indexKeys))]
}

/** The host names of one version of an object, by index key. */
const namesByKey = new WeakMap<KubeObject, ReadonlyMap<string, readonly string[]>>()

/** The names of an object that an index stores under a key. Cached: an Ingress may have thousands. */
function namesAt(object: KubeObject, key: string): readonly string[] {
  let known = namesByKey.get(object)
  if (known === undefined) {
    const names = new Map<string, string[]>()
    for (const name of hostsOf(object))
      for (const one of indexKeys(name)) (names.get(one) ?? names.set(one, []).get(one)!).push(name)
    namesByKey.set(object, (known = names))
  }
  return known.get(key) ?? []
}

const patternOf = ({ kind }: KubeObject, name: string): HostPattern => ({ name, deep: kind !== 'Ingress' })

const hasName = (object: KubeObject, name: string): boolean => namesAt(object, indexKeys(name)[0]!).includes(name)

/** Whether a host object's names were checked when they were written. */
const isHolder = (host: KubeObject): boolean =>
  identityOf(host) !== undefined && host.metadata.annotations?.[HOLDS_NAMES_ANNOTATION] !== undefined

/** The class or Gateways at which an object is published. */
const attachmentOf = ({ metadata, spec }: Published): string =>
  JSON.stringify([spec?.ingressClassName, metadata.annotations?.['kubernetes.io/ingress.class'], spec?.parentRefs])

/** The names that a tenant's object was last granted. */
interface Reservation {
  readonly id: string
  readonly tenant: string
  readonly object: KubeObject
  /** Names that the tenant has given up since. Another tenant may have them by now, so they do not come back. */
  readonly lapsed: Set<string>
}

export interface IngressHostOwnershipOptions {
  readonly host: Client
  /** Whether Gateway API routes are checked as well as Ingresses. */
  readonly routes: boolean
  /** Whether a host object is an Ingress, or a route attached to one of the host's shared Gateways. */
  isShared(host: KubeObject): boolean
  /** The current version of a tenant's object, if the tenant still has one of that kind and name. */
  current(tenant: string, object: KubeObject): KubeObject | undefined
}

export class IngressHostOwnership {
  readonly #options: IngressHostOwnershipOptions
  readonly #all: readonly OptionalInformer[]
  readonly #reservations = new Map<string, Reservation>()
  readonly #reservationsByKey = new Map<string, Set<Reservation>>()
  readonly #handlers = new Set<(keys: readonly string[]) => void>()

  constructor(options: IngressHostOwnershipOptions) {
    this.#options = options
    const kinds = [ingresses, ...(options.routes ? [httpRoutes, grpcRoutes, tlsRoutes] : [])]
    this.#all = kinds.map(({ resource, versions }) => new OptionalInformer(options.host, resource, '', versions))
    for (const informer of this.#all) informer.addIndex(BY_NAME, getHostNameKeys)
  }

  async ready(): Promise<void> {
    await Promise.all(this.#all.map((informer) => informer.ready()))
  }

  /** Checks which kinds the host serves, and drops reservations that have lapsed. */
  async refresh(): Promise<void> {
    for (const informer of this.#all) await informer.refresh()
    for (const reservation of this.#reservations.values()) {
      const names = hostsOf(reservation.object)
      const lapsed = names.filter((name) => !this.#isReserved(reservation, name))
      if (lapsed.length === names.length) this.#release(reservation)
      if (lapsed.length > 0) this.#notify(lapsed)
    }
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
    this.#reserve(tenant, object)
    return undefined
  }

  #isAvailable(tenant: string, wanted: HostPattern, hostObject: KubeObject | undefined): boolean {
    const isRival = (other: KubeObject, name: string): boolean => overlaps(wanted, patternOf(other, name))
    const rivals: KubeObject[] = []
    let isReservedByRival = false
    for (const key of lookupKeys(wanted.name)) {
      for (const other of this.#hostObjectsAt(key))
        if (identityOf(other)?.tenant !== tenant && namesAt(other, key).some((name) => isRival(other, name)))
          rivals.push(other)
      for (const other of this.#reservationsByKey.get(key) ?? [])
        isReservedByRival ||=
          other.tenant !== tenant &&
          namesAt(other.object, key).some((name) => isRival(other.object, name) && this.#isReserved(other, name))
    }
    if (rivals.length === 0 && !isReservedByRival) return true

    // An Ingress's wildcard does not entitle its holder to the wider one of a route.
    const entitles = (own: KubeObject): boolean =>
      hasName(own, wanted.name) && (!wanted.deep || own.kind !== 'Ingress' || !wanted.name.startsWith('*'))
    const key = indexKeys(wanted.name)[0]!
    const held = this.#hostObjectsAt(key).filter(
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

  #hostObjectsAt(key: string): KubeObject[] {
    return this.#all.flatMap((informer) => informer.byIndex(BY_NAME, key))
  }

  /** A reservation lasts while the tenant's object asks for the name at the same class or Gateways. */
  #isReserved({ tenant, object, lapsed }: Reservation, name: string): boolean {
    const now = this.#options.current(tenant, object)
    const isSame = now !== undefined && now.metadata.uid === object.metadata.uid
    if (!isSame || !hasName(now, name) || attachmentOf(now) !== attachmentOf(object)) lapsed.add(name)
    return !lapsed.has(name)
  }

  #reserve(tenant: string, object: KubeObject): void {
    const id = `${tenant}/${object.kind!}/${object.metadata.namespace!}/${object.metadata.name!}`
    const before = this.#reservations.get(id)
    if (before !== undefined) this.#release(before)
    const reservation = { id, tenant, object, lapsed: new Set<string>() }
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
    const stops = this.#all.map((informer) =>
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
