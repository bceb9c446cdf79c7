/**
 * Runs the clusters' periodic tasks without a timer for each. A task that is not due costs one comparison per check.
 */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import type { Log } from '../../controllers/contract.ts'

export interface PeriodicTask {
  /** A verb phrase for log messages, such as `renew certificates`. */
  readonly name: string
  readonly cluster: string
  /** Milliseconds since the epoch, or Infinity if there is nothing to do. */
  readonly due: number
  run(): Promise<void>
}

const CHECKS_PER_TICK = 1000

export class MaintenanceScheduler {
  readonly #tasks = new Set<PeriodicTask>()
  readonly #log: Log
  /** The time of the latest check. */
  #checkedAt = 0
  #working: Promise<void> | undefined

  constructor(log: Log) {
    this.#log = log
  }

  /** Returns a function that removes the task. */
  add(task: PeriodicTask): () => void {
    this.#tasks.add(task)
    return () => void this.#tasks.delete(task)
  }

  /** Runs the due tasks one at a time. A later call retries a task that fails. */
  runDue(now: number): Promise<void> {
    this.#checkedAt = now
    return (this.#working ??= this.#work().finally(() => (this.#working = undefined)))
  }

  async #work(): Promise<void> {
    for (let now = 0; now !== this.#checkedAt;) {
      now = this.#checkedAt
      await this.#round(now)
    }
  }

  async #round(now: number): Promise<void> {
    let checked = 0
    for (const task of this.#tasks) {
      if (++checked % CHECKS_PER_TICK === 0) await yieldToOthers()
      if (!this.#tasks.has(task) || task.due > now) continue
      const { name, cluster } = task
      try {
        await task.run()
      } catch (error) {
        if (this.#tasks.has(task)) this.#log.error(`failed to ${name}; will retry`, { cluster, error: String(error) })
      }
      await yieldToOthers()
    }
  }
}
