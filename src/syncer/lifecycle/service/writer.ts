/**
 * Writes a Service to the host before the tenant's API server stores it. If the write conflicts with a host object that
 * is being deleted, the writer waits, because the tenant already sees that object as gone.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import { computeBackoffMs } from '../../../machinery/backoff.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { errors, isReason, StatusError } from '../../../machinery/status.ts'
import type { Service } from '../../../machinery/types/kinds.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import type { LegacyPods } from '../pod/legacy-pods.ts'
import { translateToHost } from '../../resources/translation.ts'
import { hostName, type Host } from '../../host/host.ts'
import { diffMetadata } from '../../translate/last-applied.ts'
import { identityOf } from '../../identity.ts'
import { diffSelector } from '../../resources/service/selector.ts'
import { diffRequestedSpec, collides } from '../../resources/service/service.ts'
import { keepHostAdditions } from '../../resources/host-additions.ts'
import { translateHostError } from '../../translate/host-errors.ts'
import type { HostNamespaces } from '../../host/namespaces.ts'
import type { HostQuota } from '../../work/host-quota.ts'
import { SessionEndedError } from '../../work/queues.ts'
import type { HookContext } from '../hooks.ts'
import type { Session } from '../../tenant/session.ts'

/** The result of one request on the host. */
export interface HostWrite {
  readonly host: KubeObject
  /** Warnings for the tenant about what was not applied as requested. */
  readonly warnings: readonly string[]
  /** Rolls the write back. */
  undo(): Promise<unknown>
  /** Whether the host cache does not show the write yet. */
  isCacheStale(): boolean
}

interface TranslatedService {
  readonly object: KubeObject
  readonly warnings: readonly string[]
}

/** Whether a request is in flight for the tenant's Service that a host Service belongs to. */
export type HasPendingRequest = (host: KubeObject) => boolean

/** How long a write waits for a conflicting object to be deleted. */
const DELETION_WAIT_MS = 10_000
const ALREADY_ALLOCATED_PATTERN = /already allocated/
/** Matches the error for a host namespace that is being deleted because it was empty. */
const NAMESPACE_TERMINATING_PATTERN = /because it is being terminated|namespaces "[^"]*" not found/

export class ServiceWriter {
  readonly #host: Host
  readonly #quota: HostQuota
  readonly #legacyPods: LegacyPods
  readonly #namespaces: HostNamespaces
  readonly #monotonicNow: () => number

  constructor({ host, namespaces, quota, steady }: HookContext, legacyPods: LegacyPods) {
    this.#quota = quota
    this.#host = host
    this.#namespaces = namespaces
    this.#legacyPods = legacyPods
    this.#monotonicNow = steady
  }

