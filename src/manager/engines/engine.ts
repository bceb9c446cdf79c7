/** The interface of an engine, which runs control planes. The reconciler and the CLI depend only on this interface. */
import type { Amounts } from '../../apiserver/cluster-quota/contract.ts'
import type { ApiProxy, Preparation, ProxiedConnections } from '../../cluster/contract.ts'
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import type { AuditPolicy } from '../../apiserver/audit/policy.ts'
import type { CheckedAuthentication } from '../../apiserver/authn/oidc/config.ts'
import type { Client } from '../../client/contract.ts'
import type { TokenGrant } from '../../cluster/authentication/kubeconfig-tokens.ts'
import type { RestoreSource } from '../../cluster/backup/restore.ts'
import type { BackupMetadata } from '../../cluster/backup/create.ts'
import type { IgnoredClients, WorkReport } from '../../apiserver/http/activity.ts'
import type { ObservedRevision } from '../../cluster/storage/revision-check.ts'
import type { StoreStatus } from '../memory/status.ts'
import type { Load } from '../lifecycle/auto-engine.ts'
import type { EngineName } from '../api/auto-engine.ts'
import type { UpstreamServer } from '../api/kubernetes.ts'
import type { ConditionUpdate } from '../api/reasons.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import type { StateId } from '../api/ids.ts'
import type { ApiServerAddress } from '../networking/address.ts'
import type { PodRules } from '../../syncer/resources/pod/guard.ts'

/** The settings of one control plane. A new field must be JSON, because other processes receive it (remote/protocol.ts). */
export interface ControlPlaneSpec {
  /** The state id, which stays the same when the VirtualCluster is recreated. See state/identify.ts. */
  readonly stateId: StateId
  readonly namespace: string
  readonly name: string
  readonly engine: EngineName
  /** Needs the engine `dedicated`, and applies only at a start. @default the own API server */
  readonly kubernetes?: UpstreamServer | undefined
  /** The pod that `Engine.place` has chosen. @default the control plane runs in the manager's pod */
  readonly pod?: string
  /** `spec.controlPlaneResources` */
  readonly resources?: VirtualClusterSpec['controlPlaneResources']
  /** Authenticators in addition to the cluster's own certificates and tokens. @default none */
  readonly authentication?: CheckedAuthentication
  /** @default the cluster-internal issuer */
  readonly serviceAccountIssuer?: string | undefined
  /** See ClusterOptions. It applies only at a start. */
  readonly credentialsVersion?: string | undefined
  /** The entries of `spec.kubeconfigSecrets` that have a limited token. @default none */
  readonly tokenGrants?: readonly TokenGrant[] | undefined
  /** `spec.sleep.ignoreClients` */
  readonly ignoredClients?: IgnoredClients | undefined
  /** @default no audit log */
  readonly audit?: AuditPolicy
  /** The rules by which the API server rejects pods (syncer/policy/isolation.ts). */
  readonly pods: PodRules
  /** The DNS names and IP addresses for the serving certificate. */
  readonly names: readonly string[]
  /** The cluster IP of the Service `default/kubernetes`. */
  readonly serviceIp: string
  /** `spec.serviceCIDR`. @default the host allocates cluster IPs */
  readonly serviceCidr?: string | undefined
  /**
   * The address at which the tenant's own nodes reach the API server. Unless `mixed` is set, nothing is synced to the
   * host.
   * @default all pods run on the host
   */
  readonly ownNodes?: ApiServerAddress
  /** With `ownNodes`: only pods that select the tenant's own nodes run there, and the others on the host. @default false */
  readonly mixed?: boolean
  /** The port on which the manager accepts the cluster's connections. Only a start needs it. */
  readonly proxy?: ApiProxy
  /** `spec.storeLimit`. @default the manager's */
  readonly storeLimit?: string | undefined
  /** The newest revision of the state that was observed outside the store. @default none */
  readonly seen?: ObservedRevision
  /** A backup to restore before the start. @default none */
  readonly incoming?: RestoreSource
  /** The cluster resumes from a pause that began at this time, in milliseconds since the epoch. */
  readonly pausedAt?: number
}

export interface StartSpec extends ControlPlaneSpec {
  /** Whether the cluster could run packed, so that its process must stay within the memory budget. @default false */
  readonly isOptional?: boolean
  /** Whether `engine: auto` has moved the cluster for its load, so that it gets a relay of its own. @default false */
  readonly isBusy?: boolean
  readonly proxy: ApiProxy
}

/** What decides whether a cluster may sleep or leave memory. The syncer's work is not included. */
export interface Activity extends WorkReport {
  /** The milliseconds since the last activity of a user, or since the start: see apiserver/http/activity.ts. */
  readonly idleMs: number
  readonly revision: number
}

/**
 * A running control plane. Disposal stops it and frees its memory account, its audit log and its loan of the keyspace, and
 * keeps its pod and its data. Disposal may be repeated. A small packed cluster keeps its account for as long as its data
 * stays in memory: see `StoredStates.release`.
 */
