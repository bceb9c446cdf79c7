/**
 * Creates and deletes the host namespaces of tenants, and the ServiceAccount that pods need in each.
 *
 * A host namespace is created when the first object of a tenant namespace is synced. It is deleted once the tenant
 * namespace is gone, unless it holds foreign objects. In that case it stays until the virtual cluster is deleted, and
 * a tenant namespace of the same name reuses it. A tenant therefore cannot shed a quota or policy of the host
 * administrator by recreating its namespace.
 *
 * Objects that the host puts into every namespace do not count as foreign, because they return with the namespace.
 */
import type { Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject, OwnerReference } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { checkNamespaceQuota, NAMESPACE_QUOTA_NAME } from './namespace-quota.ts'
import { isTerminationBlocked } from './namespace-termination.ts'
import type { Host } from './host.ts'
import { annotations, labels, MANAGED_BY_VALUE } from '../identity.ts'
import { ForeignObjects } from './foreign-objects.ts'
import { buildNamespaceMetadata, diffNamespaceMetadata } from '../policy/namespace-metadata.ts'
import type { TenantView } from '../types.ts'

/** The part of a tenant's session that this file needs. */
interface NamespaceOwner extends Pick<TenantView, 'tenant' | 'rules' | 'isolation'> {
  /** The tenant's own namespaces. */
  readonly namespaces: Informer
  readonly stopped: boolean
}

/** A host namespace that held foreign objects is not inspected again for this long. */
const REINSPECT_AFTER_MS = 60 * 60_000

export class HostNamespaces {
  readonly #host: Host
  readonly #steady: () => number
  readonly #foreignObjects: ForeignObjects
  /** Creations in flight. Concurrent callers share one request. */
  readonly #creations = new Map<string, Promise<KubeObject>>()
  /** The namespaces of virtual clusters with placement `single`, which the syncer does not own. */
  readonly #shared = new WeakMap<NamespaceOwner, Promise<KubeObject>>()
  /** The tenant namespaces that count in the quota, including those whose creation the cache does not show yet. */
  readonly #counted = new WeakMap<NamespaceOwner, ReadonlySet<string>>()
  /** The earliest time of the next inspection, by the host namespace's uid. */
  readonly #nextInspection = new Map<string, number>()
  /** Tenants with an inspection in progress. Each tenant gets one at a time. */
  readonly #inspecting = new Set<string>()

  constructor(host: Host, steady: () => number) {
    this.#host = host
    this.#steady = steady
    this.#foreignObjects = new ForeignObjects(host.client, steady)
  }

