/** Starts and ends the replicas, and gives each shard to one of them, in place of the membership in PostgreSQL. */
import { getShard } from '../../../src/manager/replicas/shards.ts'
import type { ClusterRuntime } from '../../../src/manager/runtime/cluster-runtime.ts'
import { NAMES, type Fault, type Name, type Topology } from '../system.ts'
import type { FakePlane } from './engines.ts'
import { NAMESPACE } from './host.ts'
import { Process } from './process.ts'
import { LEASE_MS, startSingleProcess, type Manager, type Replica } from './replica.ts'
import { startSupervisor } from './supervisor.ts'
import type { World } from './world.ts'

export const toKey = (name: Name): string => `${NAMESPACE}/${name}`
const SHARD_OF = new Map(NAMES.map((name) => [name, getShard(toKey(name))]))
/** The holder of shard 0 runs the expiry. */
const SHARDS = [...new Set([...SHARD_OF.values(), 0])]
const FAULT_MS = 2000
const NEXT_WORKER = { shared: 'isolated', isolated: 'dedicated', dedicated: 'shared' } as const

export class Fleet {
  size: number
  readonly #world: World
  readonly #topology: Topology
  /** Includes those that are leaving, so that the next check sees what they have kept. */
  #managers: Manager[] = []
  /** The processes that accept shards, or will once they have started. */
  readonly #members: (Process | undefined)[] = []
  readonly #holders = new Map<number, Manager>()
  #starts = 0

  constructor(world: World, topology: Topology) {
    this.#world = world
    this.#topology = topology
    this.size = this.#isSingle ? 1 : 2
  }

  get #isSingle(): boolean {
    return this.#topology === 'the workers of a single manager'
  }

  get replicas(): Replica[] {
    return this.#managers.flatMap((manager) => manager.listReplicas())
  }

  findHolder(name: Name): Replica | undefined {
    const holder = this.#holders.get(SHARD_OF.get(name)!)
    const isServing = holder?.process.isDead === false && holder.shards.isServing(SHARD_OF.get(name)!)
    return isServing ? holder.findReplica(toKey(name)) : undefined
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
      const address = `replica-${++this.#starts}`
      const start = this.#topology === 'replicas' ? startSingleProcess : startSupervisor
      void start(process, { address, name: this.#isSingle ? undefined : address }).then((one) =>
        this.#managers.push(one),
      )
    }
    this.#managers = this.#managers.filter(({ process }) => !process.isDead)
    const available = this.#managers.filter(({ process }) => this.#members.includes(process))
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
    for (const process of [...this.#members, ...this.#managers.map((one) => one.process)])
      if (process !== undefined) process.isDead = true
  }

  /** Ends the replicas that have left, and the faults that still wait for a write. */
  tidy(): void {
    for (const { process } of this.replicas) process.losing.clear()
    for (const { process } of this.#managers) process.isDead ||= !this.#members.includes(process)
  }

  inject(fault: Fault, name: Name): void {
    const { loop, placements, changes } = this.#world
    const holder = this.#holders.get(SHARD_OF.get(name)!)
    const process = holder?.process ?? this.#members[0]!
    const worker = holder?.findWorker?.(toKey(name))
    const serving = worker?.process ?? process
    const until = loop.elapsedMs + FAULT_MS
    const effects: Record<Fault, () => unknown> = {
      kill: () => (process.isDead = true),
      freeze: () => (process.stalled.all = Math.max(process.stalled.all, until)),
      evict: () => {
        process.stalled.all = until + LEASE_MS
        loop.after(LEASE_MS, effects.kill)
      },
      handOver: () =>
        this.#isSingle
          ? effects.kill()
          : this.#members.includes(process) && (this.#members[this.#members.indexOf(process)] = undefined),
      endEngine: () => this.findPlane(name)?.crash(),
      failHost: () => (serving.hostFailsUntil = loop.elapsedMs + FAULT_MS / 20),
      delayHost: () => (serving.stalled.host = until),
      loseHostResponse: () => serving.losing.add('host'),
      loseCommitResponse: () => serving.losing.add('store'),
      delayInformer: () => [...this.#managers, ...this.replicas].forEach((one) => (one.process.stalled.watch = until)),
      fillMemory: () => (serving.memoryFullUntil = until),
      killWorker: () => worker?.kill(),
      freezeWorker: () => worker && (serving.stalled.all = Math.max(serving.stalled.all, until)),
      hangWorker: () => {
        if (worker !== undefined) serving.stalled.all = until + FAULT_MS
        loop.after(FAULT_MS, effects.killWorker)
      },
      moveToNextWorker: () => {
        placements.set(name, NEXT_WORKER[placements.get(name) ?? 'shared'])
        changes.emit('placement', name)
      },
    }
    effects[fault]()
    // The end of a fault is a turn, in which waiting requests and moves continue.
    loop.after(FAULT_MS, () => undefined)
  }
}
