/**
 * The arithmetic of the manager's memory budget. All sizes are bytes of `Usage.memoryBytes`.
 *
 * Any virtual cluster may grow until all together reach the budget. Past it, a cluster may grow while it is small compared
 * with the room that is left, so each cluster that fills up leaves room for smaller ones. More may be loaded than may be
 * written, so everything that was accepted opens again after a restart, in any order.
 */

const MIB = 1 << 20
/** What the manager needs without any tenant: the program, its threads and the host's caches. */
export const MANAGER_BYTES = 192 * MIB
/** The private memory of an idle dedicated control plane, and of the spare process. */
const IDLE_PROCESS_BYTES = 32 * MIB
/** What each dedicated control plane may use for requests and caches, however full the manager is. */
const MIN_WORKING_BYTES = 24 * MIB
/** What use adds outside the measured heap: compiled code, and the thread for large objects. */
const WARM_BYTES = 24 * MIB
/** The size that a dedicated control plane may reach without data. */
export const PROCESS_BYTES = IDLE_PROCESS_BYTES + MIN_WORKING_BYTES + WARM_BYTES
/** What kube-apiserver and kube-controller-manager add to that. */
export const UPSTREAM_BYTES = 448 * MIB
/** What a supervisor needs: the program, the store's thread and the commits in progress. */
const SUPERVISOR_BYTES = 80 * MIB
/** What each worker after the first needs without any tenant. The processes share the program's pages. */
export const WORKER_BYTES = 128 * MIB
/** The private memory of a relay process under load. */
export const RELAY_BYTES = 32 * MIB
/** The resident memory of a worker that its measured heap and buffers do not include. */
const WORKER_NATIVE_BYTES = 96 * MIB
/** Any virtual cluster may hold this much. A new one holds less. */
const MIN_CLUSTER_BYTES = 256 << 10

/** Shares of the usable memory. The rest is for requests, caches, copies of synced objects and garbage. */
export const BUDGET_SHARE = 0.4
const LOAD_SHARE = 0.65
const RESERVE_SHARE = 0.75

/** Returns the memory that is left for tenants under a limit, with dedicated control planes of which `upstreams` run kube-apiserver. */
export function computeUsableBytes(limitBytes: number, processes: number, upstreams = 0): number {
  return Math.max(limitBytes - MANAGER_BYTES, limitBytes / 4) - processes * PROCESS_BYTES - upstreams * UPSTREAM_BYTES
}

/** What one worker holds, or several together. */
export interface WorkerTotals extends Omit<Totals, 'usableBytes'> {
  /** The dedicated control planes with kube-apiserver. */
  readonly upstreams: number
  /** The relay processes. */
  readonly relays: number
}

export interface OtherWorkers extends WorkerTotals {
  /** The number of all workers, or 0 for a manager in one process. */
  readonly workers: number
}

export const NO_TOTALS: WorkerTotals = { totalBytes: 0, dedicatedBytes: 0, processes: 0, upstreams: 0, relays: 0 }

export function addTotals(a: WorkerTotals, b: WorkerTotals, sign: 1 | -1 = 1): WorkerTotals {
  return {
    totalBytes: a.totalBytes + sign * b.totalBytes,
    dedicatedBytes: a.dedicatedBytes + sign * b.dedicatedBytes,
    processes: a.processes + sign * b.processes,
    upstreams: a.upstreams + sign * b.upstreams,
    relays: a.relays + sign * b.relays,
  }
}

/** Like `computeUsableBytes`, for a manager that may have workers and relays. */
export function computeWorkersUsableBytes(
  limitBytes: number,
  { processes, upstreams, relays, workers }: Omit<OtherWorkers, 'totalBytes' | 'dedicatedBytes'>,
): number {
  const overheadBytes = workers === 0 ? 0 : SUPERVISOR_BYTES + (workers - 1) * WORKER_BYTES
  return computeUsableBytes(limitBytes, processes, upstreams) - overheadBytes - relays * RELAY_BYTES
}

/** Whether tenants keep a quarter of the limit, and can still write, after another worker has reduced the usable memory. */
export function hasRoomForWorker(limitBytes: number, usableBytes: number, totalBytes: number): boolean {
  return usableBytes >= limitBytes / 4 && totalBytes <= usableBytes * BUDGET_SHARE
}

