/**
 * What a test has of a cluster. It runs in a process of its own, so that a test may wait synchronously (`execFileSync` of
 * kubectl), and on whatever Node and test runner there is.
 */
import type { Limit } from '../apiserver/admission/limit-ranger.ts'
import type { ReachOptions } from '../apiserver/dial/reach.ts'
import type {
  DeleteQuery,
  Informer,
  InformerOptions,
  ListQuery,
  Patch,
  Resource,
  WatchEvent,
  WatchQuery,
  Where,
  WriteQuery,
} from '../client/contract.ts'
import type { KubeObject, ObjectMeta } from '../machinery/object.ts'
import type { VirtualCluster, VirtualClusterSpec } from '../manager/api/virtual-cluster.ts'
import type { HostRules } from '../syncer/policy/host-rules.ts'

/** An object literal with the fields that the server may add. Interfaces and classes declare their own fields. */
type Extended<T> = T extends readonly (infer Item)[]
  ? ([Item] extends [never] ? KubeObject[string] : Extended<Item>)[]
  : T extends Record<string, unknown>
    ? { [Field in keyof T]: Extended<T[Field]> } & Record<string, KubeObject[string]>
    : T

/** The result of a write: the type `T` if the caller names or expects one, else the type of the object that was sent. */
type Written<T, Sent> = [T] extends [never]
  ? Sent extends Record<string, unknown>
    ? { metadata: ObjectMeta } & Extended<Sent> & Sent & KubeObject
    : Sent
  : T

/**
 * `T`: any type of a Kubernetes object, such as those of `kubernetes-types` and `@kubernetes/client-node`.
 *
 * A call on a single object that names no namespace uses `default`, or the namespace of an existing cluster's context.
 * When a write resolves, the informers of the same client show it.
 */
export interface Client {
  get<T extends object = KubeObject>(resource: Resource, name: string, where?: Where): Promise<T>
  list<T extends object = KubeObject>(resource: Resource, query?: ListQuery): Promise<List<T>>
  /** Ends without an error when the server ends it or `signal` fires. */
  watch<T extends object = KubeObject>(
    resource: Resource,
    query?: WatchQuery,
  ): AsyncIterable<WatchEvent<T & KubeObject>>
  /** With a subresource (`binding`, `eviction`, `token`), `name` says whose. */
  create<T extends object = never, Sent extends object = T | KubeObject>(
    resource: Resource,
    object: Sent,
    query?: WriteQuery & { readonly name?: string },
  ): Promise<Written<T, Sent>>
  update<T extends object = never, Sent extends object = T | KubeObject>(
    resource: Resource,
    object: Sent,
    query?: WriteQuery,
  ): Promise<Written<T, Sent>>
  /** The field manager of an apply patch is `tenantry` unless `query` names one. */
  patch<T extends object = KubeObject>(resource: Resource, name: string, patch: Patch, query?: WriteQuery): Promise<T>
  /** Answers the object if it still exists (finalizers, grace), else nothing. */
  delete(resource: Resource, name: string, query?: DeleteQuery): Promise<KubeObject | undefined>
  /** Without a namespace, this deletes the matching objects of all namespaces. */
  deleteCollection(
    resource: Resource,
    query?: DeleteQuery & { readonly labelSelector?: string; readonly fieldSelector?: string },
  ): Promise<void>
  /** Any path: discovery, version, health, logs. The body as text. */
  raw(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: string, signal?: AbortSignal): Promise<string>
  /** A cache of a resource with its changes, shared by those who ask for the same. */
  informer<T extends object = KubeObject>(resource: Resource, options?: InformerOptions): Informer<T & KubeObject>
  close(): Promise<void>
}

export interface List<T> {
  apiVersion: string
  kind: string
  metadata: { resourceVersion: string; continue?: string; remainingItemCount?: number }
  items: T[]
}

interface Definitions {
  /**
   * Files with CustomResourceDefinitions, or folders of such files (`.yaml`, `.yml`, `.json`): served when the promise
   * resolves. A warning names every file, subfolder and other object that is skipped.
   */
  readonly crds?: string | readonly string[]
}

export interface CreateClusterOptions extends Definitions {
  /** A cluster that is there, instead of a new one. It stays as it is at the end. */
  readonly existing?: {
    /** @default those of KUBECONFIG, else ~/.kube/config */
    readonly kubeconfig?: string
    /** @default the current one */
    readonly context?: string
  }
  /** Simulated nodes, ready when the promise resolves. @default 3 */
  readonly nodes?: number
  /**
   * Which control loops run: 'all', 'nodes' (only the simulated nodes, for a kube-controller-manager and kube-scheduler
   * beside it), 'none'. @default 'all'
   */
  readonly controllers?: 'all' | 'nodes' | 'none'
  /** 'sqlite' is durable, 'memory' ends with the process. @default 'memory' */
  readonly store?: 'sqlite' | 'memory'
  /** Directory for durable state. @default a temporary one, removed at the end */
  readonly dataDir?: string
  /** Port of the API server. @default a free one */
  readonly port?: number
  /**
   * Addresses that API servers of virtual clusters may call: for webhooks that run beside a test, `{ allowed:
   * ['127.0.0.0/8'] }`. @default none outside of this machine, and not its own ones
   */
  readonly reach?: ReachOptions
  /** What objects of virtual clusters may say to this one. @default `defaultRules` */
  readonly rules?: Partial<HostRules>
  /**
   * Receives each step (`info`), each request of the library's clients (`debug`), and the clusters' own messages.
   * @default warnings about files go to `process.emitWarning`
   */
  readonly log?: Log
}

