/**
 * Runs the clusters' periodic tasks without a timer for each. A task that is not due costs one comparison per check.
 */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import type { Log } from '../../controllers/contract.ts'

export interface Chore {
  /** A verb phrase for log messages, such as `renew certificates`. */
  readonly name: string
  readonly cluster: string
  /** Milliseconds since the epoch, or Infinity if there is nothing to do. */
  readonly due: number
  run(): Promise<void>
}

export class Upkeep {
  readonly #chores = new Set<Chore>()
  readonly #log: Log
  /** The time of the latest check. */
  #looked = 0
  #working: Promise<void> | undefined

  constructor(log: Log) {
    this.#log = log
  }

  /** Returns a function that removes the task. */
  add(task: Chore): () => void {
    this.#chores.add(task)
    return () => void this.#chores.delete(task)
  }

  /** Runs the due tasks one at a time. A later call retries a task that fails. */
  look(now: number): Promise<void> {
    this.#looked = now
    return (this.#working ??= this.#work().finally(() => (this.#working = undefined)))
  }

  async #work(): Promise<void> {
    for (let now = 0; now !== this.#looked;) {
      now = this.#looked
      await this.#round(now)
    }
  }

  async #round(now: number): Promise<void> {
    for (const task of this.#chores) {
      if (task.due > now) continue
      const { name, cluster } = task
      try {
        await task.run()
      } catch (error) {
        if (this.#chores.has(task)) this.#log.error(`failed to ${name}; will retry`, { cluster, error: String(error) })
      }
      await yieldToOthers()
    }
  }
}
