/** The VirtualCluster resource of the host: `tenantry.dev/v1alpha1`. */
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'
import type { IsolationPolicy } from '../../syncer/policy/isolation.ts'
import type { WithdrawnRules } from '../../syncer/policy/withdrawn-rules.ts'
import type { EngineStatus } from './auto-engine.ts'
import type { BackupSpec, BackupStatus } from './backup.ts'
import type { DeletionBlock } from './deletion.ts'
import type { DnsSpec, DnsStatus } from './dns.ts'
import type { ForkSource, ForkStatus } from './fork.ts'
import type { InitSpec, InitStatus } from './init.ts'
import type { TextSource } from './key-reference.ts'
import type { ProxySpec } from './expose-proxy.ts'
import type { KubeconfigSecretSpec } from './kubeconfig-secrets.ts'
import type { KubernetesSpec, UpstreamServer } from './kubernetes.ts'
import type { QuarantineStatus } from './quarantine.ts'
import type { ExpiryStatus } from './ttl.ts'
import type { NextSleep, SleepSpec } from './sleep.ts'
import type { LifecycleStatus } from './lifecycle.ts'
import type { WorkerChoice } from './worker.ts'

export interface VirtualClusterSpec {
  /** The VirtualClusterClass that supplies what this spec does not set, or '' for none. @default the default class */
  readonly className?: string
  /**
   * `packed` runs the control plane in the manager's process, `dedicated` in its own pod or process. `auto` is dedicated
   * while the virtual cluster is busy or large.
   */
  readonly engine: 'packed' | 'dedicated' | 'auto'
  /** `dedicated` gives the syncer and a packed control plane a worker process of their own. @default 'shared' */
  readonly worker?: WorkerChoice
  /** Runs unmodified kube-apiserver and kube-controller-manager, always in a dedicated control plane. @default the own API server */
  readonly kubernetes?: KubernetesSpec
  /** The resources of a dedicated control plane's pod. Each amount replaces that of the installation. */
  readonly controlPlaneResources?: {
    readonly requests?: Readonly<Record<string, string | number>>
    readonly limits?: Readonly<Record<string, string | number>>
  }
  /** Where namespaced objects live on the host. Immutable. */
  readonly placement: 'namespaces' | 'single'
  /** Where pods run: on the host's nodes, on nodes that join the virtual cluster, or on both. Immutable. @default 'shared' */
  readonly nodes?: 'shared' | 'own' | 'mixed'
  /** Which host nodes the tenant sees: those that run its pods, or all. Immutable. */
  readonly nodeView: 'needed' | 'all'
  /** The cluster's own IPv4 range of cluster IPs. Needs `isolation.services: node`. Immutable. @default the host's */
  readonly serviceCIDR?: string
  /** The cluster's share of the syncer relative to other tenants, from 1 to 100. */
  readonly weight: number
  /** The time after which the virtual cluster is deleted, such as `72h` or `7d`. @default 'never' */
  readonly ttl?: string
  /** Keeps the virtual cluster from being deleted and from expiring. @default that of the class, else false */
  readonly deletionProtection?: boolean
  /** Each new value replaces the admin kubeconfig and revokes the earlier ones. */
  readonly credentialsVersion?: string
  /** How much data the virtual cluster may store, as a quantity. @default the manager's `--store-limit` */
  readonly storeLimit?: string
  /** The virtual cluster whose objects this one starts with. @default it starts empty */
  readonly from?: ForkSource
  /** Stops the pods and then the API server. All objects and volumes are kept. @default false */
  readonly paused?: boolean
  /** When the cluster pauses by itself, until something wakes it. @default never */
  readonly sleep?: SleepSpec
  /**
   * An apiserver.config.k8s.io/v1 AuthenticationConfiguration without `apiVersion` and `kind`: JWT issuers and
   * anonymous access.
   */
  readonly authentication?: object
  /** Refers to a complete AuthenticationConfiguration document. Mutually exclusive with `authentication`. */
  readonly authenticationFrom?: TextSource
  /**
   * The https URL that service account tokens name as their issuer. `{name}` and `{namespace}` stand for those of the
   * VirtualCluster. @default https://kubernetes.default.svc.cluster.local
   */
  readonly serviceAccountIssuer?: string
  readonly audit?: {
    /** An audit.k8s.io/v1 Policy. `apiVersion` and `kind` are optional. */
    readonly policy: object
  }
  /** How pods are isolated on the host: a profile, and settings that override parts of it. */
  readonly isolation?: Partial<IsolationPolicy> & {
    /** @default the manager's default profile, which is `shared` unless set */
    readonly profile?: 'shared' | 'sandboxed' | 'dedicated' | 'trusted'
  }
  /** Host rules for this virtual cluster. Each replaces the manager's rule of the same name. */
  readonly rules?: Partial<HostRules>
  readonly dns?: DnsSpec
  /** Manifests and Helm charts that are applied before the cluster is Ready. */
  readonly init?: InitSpec
  /** Further Secrets with the admin kubeconfig, such as those for Flux and Argo CD. */
  readonly kubeconfigSecrets?: readonly KubeconfigSecretSpec[]
  /** Backups on a schedule. @default none */
  readonly backup?: BackupSpec
  /** How the API server is exposed outside the host cluster. At most one method may be set. */
  readonly expose?: {
    readonly loadBalancer?: {
      readonly class?: string
      readonly annotations?: StringMap
      readonly sourceRanges?: readonly string[]
      /** @default 443 */
      readonly port?: number
      /** A DNS name of the load balancer. @default its assigned address */
      readonly host?: string
    }
    readonly nodePort?: {
      /** @default a port that the host assigns */
      readonly port?: number
      /** A DNS name or address of the nodes. @default the address of a ready node */
      readonly host?: string
    }
    readonly ingress?: {
      readonly host: string
      readonly class?: string
      readonly annotations?: StringMap
      /** The port of the ingress controller. @default 443 */
      readonly port?: number
      /** With `proxy`: the Secret with the certificate for `host`. @default the controller's own certificate */
      readonly tlsSecret?: string
    }
    readonly gateway?: {
      readonly host: string
      readonly name: string
      readonly namespace?: string
      readonly section?: string
      /** The port of the Gateway's listener. @default 443 */
      readonly port?: number
    }
    /** TLS terminates before the API server, and kubeconfigs have a token. @default TLS is passed through */
    readonly proxy?: ProxySpec
    /** Additional DNS names and IP addresses for the serving certificate. */
    readonly names?: readonly string[]
  }
}

