/** The only manager of a SQLite store or of a store in memory. It holds every shard for as long as it is the leader. */
import type { Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Store } from '../../store/contract.ts'
import { LeaderElector, type Candidate } from '../leader-election/elector.ts'
import { ApiPorts } from '../ports/api-ports.ts'
import { KeyspaceEntries } from '../state/registry-entries.ts'
import { REGISTRY_KEYSPACE } from '../state/registry.ts'
import type { CoordinatorCallbacks, PodCoordinator, Rights } from './coordinator.ts'
import { HeldShards, type Workload } from './held-shards.ts'
import { SHARD_COUNT } from './shards.ts'

export interface SoleManagerOptions extends CoordinatorCallbacks {
  readonly host: Client
  readonly store: Store
  /** The address to listen on. */
  readonly address: string
  readonly leaseSeconds?: number | undefined
  /** See LeaderElectorOptions. A store in memory would not outlast the restart. */
  readonly endsAtRestore?: boolean
  readonly clock: Clock
  readonly log: Log
}

export class SoleManager implements PodCoordinator {
  readonly name = undefined
  readonly leadership: LeaderElector
  readonly registry = new KeyspaceEntries()
  readonly ports: ApiPorts
  readonly shards: HeldShards
  readonly peerAddresses = new Set<string>()
  readonly #store: Store
  readonly #onEnd: CoordinatorCallbacks['onEnd']
  readonly #closed = new AbortController()

  constructor({
    host,
    store,
    address,
    leaseSeconds,
    endsAtRestore = false,
    clock,
    log,
    onReturn,
    onEnd,
  }: SoleManagerOptions) {
    this.#store = store
    this.#onEnd = onEnd
    this.leadership = new LeaderElector({
      host,
      clock,
      ...(leaseSeconds !== undefined && { seconds: leaseSeconds }),
      log,
      endsAtRestore,
      onReturn,
      onLost(reason) {
        log.error(`${reason}: this manager is no longer the leader and stops`)
        onEnd(reason)
      },
    })
    this.shards = new HeldShards({ clock, log, signal: this.#closed.signal })
    this.ports = new ApiPorts({
      id: '',
      address,
      log,
      isShared: false,
      registry: this.registry,
      route: (cluster) => this.shards.workload.route(cluster),
      mayServe: () => true,
      readServeMs: () => Infinity,
      refresh: () => Promise.resolve(),
      announce: () => Promise.resolve(),
    })
  }

  async join(candidate: Candidate, signal: AbortSignal): Promise<void> {
    await this.leadership.acquire(candidate, signal)
    await this.registry.attach(await this.#store.open(REGISTRY_KEYSPACE))
    this.ports.router.open()
  }

  /** No other process can open the store, so the data in memory stays current. */
  readRights(): Rights {
    return { leaderMs: this.leadership.leaderMs, serveMs: Infinity }
  }

  activate(workload: Workload): Promise<void> {
    this.shards.workload = workload
    this.shards.add(Array.from({ length: SHARD_COUNT }, (_, shard) => shard))
    return this.shards.started()
  }

  async leave(): Promise<void> {}

  close(): Promise<void> {
    this.#closed.abort()
    void this.ports.router.closePorts()
    this.ports.router.destroyConnections()
    return this.leadership.release()
  }

  evict(reason: string): void {
    this.#onEnd(reason)
  }

  async abandonStart(): Promise<'exit'> {
    return 'exit'
  }
}
