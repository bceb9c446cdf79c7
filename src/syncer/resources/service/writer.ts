/**
 * Writes Services to the host before the tenant has them. What is in the way because it is only just being removed there is
 * waited for: in the tenant it is gone already.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { ifThere } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { errors, isReason, StatusError } from '../../../machinery/status.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import type { LegacyPods } from '../../lifecycle/pod/legacy-pods.ts'
import { translated } from '../translation.ts'
import { hostName, type Host } from '../../host/host.ts'
import { metadataChange } from '../../translate/last-applied.ts'
import { identityOf } from '../../identity.ts'
import { askedChange, collides } from './service.ts'
import { keepHostAdditions } from '../../translate/merge/host-additions.ts'
import { hostRefusal } from '../../translate/host-errors.ts'
import type { Namespaces } from '../../host/namespaces.ts'
import type { Session } from '../../tenant/session.ts'

/** What was done on the host for one request. */
export interface Done {
  readonly host: KubeObject
  /** What is not as asked: sentences for the tenant. */
  readonly told: readonly string[]
  /** Takes it back. */
  undo(): Promise<unknown>
  /** Whether the cache of the host still shows what was before. */
  behind(): boolean
}

/** Whether another request than the one that asks is under way for a host Service of the tenant. */
export type Pending = (host: KubeObject) => boolean

/** Milliseconds that a write waits for what is on its way out. */
const LEAVING = 10_000
const TAKEN = /already allocated/
/** A host namespace that had nothing in it is on its way out. */
const ENDING = /because it is being terminated|namespaces "[^"]*" not found/

export class ServiceWriter {
  readonly #host: Host
  readonly #legacyPods: LegacyPods
  readonly #namespaces: Namespaces
  readonly #steady: () => number

  constructor(host: Host, legacyPods: LegacyPods, namespaces: Namespaces, steady: () => number) {
    this.#host = host
    this.#namespaces = namespaces
    this.#legacyPods = legacyPods
    this.#steady = steady
  }

