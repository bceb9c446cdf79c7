/**
 * Engines: what can be a virtual cluster's control plane. Manager, syncer and CLI know
 * only this.
 */
import type { Preparation } from '../../cluster/contract.ts'
import type { Readable } from 'node:stream'
import type { AuditPolicy } from '../../apiserver/audit/policy.ts'
import type { CheckedAuthentication } from '../../apiserver/authn/oidc/config.ts'
import type { Client } from '../../client/contract.ts'
import type { PodRules } from '../../syncer/policy/isolation.ts'
import type { Incoming } from '../../cluster/backup/restore.ts'
import type { About } from '../../cluster/backup/create.ts'
import type { Seen } from '../../cluster/storage/revision-check.ts'
import type { StoreStatus } from '../memory/status.ts'
import type { StateId } from '../api/ids.ts'
import type { ApiServerAddress } from '../networking/address.ts'

/** What an engine has to know to run a control plane. */
export interface ControlPlaneSpec {
  /** The id of its state, which stays when the VirtualCluster is made again: see identify.ts. */
  readonly uid: StateId
  readonly namespace: string
  readonly name: string
  /** Who is let in beside the tenant's own certificates and tokens. @default nobody */
  readonly authentication?: CheckedAuthentication
  /** What is logged of which requests. @default nothing */
  readonly audit?: AuditPolicy
  /** What its API server refuses of pods: see `guardOf`. */
  readonly pods: PodRules
  /** Names under which it is reached, for its certificate. */
  readonly names: readonly string[]
  /** Where its pods find it: the cluster IP of the service `kubernetes`. */
  readonly serviceIp: string
  /**
   * Its pods run on nodes of its own, which reach it at this address: unless it is `mixed`, the host and its syncer have no
   * part in it.
   * @default they are pods of the host
   */
  readonly ownNodes?: ApiServerAddress
  /** With `ownNodes`: whether only pods that stay at home are there, and the others on the host. @default false */
  readonly mixed?: boolean
  /** `spec.storeLimit`. @default the manager's */
  readonly storeLimit?: string | undefined
  /** What others have seen of its state. @default nothing */
  readonly seen?: Seen
  /** A backup that its state is made of first. @default its state as it is */
  readonly incoming?: Incoming
  /** The cluster resumes from a pause that began at this time, in milliseconds since the epoch. */
  readonly pausedAt?: number
}

/** A running control plane. */
export interface ControlPlane {
  /** Where clients and pods dial. */
  readonly endpoint: { readonly host: string; readonly port: number }
  /** Resolves when its state will be found again; until then nobody is told that it runs. @default it will be */
  readonly kept?: Promise<void>
  /** For the tenant's admin: another one after its certificates were renewed, see `onRenewal` of engines. */
  readonly kubeconfig: string
  /** As the syncer's identity. */
  readonly client: Client
  /** One more with the same identity, which whoever asks for it closes. */
  newClient(): Client
  /** As the tenant's admin. */
  readonly admin: Client
  /**
   * Does something before the tenant's first request is answered: when that comes, or at once after it. It replaces what
   * was said before. @default at once
   */
  beforeUse?(prepare: Preparation): Promise<void>
  /** How much it stores, for its status. */
  describeStore(): StoreStatus
  /** Newest revision of its state. */
  revision(): Promise<number>
  /** All its state as it is now, as a file. */
  backup(about: About): Readable
}

/**
 * Guarantees:
 *  1. `ensure` is idempotent: the same uid gives the same state and, as far as the machine allows, the same endpoint,
 *     also after a restart of everything.
 *  2. `remove` forgets all state of a uid; an unknown uid is fine.
 */
export interface Engine {
  /** Ids of the states that it keeps. */
  kept(): Promise<readonly StateId[]>
  /** A new one on the host is about to be asked for: what needs no more than its id may begin. @default nothing does */
  expect?(uid: StateId): void
  /** @throws OutdatedError; Undecided if its data does not fit into memory */
  ensure(spec: ControlPlaneSpec): Promise<ControlPlane>
  /**
   * Authentication or audit of a running control plane have changed. False: it was ended for that, and the next
   * `ensure` starts it with them.
   */
  configure(spec: ControlPlaneSpec): Promise<boolean>
  /** The state of one that does not run, as a file. */
  backup(uid: StateId, about: About): AsyncIterable<Uint8Array> | Promise<AsyncIterable<Uint8Array>>
  /** Ends one control plane; its state stays. */
  stop(uid: StateId): Promise<void>
  remove(uid: StateId): Promise<void>
  /** Ends all control planes; their state stays. */
  close(): Promise<void>
}
