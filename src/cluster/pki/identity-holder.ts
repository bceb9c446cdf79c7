/** The current identity of one cluster: it decides when certificates and keys are created, replaced and stored. */
import type { Range, Write } from '../../store/contract.ts'
import {
  createIssuerKey,
  getUsablePeriod,
  readIdentity,
  readNewIdentity,
  renewIdentity,
  rotateAdmin,
  withNames,
  writeIdentity,
  type ClusterIdentity,
  type IdentityOptions,
  type NewIdentity,
  type UsablePeriod,
} from './identity.ts'

export interface IdentityHolderOptions {
  /** The cluster's name in certificates. */
  readonly name: string
  /** The addresses for which the serving certificate is always valid. */
  readonly addresses: readonly string[]
  now(): number
}

interface OpenOptions {
  /** Whether a cluster that has never been used may keep a partial identity. */
  readonly isLazy: boolean
  readonly credentialsVersion: string | undefined
  readonly needsIssuerKey: boolean
}

interface Opened {
  /** Whether the keyspace holds nothing but a partial identity. */
  readonly isUnused: boolean
  /** Whether the identity of an unused cluster was created just now. */
  readonly isCreated: boolean
  /** Whether the identity differs from the stored one. */
  readonly isChanged: boolean
}

/** Changes apply in memory only, until {@link store} is called. */
export class IdentityHolder {
  /** The port that clients know, which is stored with the identity. */
  port = 0
  /** Further names for the serving certificate. They apply with {@link complete} and {@link applyNames}. */
  names: readonly string[]
  readonly #options: IdentityHolderOptions
  #identity!: NewIdentity
  #usablePeriod: UsablePeriod | undefined

  constructor(options: IdentityHolderOptions, names: readonly string[]) {
    this.#options = options
    this.names = names
  }

  get current(): NewIdentity {
    return this.#identity
  }

  /** The identity of a cluster that has been used, which is complete. */
  get used(): ClusterIdentity {
    return this.#identity as ClusterIdentity
  }

  /** When the certificates must be renewed, in milliseconds since the epoch. */
  get renewalDue(): number {
    const { start, end } = (this.#usablePeriod ??= getUsablePeriod(this.#identity))
    return this.#options.now() < start ? 0 : end
  }

  /** Whether the serving certificate of a used cluster lacks one of the names. */
  get lacksNames(): boolean {
    return this.names.some((name) => !this.used.server.addresses.includes(name))
  }

  /** Reads or creates the identity, and rotates the admin certificate if its version has changed. */
  async open(range: Range, { isLazy, credentialsVersion, needsIssuerKey }: OpenOptions): Promise<Opened> {
    const unused = isLazy ? readNewIdentity(range, this.#buildNaming()) : undefined
    const { identity: stored, changed } = unused ?? readIdentity(range, this.#buildNaming())
    this.#identity = rotateAdmin(stored, credentialsVersion, this.#options.now())
    if (needsIssuerKey && stored.issuerKey === undefined) this.setIssuerKey(await createIssuerKey())
    const isUnused = unused !== undefined
    return { isUnused, isCreated: isUnused && changed, isChanged: changed || this.#identity !== stored }
  }

  /** Reads the identity again and creates what an API server needs. Returns whether it differs from the stored one. */
  complete(range: Range): boolean {
    const { identity, changed } = readIdentity(range, this.#buildNaming())
    this.#identity = identity
    if (changed) this.#usablePeriod = undefined
    return changed
  }

  /** Reissues the serving certificate if it lacks one of the names. Returns whether it did. */
  applyNames(): boolean {
    const before = this.used
    this.#identity = withNames(before, this.#buildNaming())
    if (this.#identity === before) return false
    this.#usablePeriod = undefined
    return true
  }

  setIssuerKey(issuerKey: string): void {
    this.#identity = { ...this.#identity, issuerKey }
  }

  /** The renewal stays due if `publish` fails. */
  async renew(publish: () => Promise<void>): Promise<void> {
    this.#identity = renewIdentity(this.used, this.#buildNaming(this.used.server.addresses))
    await publish()
    this.#usablePeriod = undefined
  }

  /** Writes the identity and `more` in one transaction. */
  store(range: Range, more?: readonly Write[]): Promise<void> {
    return writeIdentity(range, { ...this.#identity, port: this.port }, more)
  }

  #buildNaming(names = this.names): IdentityOptions {
    const { name, addresses, now } = this.#options
    // A Set would intern the names of all clusters, which lengthens each major garbage collection.
    const distinct = [...addresses, ...names].filter((one, i, all) => all.indexOf(one) === i)
    return { name, addresses: distinct, now: now() }
  }
}
