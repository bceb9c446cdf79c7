/**
 * Which manager works on a virtual cluster, where several are on one host: the VirtualCluster names the namespace of that
 * manager's Lease, and changes hands only once that has run out.
 *
 * Who takes one over writes its own name there and then looks at the Lease once more; who comes back renews its Lease and
 * then looks at the names. So one of the two sees the other, and writes nothing.
 */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import { installedIn } from '../api/install-crd.ts'
import { holderOf, LEASE, lifetime, type Lease, type Tenure } from './elector.ts'
import { MANAGER, type VirtualCluster } from '../api/virtual-cluster.ts'

interface Observed {
  readonly version: string
  /** When it was first seen so. */
  readonly since: number
}

/** Milliseconds for which an answer about the installation serves others that are new as well. */
const FRESH = 1000

export class Claims {
  readonly #host: Client
  readonly #tenure: Tenure
  /** Leases of others, by namespace. */
  readonly #observed = new Map<string, Observed>()
  #installed: { readonly since: number; readonly where: Promise<string | undefined> } | undefined

  constructor(host: Client, tenure: Tenure) {
    this.#host = host
    this.#tenure = tenure
  }

  /** What to write on a VirtualCluster to take it. */
  get own(): string {
    return this.#tenure.namespace
  }

  /** `free`: it may be taken. `other`: look again when a Lease would have run out. */
  async whose(object: VirtualCluster): Promise<'own' | 'free' | 'other'> {
    const named = object.metadata.annotations?.[MANAGER]
    if (named === this.own) return 'own'
    // New ones are for the manager that was installed, not for one that somebody started beside it.
    const holder = named ?? (object.status === undefined ? await this.#installation() : undefined)
    return holder === undefined || holder === this.own || !(await this.#works(holder)) ? 'free' : 'other'
  }

  /** Whether the manager that one was taken from has come back meanwhile. */
  async returned(holder: string): Promise<boolean> {
    const before = this.#observed.get(holder)
    const lease = await this.#read(holder)
    return lease === 'hidden' || (holderOf(lease) !== undefined && lease?.metadata.resourceVersion !== before?.version)
  }

  /** Many are created at once, and ask the same. */
  #installation(): Promise<string | undefined> {
    const now = this.#tenure.steady()
    if (this.#installed === undefined || now - this.#installed.since >= FRESH) {
      const asked = { since: now, where: installedIn(this.#host) }
      this.#installed = asked
      asked.where.catch(() => {
        if (this.#installed === asked) this.#installed = undefined
      })
    }
    return this.#installed.where
  }

  async #works(namespace: string): Promise<boolean> {
    const lease = await this.#read(namespace)
    // Who may not look at it may not take anything from it.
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