/** The most shared workers that a manager can have. */
export const MAX_WORKERS = 32

/** Returns the lowest memory limit, in whole MiB, at which `hasRoomForWorker` holds for this many workers without tenants. */
export function computeMinLimitMiB(workers: number): number {
  return Math.ceil(((MANAGER_BYTES + SUPERVISOR_BYTES + (workers - 1) * WORKER_BYTES) * 4) / 3 / MIB)
}

/** Returns the size up to which a cluster counts as small, when all other clusters hold `othersBytes`. */
export function computeSmallBytes(usableBytes: number, othersBytes: number): number {
  return Math.max(
    (usableBytes * LOAD_SHARE - othersBytes) / 16,
    (usableBytes * RESERVE_SHARE - othersBytes) / 64,
    MIN_CLUSTER_BYTES,
  )
}

/** Returns the size up to which a cluster may grow. */
export function computeWritableBytes(usableBytes: number, othersBytes: number): number {
  return Math.max(usableBytes * BUDGET_SHARE - othersBytes, computeSmallBytes(usableBytes, othersBytes))
}

/** Returns the size up to which a cluster may be loaded. */
export function computeLoadableBytes(usableBytes: number, othersBytes: number): number {
  return Math.max(usableBytes * LOAD_SHARE - othersBytes, computeSmallBytes(usableBytes, othersBytes))
}

/** Whether all data and the spare still fit after another dedicated control plane has reduced the usable memory. */
export function hasRoomForProcess(usableBytes: number, totalBytes: number): boolean {
  return totalBytes + IDLE_PROCESS_BYTES <= usableBytes * RESERVE_SHARE
}

/** Returns the memory for jobs. They are short-lived, so they use what data and processes leave, and displace neither. */
export function computeJobBytes(usableBytes: number, totalBytes: number): number {
  return usableBytes * RESERVE_SHARE - totalBytes
}

/** The heap of a process that holds nothing yet. It is part of MANAGER_BYTES and PROCESS_BYTES. */
const BASE_HEAP_BYTES = { manager: 48 * MIB, dedicated: 24 * MIB }
/** Measured memory may reach this share of the usable memory. */
const MEASURED_SHARE = 0.8

export interface Totals {
  readonly usableBytes: number
  /** The total over all clusters. */
  readonly totalBytes: number
  readonly processes: number
  /** What the dedicated control planes hold in their own processes. */
  readonly dedicatedBytes: number
}

/** Returns the memory that each dedicated control plane may use for requests and caches, in addition to its data. */
export function computeWorkingBytes({ usableBytes, totalBytes, processes }: Totals): number {
  return (
    BASE_HEAP_BYTES.dedicated +
    Math.max(MIN_WORKING_BYTES, (usableBytes * RESERVE_SHARE - totalBytes) / (processes + 1))
  )
}

/** Returns the heap and buffers above which the manager's own process is short of memory. */
export function computeThresholdBytes(totals: Totals): number {
  const { usableBytes, processes, dedicatedBytes } = totals
  // A control plane with little data does not fill its working memory.
  const workingBytes = Math.min(
    processes * (computeWorkingBytes(totals) - BASE_HEAP_BYTES.dedicated - MIN_WORKING_BYTES),
    4 * dedicatedBytes,
  )
  return (
    BASE_HEAP_BYTES.manager + Math.max(usableBytes / 4, usableBytes * MEASURED_SHARE - dedicatedBytes - workingBytes)
  )
}

/**
 * Like `computeThresholdBytes`, for one of several workers. Caches and copies grow with the data, so a worker's part grows
 * with its own, and all get the same part of what the data leaves.
 */
export function computeWorkerThresholdBytes(totals: Totals, ownBytes: number, workers: number): number {
  const sharedBytes = computeThresholdBytes(totals) - BASE_HEAP_BYTES.manager
  const spareBytes = Math.max(sharedBytes - 2 * totals.totalBytes, sharedBytes / 8, 1)
  return BASE_HEAP_BYTES.manager + (sharedBytes * (ownBytes + spareBytes / workers)) / (totals.totalBytes + spareBytes)
}

/** Returns the resident memory that a worker may use at that threshold. */
export const computeGrantBytes = (thresholdBytes: number): number => thresholdBytes + WORKER_NATIVE_BYTES
