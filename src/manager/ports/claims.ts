/** Gives each port to one virtual cluster in the registry, so that a cluster keeps its ports when it stops or moves. */
import type { ServiceRole } from '../networking/host-services.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'

/** The key ends with the port, and the value is `ROLE NAMESPACE/NAME`. */
const PREFIX = 'tenantry.internal/ports//'
const ROLES: readonly ServiceRole[] = ['api', 'dns']

const toClaimant = (role: ServiceRole, cluster: string): string => `${role} ${cluster}`

export class PortClaims {
  readonly #registry: RegistryEntries
  readonly #claimants = new Map<number, string>()
  readonly #ports = new Map<string, number>()

  /** @param onApiPort called when an API server's port is claimed, and without a cluster when it is released */
  constructor(registry: RegistryEntries, onApiPort: (port: number, cluster: string | undefined) => void) {
    this.#registry = registry
    registry.follow((key, claimant) => {
      if (!key.startsWith(PREFIX)) return
      const port = Number(key.slice(PREFIX.length))
      const before = this.#claimants.get(port)
      if (before !== undefined && this.#ports.get(before) === port) this.#ports.delete(before)
      if (claimant === undefined) this.#claimants.delete(port)
      else {
        this.#claimants.set(port, claimant)
        this.#ports.set(claimant, port)
      }
      const [role, cluster] = claimant?.split(' ') ?? []
      onApiPort(port, role === 'api' ? cluster : undefined)
    })
  }

  getPort(role: ServiceRole, cluster: string): number | undefined {
    return this.#ports.get(toClaimant(role, cluster))
  }

  isClaimed(port: number): boolean {
    return this.#claimants.has(port)
  }

  /** Replaces the cluster's previous claim. Resolves with false if the port belongs to another cluster. */
  async claim(role: ServiceRole, cluster: string, port: number): Promise<boolean> {
    const claimant = toClaimant(role, cluster)
    if (this.#ports.get(claimant) === port) return true
    await this.#registry.update((read) =>
      read(PREFIX + port) === undefined ? [...this.#listRemovals([claimant]), [PREFIX + port, claimant]] : [],
    )
    return this.#ports.get(claimant) === port
  }

  release(cluster: string): Promise<void> {
    return this.#registry.update(() => this.#listRemovals(ROLES.map((role) => toClaimant(role, cluster))))
  }

  #listRemovals(claimants: readonly string[]): (readonly [string, undefined])[] {
    return claimants.flatMap((claimant) => this.#ports.get(claimant) ?? []).map((port) => [PREFIX + port, undefined])
  }
}
