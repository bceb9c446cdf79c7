/** Tracks what one Service write allocates from the pools. */
import type { Call } from '../../contract.ts'
import type { FieldError } from '../../../machinery/field.ts'
import { invalid } from '../../../machinery/field.ts'
import { errors } from '../../../machinery/status.ts'
import type { PortPool, ServiceIps } from './ip-pool.ts'
import { TAKEN } from './ip-pool.ts'

/** The allocations of one write. Only the first call of `commit` or `revert` takes effect. */
export interface Reservation {
  /** Requests the remaining allocations from the host cluster, once the object is valid. @throws StatusError */
  request?(call: Call): Promise<void>
  /** Confirms the write at this revision, and frees the values that the Service no longer needs. */
  commit(revision: number): void
  /** Frees the allocations of a write that did not happen. */
  revert(): void
}

/** The pools of a cluster's Service IPs and node ports. */
export interface Pools {
  readonly ips: ServiceIps
  readonly ports: PortPool
}

/** The port that a dry run returns for an automatic allocation: the next after the specified ones. */
function dummyPort(named: ReadonlySet<number>): number {
  return (named.size === 0 ? 32_768 : Math.max(0, ...named)) + 1
}

/** Allocates from the pools and records each allocation. */
export class AllocationDraft implements Reservation {
  readonly #pools: Pools
  readonly #name: string
  readonly #dryRun: boolean
  readonly #ips: string[] = []
  readonly #ports = new Set<number>()
  readonly #freeIps: string[] = []
  readonly #freePorts: number[] = []

  /** As upstream, a `dryRun` allocates no ports. A specified port only has to be free, even if it is out of range. */
  constructor(pools: Pools, name: string, dryRun: boolean) {
    this.#pools = pools
    this.#name = name
    this.#dryRun = dryRun
  }

  invalid(list: readonly FieldError[]): never {
    throw errors.invalid({ group: '', kind: 'Service' }, this.#name, list)
  }

  ip(wanted: string, formatted: readonly string[]): string {
    if (wanted === '') {
      const ip = this.#pools.ips.allocate()
      if (ip === undefined) {
        throw errors.internal(`failed to allocate a serviceIP for Service ${JSON.stringify(this.#name)}: range is full`)
      }
      this.#ips.push(ip)
      return ip
    }
    const why = this.#pools.ips.claim(wanted)
    if (why !== undefined)
      this.invalid([invalid('spec.clusterIPs', formatted, `failed to allocate IP ${wanted}: ${why}`)])
    this.#ips.push(wanted)
    return wanted
  }

  port(wanted: number | undefined, path: string): number {
    if (wanted === undefined || wanted === 0) {
      const port = this.#dryRun ? dummyPort(this.#ports) : this.#pools.ports.allocate()
      if (port === undefined) throw errors.internal('failed to allocate a nodePort: range is full')
      this.#ports.add(port)
      return port
    }
    const why = this.#claim(wanted)
    if (why !== undefined) this.invalid([invalid(path, wanted, why)])
    return wanted
  }

  healthPort(wanted: number | undefined): number {
    if (wanted === undefined || wanted === 0) return this.port(wanted, '')
    const why = this.#claim(wanted)
    if (why !== undefined) {
      throw errors.internal(`failed to allocate requested HealthCheck NodePort ${wanted}: ${why}`)
    }
    return wanted
  }

  #claim(port: number): string | undefined {
    if (this.#ports.has(port)) return undefined
    const { ports } = this.#pools
    const taken = this.#dryRun && ports.has(port) ? TAKEN : undefined
    const why = this.#dryRun ? taken : ports.claim(port)
    if (why === undefined) this.#ports.add(port)
    return why
  }

  free(ips: Iterable<string>, ports: Iterable<number>): void {
    this.#freeIps.push(...ips)
    this.#freePorts.push(...ports)
  }

  commit(): void {
    for (const ip of this.#freeIps) this.#pools.ips.release(ip)
    for (const port of this.#freePorts) this.#pools.ports.release(port)
  }

  revert(): void {
    for (const ip of this.#ips) this.#pools.ips.release(ip)
    if (!this.#dryRun) for (const port of this.#ports) this.#pools.ports.release(port)
  }
}
