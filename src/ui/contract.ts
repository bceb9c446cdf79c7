/**
 * The data that the server sends to the dashboard. Times are milliseconds since the epoch, memory is in bytes, and CPU
 * is in millicores.
 */

/** The row type of each table. */
export interface Rows {
  readonly clusters: ClusterRow
  readonly pods: PodRow
  readonly events: EventRow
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
}

export interface ClusterRow {
  readonly namespace: string
  readonly name: string
  readonly phase: string
  readonly endpoint?: string
  readonly engine: string
  readonly placement: string
  readonly created: number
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
  /** The message of the first condition that is False. */
  readonly problem?: string
  /** The number of host pods with a problem, and the problem of the first one. */
  readonly podProblems?: { readonly count: number; readonly first: string }
  /** Stored data and its limit, as quantities. */
  readonly store?: { readonly used: string; readonly limit: string }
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
