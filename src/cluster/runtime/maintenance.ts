/** What clusters want done years or hours from now, without a timer for each: at rest a chore is one number to be compared. */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import type { Log } from '../../controllers/contract.ts'

export interface Chore {
  /** What it does, for logs: `renew certificates`. */
  readonly name: string
  readonly cluster: string
  /** Milliseconds since the epoch; Infinity: there is nothing to do. */
  readonly due: number
  run(): Promise<void>
}

export class Upkeep {
  readonly #chores = new Set<Chore>()
  readonly #log: Log
  /** When the last look was. */
  #looked = 0
  #working: Promise<void> | undefined

  constructor(log: Log) {
    this.#log = log
  }

  /** The returned function takes it out again. */
  add(chore: Chore): () => void {
    this.#chores.add(chore)
    return () => void this.#chores.delete(chore)
  }

  /** Does what is due, one after the other: what fails is tried again by a later look. */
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
    for (const chore of this.#chores) {
      if (chore.due > now) continue
      const { name, cluster } = chore
      try {
        await chore.run()
      } catch (error) {
        if (this.#chores.has(chore)) this.#log.error(`cannot ${name} yet`, { cluster, error: String(error) })
      }
      await yieldToOthers()
    }
  }
}
