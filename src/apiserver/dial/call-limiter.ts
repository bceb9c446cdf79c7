/**
 * Limits concurrent outbound calls. Pure. Each cluster has a few reserved slots, and can take more from a shared pool
 * up to a per-cluster limit. A cluster whose calls all hang therefore exhausts only its own share.
 */

export interface CallLimiterOptions {
  /** Concurrent calls that a cluster is always allowed. @default 4 */
  readonly own?: number
  /** Maximum concurrent calls per cluster, including its reserved ones. @default 64 */
  readonly each?: number
  /** Maximum concurrent calls of all clusters beyond their reserved ones. @default 1024 */
  readonly shared?: number
  /** Maximum queued calls per cluster. @default 256 */
  readonly queue?: number
}

/** Defaults of the options. */
export const DEFAULT_CALL_LIMITS = { own: 4, each: 64, shared: 1024, queue: 256 } as const satisfies CallLimiterOptions

interface Cluster {
  running: number
  /** The waiting calls, in order of arrival. */
  readonly waiting: Set<() => void>
}

/** Releases a call's slot, or removes it from the queue. Calling it again does nothing. */
export type ReleaseCall = () => void

export class CallLimiter {
  readonly #own: number
  readonly #each: number
  readonly #shared: number
  readonly #queue: number
  /** Only clusters with calls. */
  readonly #clusters = new Map<string, Cluster>()
  #taken = 0

  constructor(options: CallLimiterOptions = {}) {
    const { own, each, shared, queue } = { ...DEFAULT_CALL_LIMITS, ...options }
    this.#own = own
    this.#each = each
    this.#shared = shared
    this.#queue = queue
  }

  /** In-flight and queued calls of all clusters. */
  get load(): { readonly running: number; readonly waiting: number } {
    let running = 0
    let waiting = 0
    for (const cluster of this.#clusters.values()) {
      running += cluster.running
      waiting += cluster.waiting.size
    }
    return { running, waiting }
  }

  /**
   * Calls `start` as soon as a slot is free, and returns a function that releases it. Returns undefined if this
   * cluster's queue is full.
   */
  enter(id: string, start: () => void): ReleaseCall | undefined {
    let cluster = this.#clusters.get(id)
    if (cluster === undefined) this.#clusters.set(id, (cluster = { running: 0, waiting: new Set() }))
    let state: 'waiting' | 'running' | 'over' = 'waiting'
    const startCall = () => {
      state = 'running'
      start()
    }
    if (this.#fits(cluster)) {
      this.#take(cluster)
      startCall()
    } else {
      if (cluster.waiting.size >= this.#queue) return undefined
      cluster.waiting.add(startCall)
    }
    return () => {
      if (state === 'over') return
      if (state === 'waiting') cluster.waiting.delete(startCall)
      else this.#give(cluster)
      state = 'over'
      if (cluster.running === 0 && cluster.waiting.size === 0) this.#clusters.delete(id)
    }
  }

  #fits({ running }: Cluster): boolean {
    return running < this.#own || (running < this.#each && this.#taken < this.#shared)
  }

  #take(cluster: Cluster): void {
    if (cluster.running++ >= this.#own) this.#taken++
  }

  #give(cluster: Cluster): void {
    const shared = --cluster.running >= this.#own
    if (shared) this.#taken--
    if (!shared) return this.#next(cluster)
    // A freed shared slot goes to the cluster with the fewest calls.
    let best: Cluster | undefined
    for (const other of this.#clusters.values()) {
      if (other.waiting.size > 0 && this.#fits(other) && other.running < (best?.running ?? Infinity)) best = other
    }
    if (best !== undefined) this.#next(best)
  }

  #next(cluster: Cluster): void {
    const [start] = cluster.waiting
    if (start === undefined || !this.#fits(cluster)) return
    cluster.waiting.delete(start)
    this.#take(cluster)
    start()
  }
}