  /** Creates the host Service for a new Service. @throws StatusError with the tenant's names */
  async create(session: Session, service: KubeObject, pending: HasPendingRequest): Promise<HostWrite> {
    const { object, warnings } = this.#translate(session, service)
    let attempted = false
    const created = await this.#writeWithRetry(session, service, object, pending, async () => {
      // The response to an earlier attempt may have been lost.
      const existing = attempted ? await this.#getHostService(object, service) : undefined
      attempted = true
      return existing ?? this.#create(session, service, object)
    })
    return this.#describeCreation(created, warnings)
  }

  /** Applies an update to the host Service. @throws StatusError with the tenant's names */
  async update(session: Session, service: KubeObject, old: KubeObject, pending: HasPendingRequest): Promise<HostWrite> {
    const { namespace = '', name = '' } = service.metadata
    const translated = this.#translate(session, service)
    // Admission charges only the growth of an update, but the stored Service may be held back from the host.
    const current = this.#host.find('Service', session.tenant, namespace, name)
    const blocker = this.#quota.reserve({ session, kind: 'Service', object: service }, translated.object, current, old)
    if (blocker !== undefined) throw errors.forbidden({ group: '', resource: 'services' }, name, blocker.message)
    try {
      return await this.#update(session, service, translated, pending)
    } catch (error) {
      this.#quota.release(session, 'Service', namespace, name)
      throw error
    }
  }

  async #update(
    session: Session,
    service: KubeObject,
    { object, warnings }: TranslatedService,
    pending: HasPendingRequest,
  ): Promise<HostWrite> {
    let before: KubeObject | undefined
    const now = await this.#writeWithRetry(session, service, object, pending, async () => {
      before = await this.#getHostService(object, service)
      // The Service was rejected until now, or was deleted on the host.
      if (before === undefined) return this.#create(session, service, object)
      await this.#legacyPods.relabel(session, service.metadata.namespace!)
      const { uid, resourceVersion } = before.metadata
      const merged = keepHostAdditions('Service', object, before)
      const metadata = { ...diffMetadata(merged, before, true), uid, resourceVersion }
      return this.#host.patch(resources.services, before, 'merge', {
        metadata,
        spec: diffRequestedSpec(merged as Service, before as Service),
      })
    })
    if (before === undefined) return this.#describeCreation(now, warnings)
    const { uid, resourceVersion, namespace, name } = now.metadata
    const selector = diffSelector((before as Service).spec.selector, (now as Service).spec.selector)
    const spec = mergeDiff(now['spec'], before['spec']) as object | undefined
    const back = { metadata: { uid }, spec: { ...spec, ...(selector && { selector }) } }
    return {
      host: now,
      warnings,
      undo: () => this.#host.patch(resources.services, now, 'merge', back),
      isCacheStale: () => {
        const cached = this.#host.informers.Service.get(namespace!, name!)
        return Number(cached?.metadata.resourceVersion) < Number(resourceVersion)
      },
    }
  }

  async #create(session: Session, service: KubeObject, desired: KubeObject): Promise<KubeObject> {
    await this.#namespaces.ensure(session, service.metadata.namespace!)
    return this.#host.create(resources.services, desired)
  }

  #describeCreation(host: KubeObject, warnings: readonly string[]): HostWrite {
    const { namespace, name, uid } = host.metadata
    return {
      host,
      warnings,
      undo: () => this.#host.delete(resources.services, host),
      isCacheStale: () => this.#host.informers.Service.get(namespace!, name!)?.metadata.uid !== uid,
    }
  }

  /** Sends the write to the host as a dry run. @throws StatusError with the tenant's names */
  async dryRun(
    session: Session,
    service: KubeObject,
    old: KubeObject | undefined,
  ): Promise<Pick<HostWrite, 'host' | 'warnings'>> {
    const { object, warnings } = this.#translate(session, service)
    const { client, informers } = this.#host
    try {
      const before = old && (await this.#getHostService(object, service))
      if (before !== undefined) {
        const { namespace, name } = before.metadata as { namespace: string; name: string }
        const body = {
          metadata: { uid: before.metadata.uid },
          spec: diffRequestedSpec(object as Service, before as Service),
        }
        const host = await client.patch(resources.services, name, { type: 'merge', body }, { namespace, dryRun: true })
        return { host, warnings }
      }
      // A dry run creates nothing, not even the host namespace.
      const existing = informers.Namespace.get('', object.metadata.namespace!) !== undefined
      const namespace = existing ? object.metadata.namespace! : session.tenant.namespace
      const { name: _name, ...metadata } = { ...object.metadata, namespace, generateName: 'dry-run-' }
      const host = await client.create(resources.services, { ...object, metadata }, { namespace, dryRun: true })
      return { host, warnings }
    } catch (error) {
      const { name: _name, ...metadata } = object.metadata
      throw translateHostError(error, { ...object, metadata }, service, session.tenant)
    }
  }

  #translate(session: Session, service: KubeObject): TranslatedService {
    const { namespace, name, uid } = service.metadata as { namespace: string; name: string; uid: string }
    const cached = this.#host.find('Service', session.tenant, namespace, name)
    const host = cached && identityOf(cached)!.uid === uid ? cached : undefined
    const { object, warnings } = translateToHost(session, 'Service', service, host)
    if (object !== undefined) {
      if (cached !== undefined) object.metadata.name = cached.metadata.name!
      return { object, warnings }
    }
    throw errors.forbidden({ group: '', resource: 'services' }, service.metadata.name!, warnings.join('; '))
  }

  /** Reads the host Service of a Service from the host's API server, bypassing the cache. */
  async #getHostService(desired: KubeObject, service: KubeObject): Promise<KubeObject | undefined> {
    const existing = await this.#getByName(desired)
    return existing && identityOf(existing)?.uid === service.metadata.uid ? existing : undefined
  }

  async #getByName({ metadata }: KubeObject): Promise<KubeObject | undefined> {
    return ignoreNotFound(this.#host.client.get(resources.services, metadata.name!, { namespace: metadata.namespace! }))
  }

  /** Runs a write, and retries it while the conflicting object is being deleted. */
  async #writeWithRetry(
    session: Session,
    service: KubeObject,
    desired: KubeObject,
    pending: HasPendingRequest,
    write: () => Promise<KubeObject>,
  ): Promise<KubeObject> {
    const end = this.#monotonicNow() + DELETION_WAIT_MS
    for (let retries = 0; ; retries++) {
      const pause = computeBackoffMs(retries, 10, 500)
      if (session.stopped) throw new SessionEndedError()
      try {
        return await write()
      } catch (error) {
        const leaving = isReason(error, 'AlreadyExists')
          ? await this.#resolveNameConflict(session, service, desired, pending)
          : await this.#resolveTransientError(session, service, desired, pending, error)
        if (!leaving || this.#monotonicNow() > end) throw translateHostError(error, desired, service, session.tenant)
      }
      await sleep(pause)
    }
  }

  /**
   * Whether a retry can succeed after a name conflict. Deletes the host Service of an earlier Service with the name.
   */
  async #resolveNameConflict(
    session: Session,
    service: KubeObject,
    desired: KubeObject,
    pending: HasPendingRequest,
  ): Promise<boolean> {
    const existing = await this.#getByName(desired)
    const identity = existing && identityOf(existing)
    if (existing === undefined || identity?.uid === service.metadata.uid) return true
    const other = hostName('Service', session.tenant, service.metadata.namespace!, service.metadata.name!, 1)
    if (identity === undefined && desired.metadata.name !== other) {
      // A foreign object has the readable name, so the Service gets the sealed name.
      desired.metadata.name = other
      return true
    }
    if (identity?.tenant !== session.tenant.uid) return false
    // The order matters: a request that ends during the lookup may store its Service after the lookup missed it.
    const writing = pending(existing)
    if (await existsInTenant(session, existing)) return false
    if (!writing) await this.#remove(existing)
    return true
  }

  /**
   * Whether an error is transient. Deletes the tenant's orphaned host Services that hold a requested address or port.
   */
  async #resolveTransientError(
    session: Session,
    service: KubeObject,
    desired: KubeObject,
    pending: HasPendingRequest,
    error: unknown,
  ): Promise<boolean> {
    if (!(error instanceof StatusError)) return false
    if (error.reason === 'Conflict' || NAMESPACE_TERMINATING_PATTERN.test(error.message)) return true
    if (!ALREADY_ALLOCATED_PATTERN.test(error.message)) return false
    let some = false
    for (const other of this.#host.listByTenant('Service', session.tenant.uid)) {
      const identity = identityOf(other)
      if (
        identity === undefined ||
        identity.uid === service.metadata.uid ||
        !collides(other as Service, desired as Service) ||
        pending(other) ||
        (await existsInTenant(session, other))
      )
        continue
      some = true
      await this.#remove(other)
    }
    return some
  }

  async #remove(existing: KubeObject): Promise<void> {
    if (existing.metadata.deletionTimestamp === undefined) await this.#host.delete(resources.services, existing)
  }
}

/**
 * Whether the tenant still has the Service of a host Service. Reads from the API server, because the cache may be
 * stale.
 */
async function existsInTenant({ tenant }: Session, existing: KubeObject): Promise<boolean> {
  const { namespace, name, uid } = identityOf(existing)!
  try {
    return (await tenant.client.get(resources.services, name, { namespace })).metadata.uid === uid
  } catch (error) {
    if (isReason(error, 'NotFound')) return false
    throw error
  }
}
