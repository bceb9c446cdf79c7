/** Starts and ends the replicas, and gives each shard to one of them, in place of the membership in PostgreSQL. */
import { getShard } from '../../../src/manager/replicas/shards.ts'
import type { ClusterRuntime } from '../../../src/manager/runtime/cluster-runtime.ts'
import { NAMES, type Fault, type Name } from '../system.ts'
import type { FakePlane } from './engines.ts'
import { NAMESPACE } from './host.ts'
import { Process } from './process.ts'
import { LEASE_MS, startReplica, type Replica } from './replica.ts'
import type { World } from './world.ts'

export const toKey = (name: Name): string => `${NAMESPACE}/${name}`
const SHARD_OF = new Map(NAMES.map((name) => [name, getShard(toKey(name))]))
/** The holder of shard 0 runs the expiry. */
const SHARDS = [...new Set([...SHARD_OF.values(), 0])]
const FAULT_MS = 2000

export class Fleet {
  /** Includes those that are leaving, so that the next check sees what they have kept. */
  replicas: Replica[] = []
  size = 2
  readonly #world: World
  /** The processes that accept shards, or will once they have started. */
  readonly #members: (Process | undefined)[] = []
  readonly #holders = new Map<number, Replica>()
  #starts = 0

  constructor(world: World) {
    this.#world = world
  }

  findHolder(name: Name): Replica | undefined {
    const holder = this.#holders.get(SHARD_OF.get(name)!)
    return holder?.process.isDead === false && holder.shards.isServing(SHARD_OF.get(name)!) ? holder : undefined
  }

  findRuntime(name: Name): ClusterRuntime | undefined {
    return this.findHolder(name)?.context.runtimes.findByKey(toKey(name))
  }

  findPlane(name: Name): FakePlane | undefined {
    return this.findRuntime(name)?.running?.plane as FakePlane | undefined
  }

  /** Must be called after each turn. */
  balance(): void {
    this.#members.length = this.size
    for (let i = 0; i < this.size; i++) {
      if (this.#members[i]?.isDead === false) continue
      const process = (this.#members[i] = new Process(this.#world))
      void startReplica(process, `replica-${++this.#starts}`).then((replica) => this.replicas.push(replica))
    }
    this.replicas = this.replicas.filter(({ process }) => !process.isDead)
    const available = this.replicas.filter(({ process }) => this.#members.includes(process))
    for (const [i, shard] of SHARDS.entries()) {
      const [holder, wanted] = [this.#holders.get(shard), available[i % available.length]]
      if (wanted === undefined || holder === wanted) continue
      if (holder === undefined || holder.process.isDead) {
        this.#holders.set(shard, wanted)
        wanted.take(shard)
      } else if (holder.shards.isMovable(shard) && holder.process.stalled.all <= this.#world.loop.elapsedMs)
        void holder.shards.remove(shard, () => this.#holders.delete(shard) && this.balance())
    }
  }

  killAll(): void {
    for (const process of [...this.#members, ...this.replicas.map((one) => one.process)])
      if (process !== undefined) process.isDead = true
  }

  /** Ends the replicas that have left, and the faults that still wait for a write. */
  tidy(): void {
    for (const { process } of this.replicas) {
      process.isDead ||= !this.#members.includes(process)
      process.losing.clear()
    }
  }

  inject(fault: Fault, name: Name): void {
    const { loop } = this.#world
    const process = this.#holders.get(SHARD_OF.get(name)!)?.process ?? this.#members[0]!
    const until = loop.elapsedMs + FAULT_MS
    const effects: Record<Fault, () => unknown> = {
      kill: () => (process.isDead = true),
      freeze: () => (process.stalled.all = Math.max(process.stalled.all, until)),
      evict: () => {
        process.stalled.all = until + LEASE_MS
        loop.after(LEASE_MS, effects.kill)
      },
      handOver: () => this.#members.includes(process) && (this.#members[this.#members.indexOf(process)] = undefined),
      endEngine: () => this.findPlane(name)?.crash(),
      failHost: () => (process.hostFailsUntil = loop.elapsedMs + FAULT_MS / 20),
      delayHost: () => (process.stalled.host = until),
      loseHostResponse: () => process.losing.add('host'),
      loseCommitResponse: () => process.losing.add('store'),
      delayInformer: () => this.replicas.forEach((one) => (one.process.stalled.watch = until)),
      fillMemory: () => (process.memoryFullUntil = until),
    }
    effects[fault]()
    // The end of a fault is a turn, in which waiting requests and moves continue.
    loop.after(FAULT_MS, () => undefined)
  }
}
