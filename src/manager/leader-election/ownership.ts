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
import { installedIn } from '../api/install-crd.ts'
import { holderOf, LEASE, lifetime, type Lease, type Tenure } from './elector.ts'
import { MANAGER, type VirtualCluster } from '../api/virtual-cluster.ts'

interface Observed {
  readonly version: string
  /** When this version was first observed, on the monotonic clock. */
  readonly since: number
}

/** How long the installation's namespace is cached. */
const FRESH = 1000

export class Claims {
  readonly #host: Client
  readonly #tenure: Tenure
  /** The Leases of other managers, by namespace. */
  readonly #observed = new Map<string, Observed>()
  #installed: { readonly since: number; readonly where: Promise<string | undefined> } | undefined

  constructor(host: Client, elector: Tenure) {
    this.#host = host
    this.#tenure = elector
  }

  /** The annotation value that names this manager as the owner. */
  get own(): string {
    return this.#tenure.namespace
  }

  /** `free`: this manager may claim the VirtualCluster. `other`: the caller should check again after a lease duration. */
  async whose(object: VirtualCluster): Promise<'own' | 'free' | 'other'> {
    const named = object.metadata.annotations?.[MANAGER]
    if (named === this.own) return 'own'
    // A new VirtualCluster belongs to the installed manager, not to one that was started in addition.
    const holder = named ?? (object.status === undefined ? await this.#installation() : undefined)
    return holder === undefined || holder === this.own || !(await this.#works(holder)) ? 'free' : 'other'
  }

  /** Whether the previous owner has renewed its Lease since the takeover was decided. */
  async returned(holder: string): Promise<boolean> {
    const before = this.#observed.get(holder)
    const lease = await this.#read(holder)
    return lease === 'hidden' || (holderOf(lease) !== undefined && lease?.metadata.resourceVersion !== before?.version)
  }

  /** The result is cached, because many VirtualClusters are often created at once. */
  #installation(): Promise<string | undefined> {
    const now = this.#tenure.steady()
    if (this.#installed === undefined || now - this.#installed.since >= FRESH) {
      const lookup = { since: now, where: installedIn(this.#host) }
      this.#installed = lookup
      lookup.where.catch(() => {
        if (this.#installed === lookup) this.#installed = undefined
      })
    }
    return this.#installed.where
  }

  async #works(namespace: string): Promise<boolean> {
    const lease = await this.#read(namespace)
    // A manager whose Lease cannot be read counts as active.
    if (lease === 'hidden') return true
    const version = lease?.metadata.resourceVersion ?? ''
    let observed = this.#observed.get(namespace)
    if (observed?.version !== version)
      this.#observed.set(namespace, (observed = { version, since: this.#tenure.steady() }))
    if (lease === undefined || holderOf(lease) === undefined) return false
    return this.#tenure.steady() - observed.since < lifetime(lease)
  }

  async #read(namespace: string): Promise<Lease | undefined | 'hidden'> {
    try {
      return await this.#host.get<Lease>(resources.leases, LEASE, { namespace })
    } catch (error) {
      if (isReason(error, 'NotFound')) return undefined
      if (isReason(error, 'Forbidden')) return 'hidden'
      throw error
    }
  }
}
