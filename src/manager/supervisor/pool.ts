/**
 * Spreads a manager's clusters over its workers. Each shard stays in one shared worker. A cluster leaves its shard for the
 * isolated worker, or for one of its own, and it starts there only after its previous worker has released it or has exited.
 */
import { pause, type Clock } from '../../client/clock.ts'
import type { Route } from '../ports/router.ts'
import type { WorkerIdentity } from '../replicas/coordinator.ts'
import type { Unit, Workload } from '../replicas/held-shards.ts'
import { getShard } from '../replicas/shards.ts'
import { listWorkerKinds, type PlacementFacts } from './placement.ts'
import type { WorkerSlot } from './worker-slot.ts'

const ISOLATED = 'isolated'
/** How soon the move of a pinned cluster is tried again. */
const PINNED_RETRY_MS = 1000
/** A worker that does not respond in this time keeps its shards for now. */
const PINS_TIMEOUT_MS = 2000

export type PoolWorker = Pick<
  WorkerSlot,
  'name' | 'kind' | 'units' | 'live' | 'take' | 'rejoin' | 'release' | 'stop' | 'waitUntilServing'
>

export interface WorkerPoolOptions<W extends PoolWorker> {
  readonly sharedCount: number
  readonly clock: Clock
  /** Aborted when no further worker may start. */
  readonly signal: AbortSignal
  createWorker(identity: WorkerIdentity): W
  /** Called when a worker without clusters has stopped. */
  onRetired(worker: W): void
  listClusters(shard: number): readonly string[]
  /** Returns undefined for a cluster that does not exist. */
  describe(cluster: string): PlacementFacts | undefined
  /** Whether the memory suffices for this many workers. */
  hasRoom(workers: number): boolean
  countPeerAddresses(): number
  /** Called when routes, workers, peer addresses or {@link WorkerPool.unplaced} have changed. */
  onChange(): void
}

export class WorkerPool<W extends PoolWorker = WorkerSlot> implements Workload {
  /** The clusters that lack a worker of their own for want of memory. */
  readonly unplaced = new Set<string>()
  readonly #options: WorkerPoolOptions<W>
  /** By name. The shared workers come first. */
  readonly #workers = new Map<string, W>()
  /** The workers that are stopping. A worker of the same name starts only afterwards. */
  readonly #retiring = new Map<string, { readonly worker: W; readonly stopped: Promise<void> }>()
  readonly #shards = new Map<number, W>()
  /** The shards that are being handed to another replica. */
  readonly #leaving = new Set<number>()
  /** The clusters that are not with their shard. No worker serves one that maps to undefined. */
  readonly #apart = new Map<string, W | undefined>()
  /** The clusters whose worker is being asked to release them. */
  readonly #releasing = new Set<string>()
  readonly #moves = new Map<string, Promise<void>>()
  #pinned: ReadonlySet<number> = new Set()
  #peerAddressCount = 0

  constructor(options: WorkerPoolOptions<W>) {
    this.#options = options
    for (let i = 0; i < options.sharedCount; i++) this.#ensureWorker({ name: String(i), kind: 'shared' })
  }

  /** Includes the workers that are stopping. */
  list(): W[] {
    return [...this.#workers.values(), ...this.#retiring.values().map(({ worker }) => worker)]
  }

  /** Returns the worker that serves a cluster, unless the cluster is moving or belongs to another replica. */
  find(cluster: string): W | undefined {
    return this.#releasing.has(cluster) ? undefined : this.#findHolder(cluster)
  }

  /** Must be called when the facts of a cluster have changed. */
  place(cluster: string): void {
    if (this.#moves.has(cluster) || this.#isPlaced(cluster)) return
    const moved = this.#move(cluster).then(() => {
      this.#moves.delete(cluster)
      this.place(cluster)
    })
    this.#moves.set(cluster, moved)
  }

  /** Must be called when memory may have become available. */
  retryUnplaced(): void {
    for (const cluster of this.unplaced) this.place(cluster)
  }

  listClusters(shard: Unit): readonly string[] {
    return this.#options.listClusters(shard as number)
  }

