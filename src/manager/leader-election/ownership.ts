/**
 * Decides which manager owns a VirtualCluster when several run on one host. An annotation names the namespace of the
 * owner's Lease, and ownership changes only after that Lease has expired.
 *
 * A manager that takes over writes the annotation and then reads the Lease again. A manager that returns renews its
 * Lease and then reads the annotations. So at least one of the two sees the other and backs off.
 */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import { getInstallationNamespace } from '../api/install-crd.ts'
import { getHolder, MANAGER_LEASE_NAME, getLeaseDurationMs, type Lease, type Leadership } from './elector.ts'
import { MANAGER_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import { hasPhase } from '../api/readiness.ts'

interface Observed {
  readonly version: string
  /** When this version was first observed, on the monotonic clock. */
  readonly since: number
}

/** How long the installation's namespace is cached. */
const INSTALLATION_CACHE_MS = 1000

export class ClusterOwnership {
  readonly #host: Client
  readonly #leadership: Leadership
  /** The Leases of other managers, by namespace. */
  readonly #observed = new Map<string, Observed>()
  #installed: { readonly since: number; readonly where: Promise<string | undefined> } | undefined

  constructor(host: Client, leadership: Leadership) {
    this.#host = host
    this.#leadership = leadership
  }

  /** The annotation value that names this manager as the owner. */
  get identity(): string {
    return this.#leadership.namespace
  }

  /** `free`: this manager may claim the VirtualCluster. `other`: the caller should check again after a lease duration. */
  async getOwner(object: VirtualCluster): Promise<'own' | 'free' | 'other'> {
    const named = object.metadata.annotations?.[MANAGER_ANNOTATION]
    if (named === this.identity) return 'own'
    // A new VirtualCluster belongs to the installed manager, not to one that was started in addition.
    const holder = named ?? (hasPhase(object) ? undefined : await this.#installation())
    return holder === undefined || holder === this.identity || !(await this.#isActive(holder)) ? 'free' : 'other'
  }

  /** Whether the previous owner has renewed its Lease since the takeover was decided. */
  async hasReturned(holder: string): Promise<boolean> {
    const before = this.#observed.get(holder)
    const lease = await this.#read(holder)
    return lease === 'hidden' || (getHolder(lease) !== undefined && lease?.metadata.resourceVersion !== before?.version)
  }

  /** The result is cached, because many VirtualClusters are often created at once. */
  #installation(): Promise<string | undefined> {
    const now = this.#leadership.steady()
    if (this.#installed === undefined || now - this.#installed.since >= INSTALLATION_CACHE_MS) {
      const lookup = { since: now, where: getInstallationNamespace(this.#host) }
      this.#installed = lookup
      lookup.where.catch(() => {
        if (this.#installed === lookup) this.#installed = undefined
      })
    }
    return this.#installed.where
  }

  async #isActive(namespace: string): Promise<boolean> {
    const lease = await this.#read(namespace)
    // A manager whose Lease cannot be read counts as active.
    if (lease === 'hidden') return true
    const version = lease?.metadata.resourceVersion ?? ''
    let observed = this.#observed.get(namespace)
    if (observed?.version !== version)
      this.#observed.set(namespace, (observed = { version, since: this.#leadership.steady() }))
    if (lease === undefined || getHolder(lease) === undefined) return false
    return this.#leadership.steady() - observed.since < getLeaseDurationMs(lease)
  }

  async #read(namespace: string): Promise<Lease | undefined | 'hidden'> {
    try {
      return await this.#host.get<Lease>(resources.leases, MANAGER_LEASE_NAME, { namespace })
    } catch (error) {
      if (isReason(error, 'NotFound')) return undefined
      if (isReason(error, 'Forbidden')) return 'hidden'
      throw error
    }
  }
}
