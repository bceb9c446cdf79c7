/**
 * The only owner of the API server ports. A cluster has its port from its first start until its deletion, whatever runs
 * behind it, so no connection is refused while a control plane starts, stops or moves.
 */
import type { ApiProxy } from '../../cluster/contract.ts'
import { candidatePorts } from '../../cluster/startup/ports.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'
import { PortClaims } from './claims.ts'
import { Router, type RouterOptions } from './router.ts'

/** A claimed candidate costs only a lookup, so the range can fill up almost completely. */
const MAX_CANDIDATES = 10_000
const MAX_FAILED_BINDS = 20
/** Moves a candidate into the ephemeral range, where an outgoing connection may take it while no manager runs. */
const OVERFLOW_OFFSET = 20_000

export interface ApiPortsOptions extends RouterOptions, Pick<ApiProxy, 'mayServe'> {
  readonly registry: RegistryEntries
  /** Resolves when the other replicas know of a new claim. */
  announce(): Promise<void>
}

export class ApiPorts {
  readonly router: Router
  readonly claims: PortClaims
  readonly #options: ApiPortsOptions

  constructor(options: ApiPortsOptions) {
    this.#options = options
    this.router = new Router(options)
    this.claims = new PortClaims(options.registry, (port, cluster) => {
      if (cluster === undefined) this.router.closePort(port)
      else if (options.isShared) void this.router.listen(port, cluster)
    })
  }

  /**
   * Listens on the cluster's port, or on a new one if that is taken.
   * @param findPrevious returns the port that the clients of a cluster without a claim know, or 0
   */
  async open(cluster: string, findPrevious: () => Promise<number>): Promise<ApiProxy> {
    let failures = 0
    for (const port of listCandidates(this.claims.getPort('api', cluster) ?? (await findPrevious()))) {
      if (this.#isForeign(port, cluster)) continue
      if (await this.#take(port, cluster)) return { port, mayServe: this.#options.mayServe }
      if (++failures === MAX_FAILED_BINDS) break
    }
    throw new Error(
      `the API server of virtual cluster ${cluster} cannot listen on ${this.#options.address}: no free port was found; check --address and the limit of open files`,
    )
  }

  /** Listens before the cluster's first reconciliation, so that a client can have it started first. It never picks a port. */
  async reopen(cluster: string, previous: number): Promise<void> {
    const port = this.claims.getPort('api', cluster) ?? previous
    if (port > 0 && !this.#isForeign(port, cluster)) await this.#take(port, cluster)
  }

  /** Fails the connections of a cluster that does not run. Its number stays reserved. */
  refuse(cluster: string): void {
    const port = this.claims.getPort('api', cluster)
    // A replica keeps listening, because the cluster may start at another one.
    if (port !== undefined && !this.#options.isShared) this.router.closePort(port)
    this.router.wake()
  }

  #isForeign(port: number, cluster: string): boolean {
    if (this.claims.getPort('api', cluster) === port) return false
    return this.claims.isClaimed(port) || (this.router.getCluster(port) ?? cluster) !== cluster
  }

  async #take(port: number, cluster: string): Promise<boolean> {
    const { claims, router } = this
    try {
      if (!(await router.listen(port, cluster))) return false
      if (claims.getPort('api', cluster) === port) return true
      if (!(await claims.claim('api', cluster, port))) return false
      await this.#options.announce()
      return true
    } finally {
      if (!claims.isClaimed(port)) router.closePort(port)
    }
  }
}

function* listCandidates(previous: number): Generator<number> {
  yield* candidatePorts(previous, Math.random, MAX_CANDIDATES)
  for (const port of candidatePorts(0, Math.random, MAX_CANDIDATES)) yield port + OVERFLOW_OFFSET
}
