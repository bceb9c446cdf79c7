/**
 * The host namespaces of tenants, and what each needs before a pod can be there.
 *
 * A host namespace is made when something of a tenant's namespace first goes to the host, and lives as long as that: what
 * the host's operator put into it stays in force whatever the tenant deletes and makes again. When the tenant's namespace
 * is gone, it goes, unless something of others is in it; then it waits for a tenant's namespace of that name, or for the
 * end of the virtual cluster.
 *
 * What the host puts into every namespace does not count as others'. So nobody sheds a quota by deleting.
 */
import { resources } from '../../client/resources.ts'
import type { KubeObject, OwnerReference } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { isHeldUp } from './namespace-termination.ts'
import type { Host } from './host.ts'
import { annotations, labels, MANAGER } from '../identity.ts'
import { Inhabitants } from './foreign-objects.ts'
import type { Session } from '../tenant/session.ts'

/** Milliseconds after which a host namespace that had something of others in it is looked at again. */
const LOOK_AGAIN = 60 * 60_000

export class Namespaces {
  readonly #host: Host
  readonly #steady: () => number
  readonly #inhabitants: Inhabitants
  /** What is being made: everybody who needs it waits for the same call. */
  readonly #making = new Map<string, Promise<KubeObject>>()
  /** Namespaces of virtual clusters with placement `single`, which are not the syncer's. */
  readonly #shared = new WeakMap<Session, Promise<KubeObject>>()
  /** Until when a host namespace is left alone, by its uid. */
  readonly #kept = new Map<string, number>()
  /** Tenants for whom a host namespace is being looked through: one at a time. */
  readonly #looking = new Set<string>()

  constructor(host: Host, steady: () => number) {
    this.#host = host
    this.#steady = steady
    this.#inhabitants = new Inhabitants(host.client, steady)
  }

  /** The host namespace of a tenant's namespace, made if it is not there. */
  async ensure(session: Session, namespace: string): Promise<KubeObject> {
    const { placement } = session.tenant
    const name = placement.namespace(namespace)
    if (placement.mode === 'single') {
      let shared = this.#shared.get(session)
      if (shared === undefined) {
        shared = this.#host.client.get(resources.namespaces, name)
        this.#shared.set(session, shared)
        shared.catch(() => this.#shared.delete(session))
      }
      return shared
    }
    const known = this.#host.informers.Namespace.get('', name)
    if (known !== undefined && known.metadata.deletionTimestamp === undefined) {
      this.#kept.delete(known.metadata.uid!)
      return known
    }
    return this.#once(`Namespace/${name}`, () => this.#make(session, namespace, name))
  }

  /**
   * What a pod needs in its host namespace: an account to run as. Answers the pod's owner there. Drains and autoscalers
   * take pods without one for lost when they are evicted; the namespace is the one owner that nobody deletes by accident
   * while its pods should stay.
   */
  async ensureForPod(session: Session, namespace: string): Promise<OwnerReference> {
    const { metadata } = await this.ensure(session, namespace)
    const { placement } = session.tenant
    if (session.rules.serviceAccount === undefined) {
      const there = this.#host.informers.ServiceAccount.get(metadata.name!, placement.account)
      if (there === undefined || there.metadata.deletionTimestamp !== undefined)
        await this.#once(`ServiceAccount/${metadata.name!}`, () => this.#makeAccount(session, metadata.name!))
    }
    return { apiVersion: 'v1', kind: 'Namespace', name: metadata.name!, uid: metadata.uid!, controller: true }
  }

  /** Why there can be no host namespace now for a tenant's; undefined: there can, or soon. */
  obstacle({ tenant }: Session, namespace: string): string | undefined {
    if (tenant.placement.mode === 'single') return undefined
    const there = this.#host.informers.Namespace.get('', tenant.placement.namespace(namespace))
    return there !== undefined && isHeldUp(there)
      ? 'the host has not finished removing the namespace of before, because one of its APIs does not answer or something in it is not gone yet; this waits for that'
      : undefined
  }

  async #once(key: string, make: () => Promise<KubeObject>): Promise<KubeObject> {
    let making = this.#making.get(key)
    if (making === undefined) {
      making = make().finally(() => this.#making.delete(key))
      this.#making.set(key, making)
    }
    return making
  }

  async #make({ tenant }: Session, namespace: string, name: string): Promise<KubeObject> {
    const object: KubeObject = {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: {
        name,
        labels: { [labels.managedBy]: MANAGER, [labels.cluster]: tenant.uid },
        annotations: {
          [annotations.cluster]: `${tenant.namespace}/${tenant.name}`,
          [annotations.name]: namespace,
          [annotations.uid]: tenant.uid,
        },
      },
    }
    try {
      return await this.#host.create(resources.namespaces, object)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      const there = await this.#host.client.get(resources.namespaces, name)
      if (there.metadata.labels?.[labels.cluster] !== tenant.uid || there.metadata.deletionTimestamp !== undefined)
        throw error
      return there
    }
  }

  async #makeAccount({ tenant }: Session, namespace: string): Promise<KubeObject> {
    const account: KubeObject = {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: {
        name: tenant.placement.account,
        namespace,
        labels: { [labels.managedBy]: MANAGER, [labels.cluster]: tenant.uid },
        annotations: { [annotations.cluster]: `${tenant.namespace}/${tenant.name}` },
      },
      automountServiceAccountToken: false,
    }
    try {
      return await this.#host.create(resources.serviceaccounts, account)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      return account
    }
  }

  /**
   * Takes the host namespace away when the tenant's is gone and nothing is in it. Answers after how many milliseconds
   * somebody should ask again.
   */
  async tidy(session: Session, namespace: string): Promise<number | undefined> {
    const { placement, uid } = session.tenant
    if (placement.mode === 'single') return undefined
    const host = this.#host.informers.Namespace.get('', placement.namespace(namespace))
    if (host === undefined || host.metadata.deletionTimestamp !== undefined) return undefined
    const needed = (): boolean =>
      session.namespaces.get('', namespace) !== undefined || !this.#host.empty(host.metadata.name!)
    if (needed() || (this.#kept.get(host.metadata.uid!) ?? 0) > this.#steady()) return undefined
    if (this.#looking.has(uid)) return 1000
    this.#looking.add(uid)
    try {
      if (await this.#inhabitants.any(host)) {
        this.#kept.set(host.metadata.uid!, this.#steady() + LOOK_AGAIN)
        return undefined
      }
      if (!needed() && !session.stopped) await this.#host.delete(resources.namespaces, host)
      return undefined
    } finally {
      this.#looking.delete(uid)
    }
  }

  /** A host object has gone. */
  gone(object: KubeObject): void {
    this.#kept.delete(object.metadata.uid!)
  }
}
