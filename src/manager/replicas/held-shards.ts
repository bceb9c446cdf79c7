/**
 * The shards that this process holds, and the work in progress for each. A worker can also hold a single cluster, or a shard
 * without some of its clusters.
 *
 *     loading ──> running ──> quiescing ──> stopping ──> removed
 *
 * Only a running unit starts reconciliations. A quiescing one waits for those in progress and still serves requests.
 */
import { pause, type Clock } from '../../client/clock.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Route } from '../ports/router.ts'
import { getShard } from './shards.ts'

const RETRY_DELAY_MS = 1000

/** What a process holds: a shard, or the `namespace/name` of a cluster that is separated from its shard. */
export type Unit = number | string

/** The virtual clusters of a manager. A cluster is named by `namespace/name`. */
export interface Workload {
  listClusters(unit: Unit): readonly string[]
  /** Reads what the previous holders of the units have stored, and listens on their ports. */
  load(units: readonly Unit[]): Promise<void>
  /** Queues the clusters. Resolves when no stopped one has an earlier holder's address. Never rejects. */
  start(units: readonly Unit[]): Promise<void>
  enqueue(cluster: string): void
  /** Resolves when no reconciliation of the cluster is due or in progress. */
  settled(cluster: string): Promise<void>
  /** Whether the unit has work that only this process can finish. */
  isPinned(unit: Unit): boolean
  /** Resolves when this process no longer serves the unit's clusters, or writes their data or host objects. */
  stop(unit: Unit): Promise<void>
  route(cluster: string): Route
  /** For clusters in other processes: brings `isPinned` up to date. Never rejects. */
  refreshPins?(): Promise<void>
  /** For clusters in other processes: see `Router.drainForwardedBy`. Never rejects. */
  drainForwardedBy?(replica: string): Promise<void>
}

export interface HeldShardsOptions {
  readonly clock: Clock
  readonly log: Log
  /** Aborted when this process no longer holds any shard. */
  readonly signal: AbortSignal
}

type Phase = 'loading' | 'running' | 'quiescing' | 'stopping'

interface Work {
  readonly cluster: string
  readonly leaving: AbortController
  readonly done: Promise<unknown>
}

export class HeldShards {
  /** Set before the first unit is added. */
  workload!: Workload
  /** Called when {@link listElsewhere} may have changed: after a cluster has stopped, and before one is loaded. */
  onElsewhereChange: (() => void) | undefined
  readonly #options: HeldShardsOptions
  readonly #held = new Map<Unit, Phase>()
  /** The clusters that do not follow their shard, whether this process holds them or not. */
  readonly #separate = new Set<string>()
  readonly #work = new Set<Work>()
  readonly #loads = new Set<Promise<void>>()
  #abortReason: Error | undefined

  constructor(options: HeldShardsOptions) {
    this.#options = options
  }

