/**
 * Decides between workers that grant overlapping host names at the same moment. A claim only has to last until the watch of
 * every worker shows the host object, which holds the names from then on: see syncer/lifecycle/ingress-hosts.ts.
 */
import { indexKeys, lookupKeys, overlaps, type HostPattern } from '../../syncer/resources/publishing/host-names.ts'
import type { HostNameClaim } from '../link/protocol.ts'

const CLAIM_DURATION_MS = 10_000
/** A tenant with more claims loses its oldest ones. The age of the host objects then settles a tie. */
const MAX_CLAIMS_PER_TENANT = 256

interface Claim {
  readonly worker: string
  readonly tenant: string
  readonly pattern: HostPattern
  readonly expiresAt: number
}

export class HostNameClaims {
  readonly #steady: () => number
  /** Oldest first. */
  readonly #all = new Set<Claim>()
  readonly #byKey = new Map<string, Set<Claim>>()
  readonly #byTenant = new Map<string, Set<Claim>>()

  constructor(steady: () => number) {
    this.#steady = steady
  }

  /** Grants all names, or returns one that a tenant of another worker has just claimed. A worker decides among its own tenants. */
  claim(worker: string, { tenant, patterns }: HostNameClaim): string | undefined {
    const now = this.#steady()
    for (const claim of this.#all) {
      if (claim.expiresAt > now) break
      this.#remove(claim)
    }
    const isRival = (other: Claim, wanted: HostPattern): boolean =>
      other.worker !== worker && other.tenant !== tenant && overlaps(wanted, other.pattern)
    const taken = patterns.find((wanted) =>
      lookupKeys(wanted.name).some((key) =>
        this.#byKey
          .get(key)
          ?.values()
          .some((other) => isRival(other, wanted)),
      ),
    )
    if (taken !== undefined) return taken.name
    for (const pattern of patterns) this.#add({ worker, tenant, pattern, expiresAt: now + CLAIM_DURATION_MS })
    return undefined
  }

  #add(claim: Claim): void {
    this.#all.add(claim)
    for (const key of indexKeys(claim.pattern.name)) addToGroup(this.#byKey, key, claim)
    const own = addToGroup(this.#byTenant, claim.tenant, claim)
    if (own.size > MAX_CLAIMS_PER_TENANT) this.#remove(own.values().next().value!)
  }

  #remove(claim: Claim): void {
    this.#all.delete(claim)
    for (const key of indexKeys(claim.pattern.name)) removeFromGroup(this.#byKey, key, claim)
    removeFromGroup(this.#byTenant, claim.tenant, claim)
  }
}

function addToGroup(groups: Map<string, Set<Claim>>, key: string, claim: Claim): Set<Claim> {
  const group = groups.get(key) ?? new Set()
  groups.set(key, group.add(claim))
  return group
}

function removeFromGroup(groups: Map<string, Set<Claim>>, key: string, claim: Claim): void {
  const group = groups.get(key)
  if (group?.delete(claim) === true && group.size === 0) groups.delete(key)
}