export interface Log {
  debug(msg: string, fields?: Record<string, unknown>): void
  info(msg: string, fields?: Record<string, unknown>): void
  warn(msg: string, fields?: Record<string, unknown>): void
  error(msg: string, fields?: Record<string, unknown>): void
}

export interface User {
  readonly name: string
  /** @default none beside system:authenticated */
  readonly groups?: readonly string[]
}

/** Somebody with a client certificate, who may do what RBAC lets them. */
export interface AddedUser {
  readonly kubeconfig: string
  readonly client: Client
}

export interface TestCluster extends AsyncDisposable {
  /** As a member of system:masters; with an existing cluster, as its kubeconfig says. */
  readonly client: Client
  /** `https://127.0.0.1:40123` */
  readonly url: string
  /** The admin's, as text. */
  readonly kubeconfig: string
  addUser(user: User): Promise<AddedUser>
  /** Ends it; the same as leaving the block of `await using`. */
  close(): Promise<void>
}

/** A running control plane of a virtual cluster. */
export interface ControlPlane {
  readonly endpoint: { readonly host: string; readonly port: number }
  /** The tenant admin's, as text. */
  readonly kubeconfig: string
  /** Acts as the syncer's user. */
  readonly client: Client
  /** Acts as the tenant's admin. */
  readonly admin: Client
}

/** The syncer of a host. `uid` is the uid of a VirtualCluster. */
export interface Syncer {
  /** Does nothing: the syncer is already running. */
  start(): Promise<void>
  stop(): Promise<void>
  /** Always rejects: a tenant's client cannot be passed to another process. `tenantry/in-process` supports it. */
  add(tenant: object): Promise<void>
  /** Stops syncing a virtual cluster; its host objects stay. */
  remove(uid: string): void
  setWeight(uid: string, weight: number): void
  /** The virtual clusters that have objects on the host. */
  clustersOnHost(): Set<string>
  /** Deletes the host objects of a removed virtual cluster, and resolves when they are gone. */
  purge(uid: string, signal?: AbortSignal): Promise<void>
  /** Compares all tenant objects with their host objects once. */
  scan(): Promise<void>
  hostPod(
    uid: string,
    namespace: string,
    name: string,
  ): { readonly pod: KubeObject; readonly node: KubeObject | undefined } | undefined
  hostService(uid: string, namespace: string, name: string): KubeObject | undefined
  /** The number of queued changes: `down` to the host, `up` to the tenant. */
  waiting(direction: 'down' | 'up', uid?: string): number
}

/** The manager of a host: it runs a control plane for each VirtualCluster. */
export interface Manager {
  readonly syncer: Syncer
  /** Does nothing: the manager is already running. */
  start(): Promise<void>
  /** Stops all control planes; their data and their host objects stay. */
  stop(): Promise<void>
  /** The running control plane of the VirtualCluster with this uid. */
  controlPlane(uid: string): ControlPlane | undefined
  /** Reconciles a virtual cluster again as if its control plane had exited. */
  revisit(uid: string): void
}

/** The key of the method that creates a virtual cluster. Registered, so that `import` and `require` share it. */
export const virtual: unique symbol = Symbol.for('tenantry.virtual')

/** A cluster that can run virtual clusters. */
export interface HostCluster extends TestCluster {
  /** The manager, started by the first call or the first virtual cluster. */
  manager(): Promise<Manager>
  /** @internal */
  readonly [virtual]: (options: CreateVirtualClusterOptions) => Promise<TestVirtualCluster>
}

/** The class of what `createCluster` returns. All members are own properties, so that a host can be destructured. */
export const HostCluster = class {
  constructor(members: object) {
    Object.assign(this, members)
  }
} as new (members: HostCluster) => HostCluster

/** As in YAML, a quantity is a string or a number: `'500m'`, `0.5`. */
type Quantities = Readonly<Record<string, string | number>>

type Isolation = Omit<NonNullable<VirtualClusterSpec['isolation']>, 'quota' | 'limits'> & {
  /** As `spec.hard` of a ResourceQuota, summed over all namespaces. */
  readonly quota?: Quantities
  /** As `spec.limits` of a LimitRange, in every namespace. */
  readonly limits?: readonly { readonly [Field in keyof Limit]: Field extends 'type' ? string : Quantities }[]
}

export interface CreateVirtualClusterOptions extends Partial<Omit<VirtualClusterSpec, 'isolation'>>, Definitions {
  /** An isolation profile, and settings that override it. */
  readonly isolation?: Isolation
  /** Unique in its namespace. */
  readonly name: string
  /** Namespace of the VirtualCluster on the host. @default 'tenantry' */
  readonly namespace?: string
  /** The cluster to put it on. @default a new one that ends with it */
  readonly host?: HostCluster
}

export interface TestVirtualCluster extends TestCluster {
  readonly host: HostCluster
  /** The VirtualCluster object as it was when it became ready. */
  readonly object: VirtualCluster
}
