/**
 * What a supervisor and its workers say to each other. Both run the same program, so nothing here is a stored format.
 * Calls and commits share one pipe. Node's IPC channel carries only sockets, because each one delays the messages behind it.
 */
import type { HostPattern } from '../../syncer/resources/publishing/host-names.ts'
import type { OtherWorkers, WorkerTotals } from '../memory/shares.ts'
import type { ForwardedConnection } from '../ports/router.ts'
import type { Rights, WorkerIdentity } from '../replicas/coordinator.ts'
import type { Unit } from '../replicas/held-shards.ts'
import type { EntryChanges } from '../state/registry-entries.ts'

export const WORKER_LINK_FD = 4
/** A worker reports its memory and renews its rights at least this often. */
export const HEARTBEAT_INTERVAL_MS = 1000

/** What a worker knows about the rest of the manager. */
export interface Surroundings {
  /** See `Coordinator.peerAddresses`. */
  readonly peerAddresses: readonly string[]
  /** The clusters that need a worker of their own, for which there is no memory. */
  readonly unplaced: readonly string[]
  readonly others: OtherWorkers
}

export interface WorkerStart extends WorkerIdentity {
  readonly supervisorPid: number
  /** The name of the replica, if there may be others. */
  readonly replica: string | undefined
  /** The namespace of the Lease. */
  readonly namespace: string
  readonly leaseDurationMs: number
  /** The whole registry, oldest first. */
  readonly entries: EntryChanges
  readonly surroundings: Surroundings
  /** The settings of the manager, which the supervisor only passes on. */
  readonly settings: unknown
}

export interface MemoryReport extends WorkerTotals {
  /** The resident memory that the worker needs with its present data. */
  readonly grantBytes: number
}

export interface Renewal extends Rights {
  /** How often leadership has lapsed and resumed. */
  readonly returns: number
}

/** A registry update. It applies only if the entries that it has read are unchanged. */
export interface Proposal {
  readonly reads: EntryChanges
  readonly changes: EntryChanges
}

/** Host names that a worker is about to write to the host, under the rule `exclusiveHosts`. */
export interface HostNameClaim {
  /** The state id. */
  readonly tenant: string
  readonly patterns: readonly HostPattern[]
}

export interface SupervisorCalls {
  /** @param isUrgent whether a write waits, so that a lapsed Lease must be renewed first */
  renew(isUrgent: boolean): Promise<Renewal>
  /** Also the heartbeat. Unlike a renewal, it never waits for a reply. */
  reportMemory(report: MemoryReport): void
  /** Resolves with the current values of the entries that have changed, or with none once the changes are durable. */
  propose(proposal: Proposal): Promise<EntryChanges>
  listen(target: { readonly port: number; readonly cluster: string }): Promise<boolean>
  closePort(target: { readonly port: number; readonly cluster: string }): void
  /** See `ApiPortsOptions.announce`. */
  announce(nothing: undefined): Promise<void>
  /** See `HostNameClaims.claim`. */
  claimHostNames(claim: HostNameClaim): string | undefined
  /** The worker can take clusters. */
  reportReady(nothing: undefined): void
  /** The start has failed, and the worker exits. */
  reportFailure(message: string): void
}

/** The calls that decide which clusters a worker serves. */
export interface AssignmentCalls {
  /** See `HeldShards.add`. Resolves when the clusters are queued. */
  take(assignment: { readonly units: readonly Unit[]; readonly elsewhere: readonly string[] }): Promise<void>
  /** Starts a cluster again as a part of its shard. */
  rejoin(cluster: string): Promise<void>
  /** Resolves with true when another process may take the unit, and with false for a cluster that is pinned. */
  release(unit: Unit): Promise<boolean>
  listPinned(shards: readonly number[]): number[]
  /** See `RouteWorker.admit`. */
  admit(cluster: string): Promise<boolean>
  enqueue(cluster: string): void
  settled(cluster: string): Promise<void>
  drainForwardedBy(replica: string): Promise<void>
  applyEntries(changes: EntryChanges): void
}

export interface ProcessCalls {
  /** The first call. */
  start(start: WorkerStart): void
  setSurroundings(surroundings: Surroundings): void
  /** Resolves with the pieces of a scrape. */
  renderMetrics(nothing: undefined): Promise<string[]>
  /** The worker exits afterwards. @param withdraws whether it removes the pod's addresses from the EndpointSlices */
  stop(withdraws: boolean): void
}

export type WorkerCalls = AssignmentCalls & ProcessCalls

/** Comes with a socket on the IPC channel. */
export interface PassedConnection {
  readonly cluster: string
  readonly forwarded?: ForwardedConnection | undefined
}