/** The fields of a spec that a class supplies. */
export type ClassDefaults = Partial<Omit<VirtualClusterSpec, 'className'>>

/** A version of a VirtualClusterClass. */
export interface AppliedClass {
  readonly name: string
  readonly uid: string
  /** The last generation that the virtual cluster has taken as a whole. */
  readonly generation: number
  /** Whether the virtual cluster got the class because it was the default class. */
  readonly default?: boolean
  /** The class's `defaults`, with its `rules`. With `heldBack`, the other fields are those of a later generation. */
  readonly defaults: ClassDefaults
  /** Identifies the settings of the spec that last ran with this version. */
  readonly specDigest?: string
  /** The fields, or keys such as `sleep.afterIdle`, that keep their earlier values because the cluster cannot take the new ones. */
  readonly heldBack?: readonly string[]
  /** Identifies the spec's own values in the fields of `heldBack`. */
  readonly heldBackDigest?: string
  /** The fields or keys that have changed while the cluster was paused or asleep, until it runs with them. */
  readonly unserved?: readonly string[]
}

export interface Condition {
  /**
   * `Limited`: the manager is namespace-scoped, and the message lists the restrictions. `Renewed`: certificates were
   * renewed, and the message gives the expiry of older kubeconfigs.
   */
  readonly type:
    | 'Ready'
    | 'Synced'
    | 'SpecValid'
    | 'Exposed'
    | 'Limited'
    | 'Renewed'
    | 'StorePressure'
    | 'RulesApplied'
    | 'ClassApplied'
    | 'DnsApplied'
    | 'Initialized'
    | 'KubeconfigsWritten'
    | 'BackedUp'
    | 'Quarantined'
    | 'ControlPlanePod'
    | 'ServicesShared'
    | 'PodRangesKnown'
    | 'ClaimsLost'
    | 'VersionApplied'
    | 'EngineChosen'
    | 'WorkerApplied'
  readonly status: 'True' | 'False' | 'Unknown'
  readonly reason: string
  readonly message: string
  readonly lastTransitionTime: string
  readonly observedGeneration: number
}

