/** Gives each port to one virtual cluster in the registry, so that a cluster keeps its ports when it stops or moves. */
import type { ServiceRole } from '../networking/host-service-identity.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'

/** The key ends with the port, and the value is `ROLE NAMESPACE/NAME`. */
const PREFIX = 'tenantry.internal/ports//'
/** The ports of the activator that one virtual cluster can have. */
export const MAX_TRAFFIC_PORTS = 16
/** Many times the ports that can be released while a node still has an old endpoint. */
const MAX_REMEMBERED_RELEASES = 2000

type PortRole = ServiceRole | `traffic-${number}`

export const TRAFFIC_ROLES = Array.from({ length: MAX_TRAFFIC_PORTS }, (_, slot): PortRole => `traffic-${slot}`)
const ROLES: readonly PortRole[] = ['api', 'dns', ...TRAFFIC_ROLES]

type Claimant = readonly [role: PortRole, cluster: string]

export class PortClaims {
  /**
   * Whether an EndpointSlice on the host sends the connections of somebody else to the port.
   * @param trafficOf the cluster that wants the port for the activator
   */
  isPublished: (port: number, trafficOf?: string) => boolean = () => false
  readonly #registry: RegistryEntries
  /** The activator's last released ports, oldest first. */
  readonly #released = new Set<number>()
  readonly #claimants = new Map<number, Claimant>()
  /** By role and cluster. V8 interns each key that is looked up, and most clusters have only one of the roles. */
  readonly #ports = new Map<PortRole, Map<string, number>>()

  /** @param onApiPort called when an API server's port is claimed, and without a cluster when it is released */
  constructor(registry: RegistryEntries, onApiPort: (port: number, cluster: string | undefined) => void) {
    this.#registry = registry
    registry.follow((key, value) => {
      if (!key.startsWith(PREFIX)) return
      const port = Number(key.slice(PREFIX.length))
      const before = this.#claimants.get(port)
      if (before !== undefined && this.getPort(...before) === port) this.#ports.get(before[0])!.delete(before[1])
      if (value === undefined) {
        if (before?.[0].startsWith('traffic-')) this.#released.add(port)
        if (this.#released.size > MAX_REMEMBERED_RELEASES) this.#released.delete(this.#released.values().next().value!)
        this.#claimants.delete(port)
        return onApiPort(port, undefined)
      }
      const [role, cluster] = value.split(' ') as [PortRole, string]
      this.#claimants.set(port, [role, cluster])
      this.#ports.set(role, (this.#ports.get(role) ?? new Map<string, number>()).set(cluster, port))
      onApiPort(port, role === 'api' ? cluster : undefined)
    }, PREFIX)
  }

  getPort(role: PortRole, cluster: string): number | undefined {
    return this.#ports.get(role)?.get(cluster)
  }

  listTrafficPorts(cluster: string): number[] {
    return TRAFFIC_ROLES.flatMap((role) => this.getPort(role, cluster) ?? [])
  }

  /** The ports to which nodes and ingress controllers may still send a tenant's application traffic, oldest first. */
  get released(): ReadonlySet<number> {
    return this.#released
  }

  isClaimed(port: number): boolean {
    return this.#claimants.has(port)
  }

  /** Replaces the cluster's previous claim. Resolves with false if the port belongs to another cluster. */
  async claim(role: PortRole, cluster: string, port: number): Promise<boolean> {
    if (this.getPort(role, cluster) === port) return true
    if (this.isPublished(port, TRAFFIC_ROLES.includes(role) ? cluster : undefined)) return false
    await this.#registry.update((read) =>
      read(PREFIX + port) === undefined
        ? [...this.#listRemovals([role], cluster), [PREFIX + port, `${role} ${cluster}`]]
        : [],
    )
    return this.getPort(role, cluster) === port
  }

  release(cluster: string): Promise<void> {
    return this.#registry.update(() => this.#listRemovals(ROLES, cluster))
  }

  #listRemovals(roles: readonly PortRole[], cluster: string): (readonly [string, undefined])[] {
    return roles.flatMap((role) => this.getPort(role, cluster) ?? []).map((port) => [PREFIX + port, undefined])
  }
}