export interface ControlPlane extends AsyncDisposable {
  /** The address at which this manager accepts the cluster's connections. */
  readonly endpoint: { readonly host: string; readonly port: number }
  /** Serves the connections of `ControlPlaneSpec.proxy`. */
  readonly connections: ProxiedConnections
  /** Moves an unread connection of `ControlPlaneSpec.proxy` to the control plane's process, out of the proxy's control. */
  readonly adopt?: ((socket: Socket) => void) | undefined
  /** The name of the pod that runs the control plane. @default the manager's pod */
  readonly pod?: string | undefined
  /** Resolves when the state is durable. The cluster is not reported as running before. @default already durable */
  readonly kept?: Promise<void>
  /**
   * Resolves with the cause if the control plane ends or fails before `handOver` or the disposal. The caller then disposes
   * of it, and starts another one after a delay.
   */
  readonly exited: Promise<string>
  /** The admin kubeconfig. */
  readonly kubeconfig: string
  /** The value that the control plane has started with. */
  readonly credentialsVersion?: string | undefined
  /** Whether a request of `client` would start the control plane or load its data. @default false */
  readonly isDormant?: boolean
  /** A client with the syncer's identity. With `startsLazily`, reading this property starts the API server. */
  readonly client: Client
  /** Creates another client with the syncer's identity. The caller must close it. */
  readonly newClient: () => Client
  /** A client with the identity of the tenant's administrator. */
  readonly admin: Client
  /** Applies changed settings. After `restart`, the caller must dispose of this control plane and start another one. */
  configure(spec: ControlPlaneSpec): Promise<'applied' | 'restart'>
  /**
   * Takes a bounded time, never rejects and loads no data. A control plane that does not respond has 0 in every field. `idleMs`
   * and `requests` stay valid after the disposal.
   */
  activity(): Promise<Activity>
  /** Takes a bounded time, never rejects and loads no data. The first call only starts the measurement of `busyShare`. */
  sampleLoad(): Promise<Load>
  /**
   * Returns the usage that the cluster-wide quota is enforced with, whereas a tenant can replace the ResourceQuota that shows it.
   * Takes a bounded time, never rejects and loads no data. The usage of a dormant or unresponsive control plane is undefined.
   */
  readQuotaUsage(): Promise<Amounts | undefined>
  /** Registers a listener that is called when a renewal of the certificates has changed `kubeconfig`. */
  onRenewal(listener: () => void): void
  /**
   * With `startsLazily`: runs `prepare` before the tenant's first request is served, or immediately if one has been served.
   * It replaces a previously registered function, and runs again whenever the control plane returns to memory.
   */
  beforeUse?(prepare: Preparation): Promise<void>
  /** With `unloadsInPlace`: sets the listener that releases all users of `client` just before the data leaves memory. */
  onUnload?(listener: () => void): void
  /** With `unloadsInPlace`: makes a control plane that has left memory start soon, so that it notices a change on the host. */
  markOutdated?(): void
  /** Returns the size of the stored data, for the status. */
  describeStore(): StoreStatus
  /** Returns the newest revision of the state. */
  revision(): Promise<number>
  /** Streams a backup of the current state. */
  backup(about: BackupMetadata): Readable
  /**
   * Resolves after the last commit, when another replica may take the state. The caller must still dispose of the control
   * plane, which waits for its last connections. Only the next start in this process has to wait for that.
   */
  handOver(): Promise<void>
}

export interface PodChoice {
  /** The name of a pod that can run the control plane now, if there is one. */
  readonly pod: string | undefined
  readonly condition: ConditionUpdate
  /** Whether the pod is blocked because a program of Kubernetes rejects its settings. @default false */
  readonly hasRejectedFlags?: boolean
}

/** Why the programs of a Kubernetes version cannot run now. */
export interface MissingPrograms {
  readonly reason: 'Downloading' | 'VersionUnavailable'
  readonly message: string
  /** When the answer may differ. */
  readonly recheckMs: number
}

export interface EngineTraits {
  /** Whether the API server starts with the first request: see `ControlPlane.beforeUse`. */
  readonly startsLazily: boolean
  /** Whether an idle control plane frees its data without being disposed of: see `ControlPlane.onUnload`. */
  readonly unloadsInPlace: boolean
  /** How long before its work is due an unloaded cluster must start to load. */
  readonly leadMs: number
  /** The Kubernetes versions that the engine serves. */
  readonly versions: readonly string[]
}

/**
 * An engine keeps no record of its control planes. The caller holds them, and disposes of a state's control plane before it
 * starts the next one, in any engine. engine.suite.ts checks the guarantees:
 * 1. A state id always yields the same data and the same CA, in every engine.
 * 2. A start that fails holds nothing.
 * 3. A control plane commits nothing after `handOver` or its disposal.
 */
export interface Engine {
  readonly traits: EngineTraits
  /** Fills the engine's caches of the host. @param host writes only while this manager may */
  open(host: Client): Promise<void>
  /**
   * Creates or deletes the cluster's pods, and never waits for one. Yields undefined if the settings need none. It also
   * accepts settings that name another engine, and then deletes the pods that a change of the engine has left.
   * @param current the cluster's control plane in any engine, whose pod is kept
   */
  place(spec: ControlPlaneSpec, current: ControlPlane | undefined): Promise<PodChoice | undefined> | undefined
  /** Begins to get the programs for `ControlPlaneSpec.kubernetes`, and never waits. Yields undefined if a start needs no more. */
  prepare?(version: string): Promise<MissingPrograms | undefined> | undefined
  /** Yields why `start` would fail for lack of memory, if it would. See `StartSpec.isOptional`. */
  explainShortage?(stateId: StateId, isOptional: boolean): Promise<string | undefined>
  /** @throws StaleStateError; FlagsRejectedError; RecoveryRequiredError if the data does not fit into memory; the reason of `signal` */
  start(spec: StartSpec, signal: AbortSignal): Promise<ControlPlane>
  /** Deletes the pods of a state that does not run in this engine. It keeps the data, and accepts an unknown id. */
  vacate(stateId: StateId): Promise<void>
  /** Frees what all control planes share. It stops none of them. */
  close(): Promise<void>
}

export type Engines = Readonly<Record<EngineName, Engine>>