  /** Returns the host namespace of a tenant namespace, and creates it if necessary. @throws NamespaceQuotaError */
  async ensure(session: NamespaceOwner, namespace: string): Promise<KubeObject> {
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
      this.#nextInspection.delete(known.metadata.uid!)
      return known
    }
    this.#reserve(session, namespace)
    return this.#once(`Namespace/${name}`, () => this.#create(session, namespace, name))
  }

  #reserve(session: NamespaceOwner, namespace: string): void {
    const limit = session.isolation.quota?.[NAMESPACE_QUOTA_NAME]
    if (limit === undefined) return
    const onHost = this.#host
      .listByTenant('Namespace', session.tenant.uid)
      .flatMap(({ metadata }) => metadata.annotations?.[annotations.name] ?? [])
    // The tenant cannot free a host namespace that outlives its tenant namespace.
    const exists = (name: string): boolean => session.namespaces.get('', name) !== undefined
    const counted = new Set([...onHost, ...(this.#counted.get(session) ?? [])].filter(exists))
    checkNamespaceQuota(namespace, counted, limit)
    this.#counted.set(session, counted.add(namespace))
  }

  /**
   * Ensures the host namespace and ServiceAccount of a pod, and returns the pod's owner reference. Drains and
   * autoscalers treat a pod without an owner as lost on eviction. The namespace is the only owner that is never
   * deleted by accident while its pods should stay.
   */
  async ensureForPod(session: NamespaceOwner, namespace: string): Promise<OwnerReference> {
    const { metadata } = await this.ensure(session, namespace)
    const { placement } = session.tenant
    if (session.rules.serviceAccount === undefined) {
      const existing = this.#host.informers.ServiceAccount.get(metadata.name!, placement.account)
      if (existing === undefined || existing.metadata.deletionTimestamp !== undefined)
        await this.#once(`ServiceAccount/${metadata.name!}`, () => this.#createAccount(session, metadata.name!))
    }
    return { apiVersion: 'v1', kind: 'Namespace', name: metadata.name!, uid: metadata.uid!, controller: true }
  }

  /** Returns why the host namespace cannot be created for now, or undefined if it exists or soon can. */
  whyUnavailable({ tenant }: NamespaceOwner, namespace: string): string | undefined {
    if (tenant.placement.mode === 'single') return undefined
    const existing = this.#host.informers.Namespace.get('', tenant.placement.namespace(namespace))
    return existing !== undefined && isTerminationBlocked(existing)
      ? 'the host has not finished removing an earlier namespace of this name, because one of its APIs is unavailable or finalizers remain; the object is synced once that namespace is gone'
      : undefined
  }

  async #once(key: string, create: () => Promise<KubeObject>): Promise<KubeObject> {
    let creation = this.#creations.get(key)
    if (creation === undefined) {
      creation = create().finally(() => this.#creations.delete(key))
      this.#creations.set(key, creation)
    }
    return creation
  }

  /** Updates the labels and annotations that the rules give the host namespace of a tenant namespace. */
  async applyRules({ tenant, rules, isolation }: NamespaceOwner, namespace: string): Promise<void> {
    if (tenant.placement.mode === 'single') return
    const host = this.#host.informers.Namespace.get('', tenant.placement.namespace(namespace))
    if (host?.metadata.labels?.[labels.cluster] !== tenant.uid || host.metadata.deletionTimestamp !== undefined) return
    const patch = diffNamespaceMetadata(rules, isolation.podSecurity, host.metadata)
    if (patch === undefined) return
    // The record of the keys is valid only for the version that the patch was computed from.
    const metadata = { ...patch, resourceVersion: host.metadata.resourceVersion }
    await this.#host.patch(resources.namespaces, host, 'merge', { metadata })
  }

  async #create({ tenant, rules, isolation }: NamespaceOwner, namespace: string, name: string): Promise<KubeObject> {
    const fromRules = buildNamespaceMetadata(rules, isolation.podSecurity)
    const object: KubeObject = {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: {
        name,
        labels: { ...fromRules.labels, [labels.managedBy]: MANAGED_BY_VALUE, [labels.cluster]: tenant.uid },
        annotations: {
          ...fromRules.annotations,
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
      const existing = await this.#host.client.get(resources.namespaces, name)
      if (
        existing.metadata.labels?.[labels.cluster] !== tenant.uid ||
        existing.metadata.deletionTimestamp !== undefined
      )
        throw error
      return existing
    }
  }

  async #createAccount({ tenant }: NamespaceOwner, namespace: string): Promise<KubeObject> {
    const account: KubeObject = {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: {
        name: tenant.placement.account,
        namespace,
        labels: { [labels.managedBy]: MANAGED_BY_VALUE, [labels.cluster]: tenant.uid },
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
   * Deletes the host namespace if the tenant namespace is gone and nothing is left in it. Returns the milliseconds
   * after which to call again, if that is needed.
   */
  async deleteIfUnused(session: NamespaceOwner, namespace: string): Promise<number | undefined> {
    const { placement, uid } = session.tenant
    if (placement.mode === 'single') return undefined
    const host = this.#host.informers.Namespace.get('', placement.namespace(namespace))
    if (host === undefined || host.metadata.deletionTimestamp !== undefined) return undefined
    const needed = (): boolean =>
      session.namespaces.get('', namespace) !== undefined || !this.#host.isNamespaceEmpty(host.metadata.name!)
    if (needed() || (this.#nextInspection.get(host.metadata.uid!) ?? 0) > this.#steady()) return undefined
    if (this.#inspecting.has(uid)) return 1000
    this.#inspecting.add(uid)
    try {
      if (await this.#foreignObjects.existIn(host)) {
        this.#nextInspection.set(host.metadata.uid!, this.#steady() + REINSPECT_AFTER_MS)
        return undefined
      }
      if (!needed() && !session.stopped) await this.#host.delete(resources.namespaces, host)
      return undefined
    } finally {
      this.#inspecting.delete(uid)
    }
  }

  /** Drops the state of a deleted host object. */
  forgetHostObject(object: KubeObject): void {
    this.#nextInspection.delete(object.metadata.uid!)
  }
}
