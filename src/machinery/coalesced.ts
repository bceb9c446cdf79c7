/** Runs a task at most once at a time. All callers that arrive during a run share the next one. */
export class Coalesced<T = void> {
  readonly #task: () => Promise<T>
  #current: Promise<unknown> = Promise.resolve()
  #next: Promise<T> | undefined

  constructor(task: () => Promise<T>) {
    this.#task = task
  }

  /** Settles with a run that starts after this call. */
  run(): Promise<T> {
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
