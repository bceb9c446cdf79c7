/** Keeps manager processes running, as a Deployment would, and injects the faults that real processes can have. */
import { setTimeout as delay } from 'node:timers/promises'
import { Semaphore } from '../../../src/machinery/semaphore.ts'
import { getShard } from '../../../src/manager/replicas/shards.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/managers.ts'
import { hasExited } from '../../support/quarantine.ts'
import type { NetworkPath, ReplicaProcess, ReplicaSet } from '../../support/replicas.ts'
import { end } from '../../support/tenantry.ts'
import type { Fault, Name } from '../system.ts'

const FAULT_MS = 1000

async function interruptPath(path: NetworkPath, delivers: boolean): Promise<void> {
  path.cut()
  await delay(FAULT_MS)
  path.heal(delivers)
}

async function freeze({ child }: ReplicaProcess, until: Promise<unknown>): Promise<void> {
  child.kill('SIGSTOP')
  await until.finally(() => child.kill('SIGCONT'))
}

export const PROCESS_FAULTS = {
  kill: ({ child }) => end(child, 'SIGKILL'),
  handOver: ({ child }) => end(child, 'SIGTERM'),
  freeze: (replica) => freeze(replica, delay(FAULT_MS)),
  async evict(replica, set, isAlone) {
    const isEvicted = async () => isAlone || !(await set.readHolders()).includes(replica.address)
    await freeze(replica, eventually('the frozen replica has lost its shards', isEvicted))
  },
  failHost: ({ toHost }) => interruptPath(toHost, false),
  delayHost: ({ toHost }) => interruptPath(toHost, true),
  loseCommitResponse: ({ toDatabase }) => interruptPath(toDatabase, false),
} satisfies Partial<Record<Fault, (replica: ReplicaProcess, set: ReplicaSet, isAlone: boolean) => Promise<unknown>>>

export class Managers {
  size = 2
  readonly #set: ReplicaSet
  readonly #changing = new Semaphore(1)
  #starts = 0

  constructor(set: ReplicaSet) {
    this.#set = set
  }

  get running(): ReplicaProcess[] {
    return [...this.#set.replicas.values()].filter(({ child }) => !hasExited(child))
  }

  async findHolder(name: Name): Promise<ReplicaProcess | undefined> {
    const holder = (await this.#set.readHolders())[getShard(`${at.namespace}/${name}`)]
    return this.running.find(({ address }) => address === holder)
  }

  /** Each process gets a new address, so `status.replica` shows whether it has reconciled a cluster. */
  scale(before?: () => Promise<unknown>): Promise<void> {
    return this.#changing.take(async () => {
      await before?.()
      for (const { child } of this.running.slice(this.size)) await end(child, 'SIGTERM')
      const length = this.size - this.running.length
      await Promise.all(Array.from({ length }, () => this.#set.start(2 + (this.#starts++ % 250))))
    })
  }

  restart(whileDown?: () => Promise<unknown>): Promise<void> {
    return this.scale(() => Promise.all(this.running.map(({ child }) => end(child, 'SIGKILL'))).then(whileDown))
  }

  inject(fault: Fault, name: Name): Promise<void> {
    return this.scale(async () => {
      const replica = (await this.findHolder(name)) ?? this.running[0]
      if (replica)
        await PROCESS_FAULTS[fault as keyof typeof PROCESS_FAULTS](replica, this.#set, this.running.length < 2)
    })
  }
}