/** `Waiting`: for a backup, for memory, or for a decision of the host administrator (see LOST_STATE_ANNOTATION). */
export type Phase = 'Pending' | 'Running' | 'Pausing' | 'Paused' | 'Sleeping' | 'Waiting' | 'Failed' | 'Terminating'

/** A field of the spec whose edit has no effect, because the spec is invalid. */
export interface UnappliedField {
  readonly name: string
  /** Absent if the field is in force as if the spec left it out. */
  readonly inForce?: unknown
}

export interface VirtualClusterStatus {
  readonly phase: Phase
  /**
   * True until a manager has looked for the default class. Managers of earlier releases take the CRD's default status for
   * that of a known cluster, and assign no class. They keep this field, so a later manager catches up.
   */
  readonly classPending?: boolean
  /** The URL of the API server, such as `https://127.0.0.1:40123`. */
  readonly endpoint?: string
  /** The URL on the manager's machine, if `endpoint` is an exposed address and no Service of the host has endpoints. */
  readonly localEndpoint?: string
  /** The manager replica that serves the cluster: the name of its pod, or else its address. Absent on SQLite. */
  readonly replica?: string
  /** With `spec.engine: auto`: the engine that has last served, and why. */
  readonly engine?: EngineStatus
  /** The Kubernetes version, such as `v1.37.1`. */
  readonly version?: string
  /** The kube-apiserver that has last served the cluster. Absent with the own API server. */
  readonly kubernetes?: UpstreamServer
  /** The Kubernetes version that has written the data of a fork or a backup, until the first start. */
  readonly dataVersion?: string
  /** While the last valid spec stays in force: the fields in which it differs from the spec. */
  readonly unappliedFields?: readonly UnappliedField[]
  /** While the last valid spec stays in force: the fields that take part in the problem that SpecValid reports. */
  readonly invalidFields?: readonly string[]
  /** The value of the annotation `tenantry.dev/accept-version` for which a rejected or held-back move waits. */
  readonly awaitedVersion?: string
  /** The Secret in the same namespace that holds the admin kubeconfig under the key `kubeconfig`. */
  readonly kubeconfigSecret?: string
  readonly state?: {
    /** A revision that the state has reached. A state with a lower revision is an outdated copy. */
    readonly revision: number
    /** Whether the state is kept only in memory and is lost when the manager exits. */
    readonly volatile?: boolean
  }
  readonly expiry?: ExpiryStatus
  /** Why the manager keeps the virtual cluster although the object was deleted. */
  readonly deletionBlocked?: DeletionBlock
  /** The last `spec.credentialsVersion` that was applied. */
  readonly credentialsVersion?: string
  /** The version of the class that is in force. */
  readonly class?: AppliedClass
  /** The copy that `spec.from` has requested. */
  readonly fork?: ForkStatus
  /** The effective isolation settings. */
  readonly isolation?: IsolationPolicy
  /** Current usage of `isolation.quota`. */
  readonly used?: StringMap
  /** Stored data and its limit, as quantities. */
  readonly store?: { readonly used: string; readonly limit: string }
  /** Running pods that the current, stricter isolation settings would reject. @default 0 */
  readonly outdatedPods?: number
  /** The number of objects that the quota or the limits keep off the host. */
  readonly heldBackObjects?: number
  /** The number of objects that are not on the host for any cause, or whose latest change is not. @default 0 */
  readonly unsyncedObjects?: number
  /** The mean time that recent changes waited to be synced to the host. Updated only when it doubles or halves. */
  readonly waitMilliseconds?: number
  /** The effective host rules that differ from the defaults. */
  readonly rules?: Partial<HostRules>
  /** Former rules whose kinds may still have objects on the host. They grant nothing. */
  readonly withdrawnRules?: WithdrawnRules
  readonly dns?: DnsStatus
  readonly backup?: BackupStatus
  readonly lifecycle?: LifecycleStatus
  readonly nextSleep?: NextSleep
  readonly nextWake?: NextSleep
  readonly init?: InitStatus
  /** The exits of a manager for which this cluster is blamed. Removing the field lifts a quarantine. */
  readonly quarantine?: QuarantineStatus
  readonly observedGeneration?: number
  readonly conditions?: readonly Condition[]
}

