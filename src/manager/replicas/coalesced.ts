/** Runs a task at most once at a time. All callers that arrive during a run share the next one. */
export class Coalesced {
  readonly #task: () => Promise<void>
  #current: Promise<unknown> = Promise.resolve()
  #next: Promise<void> | undefined

  constructor(task: () => Promise<void>) {
    this.#task = task
  }

  /** Settles with a run that starts after this call. */
  run(): Promise<void> {
    if (this.#next === undefined) {
      this.#next = this.#current.then(() => {
        this.#next = undefined
        return this.#task()
      })
      this.#current = this.#next.catch(() => undefined)
    }
    return this.#next
  }

  /** Resolves when the runs that were requested so far have ended. */
  async settled(): Promise<void> {
    await this.#current
  }
}