  /** Makes the host Service of a new Service. @throws StatusError in the tenant's words */
  async make(session: Session, service: KubeObject, pending: Pending): Promise<Done> {
    const { object, told } = this.#translated(session, service)
    let answered = false
    const made = await this.#insist(session, service, object, pending, async () => {
      // The answer to its creation may have been lost.
      const there = answered ? await this.#twin(object, service) : undefined
      answered = true
      return there ?? this.#create(session, service, object)
    })
    return this.#made(made, told)
  }

  /** Makes the host Service what an update wants. @throws StatusError in the tenant's words */
  async change(session: Session, service: KubeObject, pending: Pending): Promise<Done> {
    const { object, told } = this.#translated(session, service)
    let before: KubeObject | undefined
    const now = await this.#insist(session, service, object, pending, async () => {
      before = await this.#twin(object, service)
      // It was refused until now, or somebody on the host removed it.
      if (before === undefined) return this.#create(session, service, object)
      await this.#legacyPods.relabel(session, service.metadata.namespace!)
      const { uid, resourceVersion } = before.metadata
      const merged = keepHostAdditions('Service', object, before)
      const metadata = { ...metadataChange(merged, before, true), uid, resourceVersion }
      return this.#host.patch(resources.services, before, 'merge', { metadata, spec: askedChange(merged, before) })
    })
    if (before === undefined) return this.#made(now, told)
    const { uid, resourceVersion, namespace, name } = now.metadata
    const back = { metadata: { uid }, spec: mergeDiff(now['spec'], before['spec']) }
    return {
      host: now,
      told,
      undo: () => this.#host.patch(resources.services, now, 'merge', back),
      behind: () => {
        const cached = this.#host.informers.Service.get(namespace!, name!)
        return Number(cached?.metadata.resourceVersion) < Number(resourceVersion)
      },
    }
  }

  async #create(session: Session, service: KubeObject, desired: KubeObject): Promise<KubeObject> {
    await this.#namespaces.ensure(session, service.metadata.namespace!)
    return this.#host.create(resources.services, desired)
  }

  #made(host: KubeObject, told: readonly string[]): Done {
    const { namespace, name, uid } = host.metadata
    return {
      host,
      told,
      undo: () => this.#host.delete(resources.services, host),
      behind: () => this.#host.informers.Service.get(namespace!, name!)?.metadata.uid !== uid,
    }
  }

  /** What the host would answer. @throws StatusError in the tenant's words */
  async try(session: Session, service: KubeObject, old: KubeObject | undefined): Promise<Pick<Done, 'host' | 'told'>> {
    const { object, told } = this.#translated(session, service)
    const { client, informers } = this.#host
    try {
      const before = old && (await this.#twin(object, service))
      if (before !== undefined) {
        const { namespace, name } = before.metadata as { namespace: string; name: string }
        const body = { metadata: { uid: before.metadata.uid }, spec: askedChange(object, before) }
        const host = await client.patch(resources.services, name, { type: 'merge', body }, { namespace, dryRun: true })
        return { host, told }
      }
      // Nothing is made for a dry run, not even the namespace.
      const there = informers.Namespace.get('', object.metadata.namespace!) !== undefined
      const namespace = there ? object.metadata.namespace! : session.tenant.namespace
      const { name: _name, ...metadata } = { ...object.metadata, namespace, generateName: 'dry-run-' }
      const host = await client.create(resources.services, { ...object, metadata }, { namespace, dryRun: true })
      return { host, told }
    } catch (error) {
      const { name: _name, ...metadata } = object.metadata
      throw hostRefusal(error, { ...object, metadata }, service, session.tenant)
    }
  }

  #translated(
    session: Session,
    service: KubeObject,
  ): { readonly object: KubeObject; readonly told: readonly string[] } {
    const { namespace, name, uid } = service.metadata as { namespace: string; name: string; uid: string }
    const twin = this.#host.find('Service', session.tenant, namespace, name)
    const host = twin && identityOf(twin)!.uid === uid ? twin : undefined
    const { object, told } = translated(session, 'Service', service, host)
    if (object !== undefined) {
      if (twin !== undefined) object.metadata.name = twin.metadata.name!
      return { object, told }
    }
    throw errors.forbidden({ group: '', resource: 'services' }, service.metadata.name!, told.join('; '))
  }

  /** The host Service of a Service that was stored before, as the host itself has it. */
  async #twin(desired: KubeObject, service: KubeObject): Promise<KubeObject | undefined> {
    const there = await this.#inPlace(desired)
    return there && identityOf(there)?.uid === service.metadata.uid ? there : undefined
  }

  async #inPlace({ metadata }: KubeObject): Promise<KubeObject | undefined> {
    return ifThere(this.#host.client.get(resources.services, metadata.name!, { namespace: metadata.namespace! }))
  }

  /** Writes, and again while what refuses the write is on its way out. */
  async #insist(
    session: Session,
    service: KubeObject,
    desired: KubeObject,
    pending: Pending,
    write: () => Promise<KubeObject>,
  ): Promise<KubeObject> {
    const end = this.#steady() + LEAVING
    for (let pause = 10; ; pause = Math.min(pause * 2, 500)) {
      if (session.stopped) throw errors.serviceUnavailable('the virtual cluster is being stopped')
      try {
        return await write()
      } catch (error) {
        const leaving = isReason(error, 'AlreadyExists')
          ? await this.#leavesPlace(session, service, desired, pending)
          : await this.#passes(session, service, desired, pending, error)
        if (!leaving || this.#steady() > end) throw hostRefusal(error, desired, service, session.tenant)
      }
      await sleep(pause)
    }
  }

  /** Whether the place of a Service is free soon. What had the name before is removed. */
  async #leavesPlace(session: Session, service: KubeObject, desired: KubeObject, pending: Pending): Promise<boolean> {
    const there = await this.#inPlace(desired)
    const identity = there && identityOf(there)
    if (there === undefined || identity?.uid === service.metadata.uid) return true
    const other = hostName('Service', session.tenant, service.metadata.namespace!, service.metadata.name!, 1)
    if (identity === undefined && desired.metadata.name !== other) {
      // The readable name is another's: there is one that nobody else makes.
      desired.metadata.name = other
      return true
    }
    if (identity?.tenant !== session.tenant.uid || (await lives(session, there))) return false
    if (!pending(there)) await this.#remove(there)
    return true
  }

  /** Whether a refusal passes by itself. Of the tenant's own Services, those that it has no longer give up what they have. */
  async #passes(
    session: Session,
    service: KubeObject,
    desired: KubeObject,
    pending: Pending,
    error: unknown,
  ): Promise<boolean> {
    if (!(error instanceof StatusError)) return false
    if (error.reason === 'Conflict' || ENDING.test(error.message)) return true
    if (!TAKEN.test(error.message)) return false
    let some = false
    for (const other of this.#host.ofTenant('Service', session.tenant.uid)) {
      const own = identityOf(other)?.uid === service.metadata.uid
      if (own || !collides(other, desired) || pending(other) || (await lives(session, other))) continue
      some = true
      await this.#remove(other)
    }
    return some
  }

  async #remove(there: KubeObject): Promise<void> {
    if (there.metadata.deletionTimestamp === undefined) await this.#host.delete(resources.services, there)
  }
}

/** Whether the tenant still has the Service of a host Service; its API server is asked, for the cache may be behind. */
async function lives({ tenant }: Session, there: KubeObject): Promise<boolean> {
  const { namespace, name, uid } = identityOf(there)!
  try {
    return (await tenant.client.get(resources.services, name, { namespace })).metadata.uid === uid
  } catch (error) {
    if (isReason(error, 'NotFound')) return false
    throw error
  }
}
