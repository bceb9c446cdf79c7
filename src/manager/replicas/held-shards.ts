/**
 * The shards that this process holds, and the work in progress for each.
 *
 *     loading ──> running ──> quiescing ──> stopping ──> removed
 *
 * Only a running shard starts reconciliations. A quiescing one waits for those in progress and still serves requests.
 */
import { pause, type Clock } from '../../client/clock.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Route } from '../ports/router.ts'
import { getShard } from './shards.ts'

const RETRY_DELAY_MS = 1000

/** The virtual clusters of a manager. A cluster is named by `namespace/name`. */
export interface Workload {
  listClusters(shard: number): readonly string[]
  /** Reads what the previous holders of shards have stored, and listens on their ports. */
  load(shards: readonly number[]): Promise<void>
  /** Queues the clusters. Resolves when no stopped one has an earlier holder's address. Never rejects. */
  start(shards: readonly number[]): Promise<void>
  enqueue(cluster: string): void
  /** Resolves when no reconciliation of the cluster is due or in progress. */
  settled(cluster: string): Promise<void>
  /** Whether the shard has work that only this process can finish. */
  isPinned(shard: number): boolean
  /** Resolves when this process no longer serves the shard's clusters, or writes their data or host objects. */
  stop(shard: number): Promise<void>
  route(cluster: string): Route
}

export interface HeldShardsOptions {
  readonly clock: Clock
  readonly log: Log
  /** Aborted when this process no longer holds any shard. */
  readonly signal: AbortSignal
}

interface Held {
  phase: 'loading' | 'running' | 'quiescing' | 'stopping'
  readonly leaving: AbortController
  readonly work: Set<Promise<unknown>>
}

export class HeldShards {
  /** Set before the first shard is added. */
  workload!: Workload
  readonly #options: HeldShardsOptions
  readonly #held = new Map<number, Held>()
  readonly #loads = new Set<Promise<void>>()

  constructor(options: HeldShardsOptions) {
    this.#options = options
  }

  list(): number[] {
    return [...this.#held.keys()]
  }

  /** The clusters of a shard that is still loading are not served. */
  countLoaded(): number {
    return [...this.#held.values()].filter(({ phase }) => phase !== 'loading').length
  }

  isServing(shard: number): boolean {
    return (this.#held.get(shard)?.phase ?? 'stopping') !== 'stopping'
  }

  isMovable(shard: number): boolean {
    return this.#held.get(shard)?.phase === 'running' && !this.workload.isPinned(shard)
  }

  /**
   * Runs work for a virtual cluster and keeps its shard here meanwhile. Returns undefined unless the shard is running.
   * @param work gets a signal that is aborted when the shard should move; a long wait must end then
   */
  run<T>(cluster: string, work: (signal: AbortSignal) => Promise<T>): Promise<T> | undefined {
    const held = this.#held.get(getShard(cluster))
    if (held?.phase !== 'running' || this.#options.signal.aborted) return undefined
    const running = work(held.leaving.signal).finally(() => held.work.delete(running))
    held.work.add(running)
    return running
  }

  /** Ends long waits, because the manager stops. */
  abort(reason: Error): void {
    for (const { leaving } of this.#held.values()) leaving.abort(reason)
  }

  /** Starts the shards that are not held yet. */
  add(shards: readonly number[]): void {
    const added = shards.filter((shard) => !this.#held.has(shard))
    if (added.length === 0) return
    for (const shard of added)
      this.#held.set(shard, { phase: 'loading', leaving: new AbortController(), work: new Set() })
    const load = this.#load(added).finally(() => this.#loads.delete(load))
    this.#loads.add(load)
  }

  /** Resolves when no shard is loading. */
  async started(): Promise<void> {
    await Promise.all(this.#loads)
  }

  /** Resolves when the virtual clusters of these shards have been reconciled. */
  async settled(shards: readonly number[]): Promise<void> {
    await this.started()
    for (const shard of shards)
      for (const cluster of this.workload.listClusters(shard)) await this.workload.settled(cluster)
  }

  enqueueAll(): void {
    for (const shard of this.#held.keys())
      for (const cluster of this.workload.listClusters(shard)) this.workload.enqueue(cluster)
  }

  /** Stops a shard, unless it is no longer movable. @param onRemoved called in the same tick in which the shard is removed */
  async remove(shard: number, onRemoved: () => void): Promise<void> {
    if (!this.isMovable(shard)) return
    const held = this.#held.get(shard)!
    held.phase = 'quiescing'
    held.leaving.abort(new Error('the virtual cluster moves to another replica'))
    await Promise.allSettled(held.work)
    held.phase = 'stopping'
    await this.workload.stop(shard)
    this.#held.delete(shard)
    onRemoved()
  }

  /** Never rejects. */
  async #load(shards: readonly number[]): Promise<void> {
    const { clock, log, signal } = this.#options
    while (!signal.aborted) {
      try {
        await this.workload.load(shards)
        for (const shard of shards) this.#held.get(shard)!.phase = 'running'
        if (!signal.aborted) await this.workload.start(shards)
        return
      } catch (error) {
        if (!signal.aborted) log.warn('cannot take over virtual clusters yet', { error: String(error) })
        await pause(clock, RETRY_DELAY_MS, signal).catch(() => undefined)
      }
    }
  }
}
