/**
 * The calls between a manager and the pod or child process of a dedicated control plane. The same link has the messages of
 * host-messages.ts and of a remote store. docs/development/internals.md#engines explains the design.
 *
 * During an upgrade a manager and a pod are of different releases, so fields and methods may only be added.
 */
import type { Amounts } from '../../../apiserver/cluster-quota/contract.ts'
import type { Http2Implementation } from '../../../apiserver/transport/http2-implementation.ts'
import type { RestoreSource } from '../../../cluster/backup/restore.ts'
import type { KubernetesOptions } from '../../../cluster/contract.ts'
import type { Usage } from '../../../store/usage.ts'
import type { Activity, ControlPlaneSpec } from '../engine.ts'
import type { Grant } from '../../memory/grant.ts'
import type { SharedSettings } from '../options.ts'

/** The name of the installation's PodTemplate. */
export const POD_TEMPLATE_NAME = 'tenantry-control-plane'
/** On the PodTemplate: where the images of kube-apiserver and kube-controller-manager come from. */
export const REGISTRY_ANNOTATION = 'tenantry.dev/kubernetes-registry'
export const DEFAULT_REGISTRY = 'registry.k8s.io'
/** On the PodTemplate: the user ID of a pod with those images, unless the host assigns one. */
export const USER_ANNOTATION = 'tenantry.dev/kubernetes-user'
/**
 * `link` is for this protocol, `clients` for the connections that the manager forwards, and `api` for those of its syncer. They
 * adjoin the ports of the DNS pods, so that one firewall rule covers all.
 */
export const POD_PORTS = { link: 10_996, clients: 10_997, api: 10_998 } as const
/** Holds `ca.crt`, `tls.crt` and `tls.key`. */
export const IDENTITY_DIRECTORY = '/var/run/tenantry'
/** The volume that the containers of a pod with kube-apiserver share. */
export const SHARED_DIRECTORY = '/var/run/kubernetes'
/** The file descriptor of the link in a child process. */
export const CHILD_LINK_FD = 4

export type ProcessPorts = Readonly<Record<'clients' | 'api', number>>

export interface WireSpec extends Omit<ControlPlaneSpec, 'authentication' | 'proxy' | 'incoming'> {
  /** A validated AuthenticationConfiguration. */
  readonly authentication?: object
}

export function encodeSpec({
  authentication,
  proxy: _proxy,
  incoming: _incoming,
  ...spec
}: ControlPlaneSpec): WireSpec {
  return { ...spec, ...(authentication && { authentication: authentication.config }) }
}

export interface StartRequest {
  readonly spec: WireSpec
  readonly settings: SharedSettings
  /** The port on which the manager accepts the cluster's connections. */
  readonly port: number
  readonly http2: Http2Implementation
  readonly serviceRange: string | undefined
  /** For a cluster without `spec.storeLimit`. */
  readonly storeLimitBytes: number
  /** See `PodCalls.limitMemory`. */
  readonly maxMemoryBytes: number
  /** @default the limit of the pod's cgroup */
  readonly memoryLimitBytes: number | undefined
  /** Present with `spec.kubernetes`. */
  readonly programs?: KubernetesOptions['programs'] | undefined
  /** The pod fetches the backup with `ManagerCalls.readBackup`. */
  readonly incoming: Omit<RestoreSource, 'file' | 'done'> | undefined
  /** For a child process, which shares the manager's memory limit and files. */
  readonly local?: { readonly grant: Grant; readonly auditDir: string; readonly backupFile: string | undefined }
}

/** PEM. The manager formats the kubeconfig, because a kubeconfig can name commands to run. */
export interface AdminCredentials {
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

export interface Started {
  readonly outcome: 'started'
  readonly admin: AdminCredentials
  /** Absent from a pod whose release cannot rotate credentials. */
  readonly credentialsVersion?: string | undefined
  /** See authn/engine.ts. */
  readonly engineKey: string
  /** Signs the connections to the port `clients`: see ports/peer-link.ts. */
  readonly forwardKey: string
  /** The manager reads them only from a child process. */
  readonly ports?: ProcessPorts
}

export type StartResponse = Started | { readonly outcome: 'stale' | 'too-large' }

/** What the manager calls in the pod. */
export interface PodCalls {
  /** Stops the control plane of any other link first. The control plane runs until `stop`, or until the link closes. */
  start(request: StartRequest): Promise<StartResponse>
  /** Returns false if the settings need a restart. */
  configure(spec: WireSpec): Promise<boolean>
  /** Bounds the data to what the manager's syncer has room for. */
  limitMemory(maxMemoryBytes: number): void
  /** Replaces `limitMemory` for a child process. */
  setGrant(grant: Grant): void
  getRevision(): Promise<number>
  /** See `Load.busyShare`. The pod of an earlier release lacks this method. */
  sampleBusyShare(): Promise<number | undefined>
  /** See `ControlPlane.readQuotaUsage`. The pod of an earlier release lacks this method. */
  readQuotaUsage(): Promise<Amounts | undefined>
  /** See ProxiedConnections. A connection has the id that the manager has forwarded it with. */
  drain(): Promise<void>
  redirect(connections: readonly string[]): Promise<void>
  /**
   * Resolves after the last commit, and in an earlier release without a value. The pod closes the link when its last connection
   * has closed.
   */
  stop(): Promise<Pick<Activity, 'idleMs' | 'requests'> | undefined>
}

/** What the pod calls in the manager. The manager trusts no argument. */
export interface ManagerCalls {
  /** Returns base64, which is empty at the end. */
  readBackup(offset: number): Promise<string>
  finishRestore(): Promise<void>
  writeAudit(line: string): void
  reportUsage(usage: Usage): void
  /** The certificates were renewed and stored. */
  reportRenewal(admin?: AdminCredentials): void
}
