/**
 * The data that the server sends to the dashboard. Times are milliseconds since the epoch, memory is in bytes, and CPU
 * is in millicores.
 */

/** The row type of each table. */
export interface Rows {
  readonly clusters: ClusterRow
  readonly pods: PodRow
  readonly events: EventRow
  /** The history of the selected virtual cluster, or else of all together, by time. */
  readonly samples: SampleRow
  /** Has one row, `tenant`, while a virtual cluster is selected. */
  readonly detail: DetailRow
  /** Has one row, `host`. */
  readonly host: HostRow
}

/** Tables by name, rows by their key. */
export type Tables = { readonly [table in keyof Rows]: Readonly<Record<string, Rows[table]>> }

/** One message: new and changed rows, and `null` for removed rows. */
export type Delta = { readonly [table in keyof Rows]?: Readonly<Record<string, Rows[table] | null>> }

/** CPU in millicores, and memory in bytes. */
export interface Used {
  readonly cpu: number
  readonly memory: number
}

export interface HostRow {
  readonly label: string
  readonly nodes: number
  readonly nodesReady: number
  /** The allocatable resources of all nodes. */
  readonly capacity: Used
  /** Whether the host has a metrics API. */
  readonly metrics: boolean
  /** Whether the host is unreachable. The dashboard then shows the last known state. */
  readonly unavailable: boolean
  /** The options that select this host in a `tenantry` command, such as `--kubeconfig host`. */
  readonly options: string
  /** The resources that the user may not list in the whole host. They are read in `namespace`, or not at all. */
  readonly hidden: readonly string[]
  readonly namespace: string
  /** Whether the server accepts the requests of `Changes`. */
  readonly allowsChanges: boolean
}

export interface ClusterRow {
  readonly uid: string
  readonly namespace: string
  readonly name: string
  readonly phase: string
  /** Whether the condition Ready is True. The phase is Running even while the initial content is missing. */
  readonly isReady: boolean
  /** Each as `key=value`. */
  readonly labels: readonly string[]
  readonly endpoint?: string
  readonly engine: string
  /** Whether kube-apiserver serves the cluster. @default false */
  readonly isUpstream?: boolean
  readonly placement: string
  readonly created: number
  readonly className?: string
  /** Whether `spec.paused` is set. */
  readonly paused: boolean
  /** `expires` is absent until the manager has reported it. `suspended` is why the cluster is not deleted then. */
  readonly ttl?: { readonly duration: string; readonly expires?: number; readonly suspended?: string }
  /** When the cluster goes to sleep, in words. */
  readonly sleep?: string
  /** The http and https URLs of its Ingresses and HTTPRoutes on the host. `total` includes those that were cut off. */
  readonly urls?: { readonly shown: readonly string[]; readonly total: number }
  /** The number of objects that are not on the host, or whose latest change is not. @default 0 */
  readonly unsynced?: number
  /** `namespace/name` of the source of a fork. */
  readonly source?: string
  /** The numbers of pods on the host, by phase. */
  readonly running: number
  readonly waiting: number
  readonly failed: number
  /** The requests of pods that are scheduled and have not terminated. */
  readonly requested: Used
  readonly used?: Used
  /** The Kubernetes version, such as `v1.37.1`. */
  readonly version?: string
  /** The approximate sync latency of recent changes, in seconds. */
  readonly wait?: number
  /** The message of Ready if that is False, else of the first condition that is. */
  readonly problem?: string
  /** The number of host pods with a problem, and the problem of the first one. */
  readonly podProblems?: { readonly count: number; readonly first: string }
  /** Stored data and its limit, as quantities. */
  readonly store?: { readonly used: string; readonly limit: string; readonly share: number }
  /** Absent when the virtual cluster has no quota. */
  readonly quota?: readonly QuotaRow[]
}

/** One resource of a quota. Amounts are Kubernetes quantities. */
export interface QuotaRow {
  readonly resource: string
  /** Absent until the manager has reported it. */
  readonly used?: string
  readonly limit: string
  /** Whether the use has reached the limit, so that further requests are rejected. */
  readonly full: boolean
  /** The use as a fraction of the limit, from 0 to 1. */
  readonly share: number
}