export interface VirtualCluster extends KubeObject {
  spec: VirtualClusterSpec
  status?: VirtualClusterStatus
}

export const FINALIZER = 'tenantry.dev/virtual-cluster'

/** The id of the virtual cluster's state, by which a recreated VirtualCluster finds its data. */
export const STATE_ANNOTATION = 'tenantry.dev/state'

/**
 * A restore that recreates a cluster writes the state id of the backup. The manager replaces it with RESERVED_STATE if it grants
 * the id, and removes the annotation if it does not, or once the cluster has data.
 */
export const SAVED_STATE_ANNOTATION = 'tenantry.dev/saved-state'
export const RESERVED_STATE = 'reserved'

/**
 * `discard` continues with the data that is present after a loss, and deletes all other synced objects from the host, except
 * for claims and snapshots. The manager removes the annotation once it is applied, or at once if the status reports no such incident.
 */
export const LOST_STATE_ANNOTATION = 'tenantry.dev/lost-state'

/** The namespace of the owning manager's Lease. Without this annotation, any manager may claim the VirtualCluster. */
export const MANAGER_ANNOTATION = 'tenantry.dev/manager'

/**
 * Requests a backup or a restore, as `backup:HASH` or `restore:HASH`. HASH is the SHA-256 of the token that the client
 * presents at the endpoint in BACKUP_ENDPOINT_ANNOTATION.
 */
export const TRANSFER_ANNOTATION = 'tenantry.dev/transfer'

/** Where the manager listens for the requested transfer: a `BackupEndpoint` as JSON. */
export const BACKUP_ENDPOINT_ANNOTATION = 'tenantry.dev/transfer-door'

/**
 * Has a new value for each accepted upload, and stays until no upload remains to be restored. Only the manager writes it,
 * whereas any concurrent client replaces TRANSFER_ANNOTATION.
 */
export const RESTORING_ANNOTATION = 'tenantry.dev/restoring'

/** The backup that the manager has restored last, as `identifyBackup` names it. A repeated restore of several clusters skips it. */
export const RESTORED_BACKUP_ANNOTATION = 'tenantry.dev/restored-backup'

/**
 * The hash of the spec with which a restore has created the VirtualCluster, before the host added its defaults. No client
 * removes it, so it keeps the cluster from starting without its backup.
 */
export const RESTORED_SPEC_ANNOTATION = 'tenantry.dev/restored-spec'

/** The namespace of the installation that an object belongs to. */
export const INSTALLATION_ANNOTATION = 'tenantry.dev/installation'

/** The name must leave room for the names of host objects that are derived from it. */
export const MAX_NAME_LENGTH = 40

/** The key of the kubeconfig in its Secret. */
export const KUBECONFIG_KEY = 'kubeconfig'
/** With `spec.expose.proxy`, the key of a kubeconfig with the admin certificate, for the address behind the proxy. */
export const DIRECT_KUBECONFIG_KEY = 'direct-kubeconfig'

/** Names the Cluster API Cluster whose control plane this VirtualCluster is. */
export const CLUSTER_NAME_LABEL = 'cluster.x-k8s.io/cluster-name'

/** With the Cluster API, `NAME-kubeconfig` is reserved for the Secret in the Cluster API's own format. */
export function kubeconfigSecretName({ name, labels }: KubeObject['metadata']): string {
  return labels?.[CLUSTER_NAME_LABEL] === undefined ? `${name!}-kubeconfig` : `${name!}.kubeconfig`
}

/** Holds a random value in place of the kubeconfig, to authorize the backup of a copy that has never started. */
export const getTransferSecretName = ({ name, uid }: KubeObject['metadata']): string => `${name!}.transfer-${uid!}`
