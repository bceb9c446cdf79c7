/**
 * What the page shows, as the server sends it. Times are milliseconds since the epoch, memory is bytes, processor time is in
 * thousandths of a core.
 */

/** A row of each table. */
export interface Rows {
  readonly clusters: ClusterRow
  readonly pods: PodRow
  readonly events: EventRow
  /** Has one row, `host`. */
  readonly host: HostRow
}

/** Tables by name, rows by their key. */
export type Tables = { readonly [table in keyof Rows]: Readonly<Record<string, Rows[table]>> }

/** One message: rows that are new or have changed, `null` for those that have gone. */
export type Delta = { readonly [table in keyof Rows]?: Readonly<Record<string, Rows[table] | null>> }

/** Thousandths of a core, and bytes. */
export interface Used {
  readonly cpu: number
  readonly memory: number
}

export interface HostRow {
  readonly label: string
  readonly nodes: number
  readonly nodesReady: number
  /** What its nodes have for pods. */
  readonly capacity: Used
  /** Whether the host has a metrics API. */
  readonly metrics: boolean
  /** It does not answer: all that is shown is what was last known. */
  readonly away: boolean
  /** By which a `tenantry` command gets to it, such as `--kubeconfig host`. */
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
  /** Pods on the host, by how they are. */
  readonly running: number
  readonly waiting: number
  readonly failed: number
  /** By pods that are scheduled and have not terminated. */
  readonly requested: Used
  readonly used?: Used
  /** Of Kubernetes, `v1.37.1`. */
  readonly version?: string
  /** Seconds that its last changes waited until the host was told, about. */
  readonly wait?: number
  /** A sentence: what keeps it from working. */
  readonly problem?: string
  /** Pods on the host that have a problem, and what one of them has. */
  readonly ailing?: { readonly count: number; readonly first: string }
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
  /** Where it is on the host; absent: nowhere. */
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
  /** `Pod default/web`, as its tenant calls it. */
  readonly about: string
  /** `namespace/name` of the virtual cluster. */
  readonly cluster: string
  readonly count: number
}
