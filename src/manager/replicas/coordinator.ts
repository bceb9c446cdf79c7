/** How a manager gets its virtual clusters: as the only manager of its store (sole.ts), or as a replica (replica.ts). */
import type { Candidate, Leadership } from '../leader-election/elector.ts'
import type { ApiPorts } from '../ports/api-ports.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'
import type { HeldShards, Workload } from './held-shards.ts'

export interface CoordinatorCallbacks {
  /** Called when leadership resumes after a lapse, before any write. */
  onReturn(): Promise<void>
  /** Called when this manager may no longer serve. */
  onEnd(reason: string): void
}

/** The methods from `join` to `close` are called in the order in which they are declared. */
export interface Coordinator {
  /** The value of `status.replica`. */
  readonly name: string | undefined
  readonly leadership: Leadership
  /** Empty until `join` has resolved. */
  readonly registry: RegistryEntries
  readonly ports: ApiPorts
  readonly shards: HeldShards
  /** Further addresses at which clients reach the clusters, which every certificate must name. */
  readonly peerAddresses: ReadonlySet<string>
  /** Acquires the right to write. @throws LeaseHeldError */
  join(candidate: Candidate, signal: AbortSignal): Promise<void>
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
