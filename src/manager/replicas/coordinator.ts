/**
 * How a manager gets its virtual clusters: as the only manager of its store (sole.ts), or as a replica (replica.ts). A worker
 * gets a part of them from its supervisor, which is one of the two (link/worker-coordinator.ts).
 */
import type { IngressHostOwnershipOptions } from '../../syncer/lifecycle/ingress-hosts.ts'
import type { Candidate, Leadership } from '../leader-election/elector.ts'
import type { ApiPorts } from '../ports/api-ports.ts'
import type { Shutdown } from '../shutdown.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'
import type { HeldShards, Workload } from './held-shards.ts'

export interface CoordinatorCallbacks {
  /** Called when leadership resumes after a lapse, before any write. */
  onReturn(): Promise<void>
  /** Called when this manager may no longer serve. */
  onEnd(reason: string): void
}

/** `shared`: it runs shards. `isolated`: it runs the suspects of an exit. `dedicated`: it runs one cluster. */
export type WorkerKind = 'shared' | 'isolated' | 'dedicated'

export interface WorkerIdentity {
  /** A number for a shared worker, `isolated`, or the `namespace/name` of its only cluster. */
  readonly name: string
  readonly kind: WorkerKind
}

/** For how long a manager keeps its rights without another heartbeat. */
export interface Rights {
  /** The right to write to the host. */
  readonly leaderMs: number
  /** The right to serve requests from memory. */
  readonly serveMs: number
}

/** The methods from `activate` to `close` are called in the order in which they are declared. */
export interface Coordinator {
  /** The value of `status.replica`. */
  readonly name: string | undefined
  /** Set in a worker process. */
  readonly worker?: WorkerIdentity
  /** Set in a worker process: the clusters that need a worker of their own, for which there is no memory. */
  readonly unplaced?: ReadonlySet<string>
  /** Set in a worker process. */
  readonly claimHostNames?: IngressHostOwnershipOptions['claim']
  readonly leadership: Leadership
  /** Empty until the manager has joined the host. */
  readonly registry: RegistryEntries
  readonly ports: ApiPorts
  readonly shards: HeldShards
  /** Further addresses at which clients reach the clusters, which every certificate must name. */
  readonly peerAddresses: ReadonlySet<string>
  readRights(): Rights
  /** Starts taking shards. Resolves when the virtual clusters of the first ones are queued. */
  activate(workload: Workload): Promise<void>
  /**
   * Hands all shards over, and waits until no client needs this manager. Does nothing if no other can take them.
   * @param isInEndpoints whether clients reach this manager through EndpointSlices
   */
  leave(isInEndpoints: boolean): Promise<void>
  /** Frees the remaining shards. Their virtual clusters must have been stopped. */
  close(): Promise<void>
  /** Ends the right to serve, because the store has another writer or has lost writes. */
  evict(reason: string): void
  /** Called after the first start has failed. Returns `retry` after an eviction, and otherwise lets the process exit. */
  abandonStart(): Promise<'retry' | 'exit'>
}

/** The coordinator of the process that owns the Lease and the store. */
export interface PodCoordinator extends Coordinator {
  /** Acquires the right to write. It precedes `activate`. @throws LeaseHeldError */
  join(candidate: Candidate, signal: AbortSignal): Promise<void>
}

/** How a manager gets its rights: from the host (supervisor/join.ts), or from its supervisor. */
export interface Member<C extends Coordinator = Coordinator> {
  readonly coordinator: C
  /**
   * Resolves when the manager may write.
   * @param reportExits called once VirtualClusters can be written, to report what earlier processes could not
   * @throws LeaseHeldError if a manager with a different data directory holds the Lease
   */
  join(shutdown: Shutdown, reportExits: () => Promise<unknown>): Promise<void>
}