  list(): number[] {
    return [...this.#held.keys()].filter((unit) => typeof unit === 'number')
  }

  /** The clusters of a shard that is still loading are not served. */
  countLoaded(): number {
    return this.list().filter((shard) => this.#held.get(shard) !== 'loading').length
  }

  /** Lists the clusters of the held shards that other workers hold. */
  listElsewhere(): string[] {
    return [...this.#separate].filter((cluster) => !this.#held.has(cluster))
  }

  getUnit(cluster: string): Unit {
    return this.#separate.size > 0 && this.#separate.has(cluster) ? cluster : getShard(cluster)
  }

  isServing(unit: Unit): boolean {
    return (this.#held.get(unit) ?? 'stopping') !== 'stopping'
  }

  /** Whether this process serves the shard, or one of its clusters. */
  isServingPartOf(shard: number): boolean {
    return (
      this.isServing(shard) || this.#separate.values().some((one) => this.isServing(one) && getShard(one) === shard)
    )
  }

  /** Whether new work may start for a virtual cluster. */
  isRunning(cluster: string): boolean {
    return this.#held.get(this.getUnit(cluster)) === 'running'
  }

  isMovable(unit: Unit): boolean {
    return this.#held.get(unit) === 'running' && !this.workload.isPinned(unit)
  }

  /**
   * Runs work for a virtual cluster and keeps it here meanwhile. Returns undefined unless its unit is running.
   * @param work gets a signal that is aborted if the cluster should move before the work ends; a long wait must end then
   */
  run<T>(cluster: string, work: (signal: AbortSignal) => Promise<T>): Promise<T> | undefined {
    if (!this.isRunning(cluster) || this.#options.signal.aborted) return undefined
    const leaving = new AbortController()
    if (this.#abortReason !== undefined) leaving.abort(this.#abortReason)
    const done = work(leaving.signal).finally(() => this.#work.delete(entry))
    const entry: Work = { cluster, leaving, done }
    this.#work.add(entry)
    return done
  }

  /** Ends long waits, because the manager stops. */
  abort(reason: Error): void {
    this.#abortReason = reason
    for (const { leaving } of this.#work) leaving.abort(reason)
  }

  /** Starts the units that are not held yet. @param elsewhere the clusters of the shards that other workers hold */
  add(units: readonly Unit[], elsewhere: readonly string[] = []): void {
    for (const unit of [...units, ...elsewhere]) if (typeof unit === 'string') this.#separate.add(unit)
    const added = units.filter((unit) => !this.#held.has(unit))
    if (added.length === 0) return
    for (const unit of added) this.#held.set(unit, 'loading')
    this.#track(this.#load(added))
  }

  /** Makes a cluster of a running shard a unit of its own, which can be removed while the shard continues. */
  separate(cluster: string): void {
    if (this.#separate.has(cluster)) return
    this.#separate.add(cluster)
    this.#held.set(cluster, 'running')
  }

  /** Starts a cluster that was held elsewhere, and then lets it follow its shard again. */
  rejoin(cluster: string): void {
    this.#held.set(cluster, 'loading')
    this.#track(
      Promise.all([...this.#loads, this.#load([cluster])]).then(() => {
        this.#separate.delete(cluster)
        this.#held.delete(cluster)
      }),
    )
  }

  /** Resolves when no unit is loading. */
  async started(): Promise<void> {
    while (this.#loads.size > 0) await Promise.all(this.#loads)
  }

  /** Resolves when the virtual clusters of these shards have been reconciled. */
  async settled(shards: readonly number[]): Promise<void> {
    await this.started()
    for (const shard of shards)
      for (const cluster of this.workload.listClusters(shard)) await this.workload.settled(cluster)
  }

  enqueueAll(): void {
    for (const unit of this.#held.keys())
      for (const cluster of this.workload.listClusters(unit)) this.workload.enqueue(cluster)
  }

  /** Stops a unit, unless it is no longer movable. @param onRemoved called in the same tick in which the unit is removed */
  async remove(unit: Unit, onRemoved: () => void): Promise<void> {
    if (this.isMovable(unit)) await this.forceRemoval(unit, onRemoved)
  }

  /** Stops a running unit, even if it is pinned. */
  async forceRemoval(unit: Unit, onRemoved: () => void): Promise<void> {
    this.#held.set(unit, 'quiescing')
    const work = [...this.#work].filter(({ cluster }) => this.getUnit(cluster) === unit)
    for (const { leaving } of work) leaving.abort(new Error('the virtual cluster moves to another replica or worker'))
    await Promise.allSettled(work.map(({ done }) => done))
    this.#held.set(unit, 'stopping')
    await this.workload.stop(unit)
    this.#held.delete(unit)
    for (const cluster of this.#separate)
      if (!this.#held.has(cluster) && !this.#held.has(getShard(cluster))) this.#separate.delete(cluster)
    this.onElsewhereChange?.()
    onRemoved()
  }

  #track(loading: Promise<void>): void {
    const load = loading.finally(() => this.#loads.delete(load))
    this.#loads.add(load)
  }

  /** Never rejects. */
  async #load(units: readonly Unit[]): Promise<void> {
    const { clock, log, signal } = this.#options
    this.onElsewhereChange?.()
    while (!signal.aborted) {
      try {
        await this.workload.load(units)
        for (const unit of units) this.#held.set(unit, 'running')
        if (!signal.aborted) await this.workload.start(units)
        return
      } catch (error) {
        if (!signal.aborted) log.warn('cannot take over virtual clusters yet', { error: String(error) })
        await pause(clock, RETRY_DELAY_MS, signal).catch(() => undefined)
      }
    }
  }
}