export interface PodRow {
  readonly namespace: string
  readonly name: string
  /** The host pod. Absent if the pod is not synced. */
  readonly host?: { readonly namespace: string; readonly name: string }
  readonly node?: string
  readonly phase: string
  /** Shown instead of the phase, as kubectl does: `CrashLoopBackOff`. */
  readonly reason?: string
  readonly ready: number
  readonly containers: number
  readonly restarts: number
  readonly created: number
  readonly requested: Used
  readonly used?: Used
  readonly problem?: string
}

export interface EventRow {
  readonly time: number
  readonly reason: string
  readonly message: string
  /** The involved object under the tenant's name for it: `Pod default/web`. */
  readonly about: string
  /** `namespace/name` of the virtual cluster. */
  readonly cluster: string
  readonly count: number
}

/** The values hold until the next sample. */
export interface SampleRow {
  readonly time: number
  /** Running pods. */
  readonly pods: number
  readonly requested: Used
  readonly used?: Used
  readonly storeBytes: number
}

export interface DetailRow {
  readonly conditions: readonly ConditionRow[]
  /** The isolation settings in force, without the quota. */
  readonly isolation: readonly (readonly [name: string, value: string])[]
  /** Why the API server of a running virtual cluster cannot be read. */
  readonly error?: string
  /** Changes when the syncer records a warning, which is a reason to query the unsynced objects again. */
  readonly warningsVersion: string
}

export interface ConditionRow {
  readonly type: string
  readonly status: string
  readonly reason: string
  readonly message: string
}

/** The header of each request to `/api/`. Its value is the token that the link has passed to the page. */
export const TOKEN_HEADER = 'x-tenantry-token'

/** Selects a virtual cluster. The uid keeps a request from reaching a later cluster of the same name. */
export interface ClusterReference {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

export interface PodReference extends ClusterReference {
  readonly podNamespace: string
  readonly pod: string
}

export interface UnsyncedRow {
  readonly kind: string
  /** Empty for a cluster-scoped kind. */
  readonly namespace: string
  readonly name: string
  /** `Absent` from the host, `Outdated` because a change is blocked, or `Partial` without some of its fields. */
  readonly state: 'Absent' | 'Outdated' | 'Partial'
  readonly reasons: readonly string[]
}

export interface PodDetail {
  readonly containers: readonly string[]
  readonly events: readonly (Omit<EventRow, 'about' | 'cluster'> & { readonly type: string })[]
  readonly yaml: string
}

export interface Text {
  readonly text: string
}

/** Requests that change nothing. Each is `POST /api/NAME` with a JSON body, and rejects with a message for the user. */
export interface Queries {
  listClasses(request: object): Promise<{ readonly classes: readonly string[] }>
  /** `total` exceeds the number of rows if the list was cut off. */
  listUnsynced(request: ClusterReference): Promise<{ readonly rows: readonly UnsyncedRow[]; readonly total: number }>
  /** Returns the VirtualCluster as YAML. */
  getManifest(request: ClusterReference): Promise<Text>
  getPod(request: PodReference): Promise<PodDetail>
  readLogs(request: PodReference & { readonly container: string; readonly previous?: boolean }): Promise<Text>
  explainPod(request: PodReference): Promise<Text>
}

export interface NewCluster {
  readonly namespace: string
  readonly name: string
  readonly className?: string
  readonly engine?: string
  readonly kubernetesVersion?: string
  readonly ttl?: string
}

export interface ForkRequest extends ClusterReference {
  readonly forkName: string
  readonly ttl?: string
  readonly paused?: boolean
  readonly volumes?: boolean
}

export interface ExtendRequest extends ClusterReference {
  readonly duration: string
  readonly fromNow?: boolean
}

export interface Outcome {
  /** What the user should know although the request has succeeded. */
  readonly warnings: readonly string[]
}

/** Requests that need `--allow-changes`. They are sent like `Queries`, and run with the user's own credentials. */
export interface Changes {
  create(request: NewCluster): Promise<Outcome>
  fork(request: ForkRequest): Promise<Outcome>
  extend(request: ExtendRequest): Promise<Outcome>
  pause(request: ClusterReference): Promise<Outcome>
  resume(request: ClusterReference): Promise<Outcome>
  delete(request: ClusterReference): Promise<Outcome>
  getKubeconfig(request: ClusterReference): Promise<Outcome & Text>
}