  async load(shards: readonly Unit[]): Promise<void> {
    const shared = [...this.#workers.values()].filter(({ kind }) => kind === 'shared')
    const added = new Map(shared.map((worker) => [worker, [] as number[]]))
    const count = (worker: W): number => worker.units.size + added.get(worker)!.length
    for (const shard of shards as readonly number[]) {
      const emptiest = shared.reduce((best, worker) => (count(worker) < count(best) ? worker : best))
      added.get(emptiest)!.push(shard)
      this.#shards.set(shard, emptiest)
    }
    const apart: string[] = []
    const takes = Array.from(added, ([worker, own]) => {
      const elsewhere = own
        .flatMap((shard) => this.listClusters(shard))
        .filter((one) => this.#choose(one)?.kind !== 'shared')
      for (const cluster of elsewhere) this.#apart.set(cluster, undefined)
      apart.push(...elsewhere)
      return own.length === 0 ? Promise.resolve() : worker.take(own, elsewhere)
    })
    for (const cluster of apart) this.place(cluster)
    this.#options.onChange()
    await Promise.all(takes)
  }

  async start(): Promise<void> {}

  enqueue(cluster: string): void {
    // A replica enqueues its clusters when their certificates must name another peer.
    if (this.#peerAddressCount !== (this.#peerAddressCount = this.#options.countPeerAddresses()))
      this.#options.onChange()
    this.find(cluster)?.live?.link.notify('enqueue', cluster)
  }

  async settled(cluster: string): Promise<void> {
    await this.#moves.get(cluster)
    const worker = this.find(cluster)
    await worker?.waitUntilServing()
    await worker?.live?.link.call('settled', cluster, Infinity).catch(() => undefined)
  }

  isPinned(shard: Unit): boolean {
    return this.#pinned.has(shard as number)
  }

  async refreshPins(): Promise<void> {
    const lists = this.list().map(async ({ live, units }) => {
      const own = Array.from(units, (unit) => (typeof unit === 'number' ? unit : getShard(unit)))
      const timeout = pause(this.#options.clock, PINS_TIMEOUT_MS, this.#options.signal).then(() => own)
      return Promise.race([live?.link.call('listPinned', own, Infinity) ?? [], timeout]).catch(() => [])
    })
    this.#pinned = new Set((await Promise.all(lists)).flat())
  }

  async drainForwardedBy(replica: string): Promise<void> {
    await Promise.allSettled(
      this.list().map(async ({ live }) => live?.link.call('drainForwardedBy', replica, Infinity)),
    )
  }

  async stop(unit: Unit): Promise<void> {
    const shard = unit as number
    const isOfShard = (cluster: string): boolean => getShard(cluster) === shard
    const listMoves = () => [...this.#moves].filter(([cluster]) => isOfShard(cluster))
    this.#leaving.add(shard)
    for (const cluster of [...this.#apart.keys(), ...this.unplaced].filter(isOfShard)) this.place(cluster)
    while (listMoves().length > 0) await Promise.all(listMoves().map(([, moved]) => moved))
    await this.#shards.get(shard)!.release(shard)
    this.#shards.delete(shard)
    this.#leaving.delete(shard)
    for (const cluster of [...this.#apart.keys()].filter(isOfShard)) this.#apart.delete(cluster)
  }

  route(cluster: string): Route {
    const worker = this.find(cluster)?.live
    return worker === undefined ? { to: 'wait' } : { to: 'worker', worker }
  }

  #findHolder(cluster: string): W | undefined {
    return this.#apart.has(cluster) ? this.#apart.get(cluster) : this.#shards.get(getShard(cluster))
  }

  /** Returns the worker that a cluster belongs in, or undefined if it should not run in this manager. */
  #choose(cluster: string): WorkerIdentity | undefined {
    const shard = getShard(cluster)
    const home = this.#shards.get(shard)
    const isHeld = home !== undefined && !this.#leaving.has(shard)
    const [first, second] = isHeld ? listWorkerKinds(this.#options.describe(cluster)) : []
    const lacksRoom =
      first === 'dedicated' && !this.#workers.has(cluster) && !this.#options.hasRoom(this.#workers.size + 1)
    if (this.unplaced.has(cluster) !== lacksRoom) {
      this.unplaced[lacksRoom ? 'add' : 'delete'](cluster)
      this.#options.onChange()
    }
    const kind = lacksRoom ? second : first
    if (kind === undefined) return undefined
    return kind === 'shared' ? home : { name: kind === 'isolated' ? ISOLATED : cluster, kind }
  }

  /** A cluster that is still with its shard leaves together with it. */
  #isPlaced(cluster: string): boolean {
    if (this.#options.signal.aborted) return true
    const wanted = this.#choose(cluster)
    return wanted?.name === (wanted === undefined ? this.#apart.get(cluster) : this.#findHolder(cluster))?.name
  }

  /** Never rejects. */
  async #move(cluster: string): Promise<void> {
    const { clock, signal, onChange } = this.#options
    const from = this.#findHolder(cluster)
    if (from !== undefined) {
      this.#releasing.add(cluster)
      const isReleased = await from.release(cluster)
      this.#releasing.delete(cluster)
      if (!isReleased) {
        onChange()
        return pause(clock, PINNED_RETRY_MS, signal).catch(() => undefined)
      }
      this.#apart.set(cluster, undefined)
      if (from.kind !== 'shared' && from.units.size === 0) this.#retire(from)
    }
    let wanted = this.#choose(cluster)
    while (wanted !== undefined && this.#retiring.has(wanted.name)) {
      await this.#retiring.get(wanted.name)!.stopped
      wanted = this.#choose(cluster)
    }
    if (wanted === undefined || signal.aborted) return
    const to = this.#ensureWorker(wanted)
    if (to.kind === 'shared') this.#apart.delete(cluster)
    else this.#apart.set(cluster, to)
    // The next move need not wait, because a worker finishes its takes before it releases anything.
    void (to.kind === 'shared' ? to.rejoin(cluster) : to.take([cluster]))
    onChange()
  }

  #ensureWorker(identity: WorkerIdentity): W {
    const worker = this.#workers.get(identity.name) ?? this.#options.createWorker(identity)
    this.#workers.set(identity.name, worker)
    return worker
  }

  #retire(worker: W): void {
    if (!this.#workers.delete(worker.name)) return
    const stopped = worker.stop().then(() => {
      this.#retiring.delete(worker.name)
      this.#options.onRetired(worker)
      this.#options.onChange()
      this.retryUnplaced()
    })
    this.#retiring.set(worker.name, { worker, stopped })
  }
}
