/**
 * Reinvocation of the mutating pass. When a policy or webhook changes the object, the pass runs once more so that the
 * built-in plug-ins see the change. Each policy and webhook opts in through its `reinvocationPolicy`.
 */
export class Reinvocation {
  /** Whether a webhook or policy changed the object. */
  wanted = false
  /** This is the second run. */
  again = false
  readonly #memories = new Map<string, unknown>()

  /** Returns the state that a plug-in keeps between its first invocation and the reinvocation. */
  memory<T>(plugin: string, build: () => T): T {
    let memory = this.#memories.get(plugin) as T | undefined
    if (memory === undefined) this.#memories.set(plugin, (memory = build()))
    return memory
  }
}

/** Whether a webhook or policy has changed the object. The tenant controls both, so such a write has no privilege of the engine. */
export const isAlteredByTenant = (request: { readonly reinvocation?: Reinvocation } | undefined): boolean =>
  request?.reinvocation?.wanted === true

/** Tracks which of a plug-in's webhooks or policies are reinvoked: those after which the object changed. */
export class ReinvocationTracker {
  readonly #invoked = new Set<string>()
  readonly #due = new Set<string>()

  /** Registers a callee that wants to be reinvoked if the object changes after it. */
  invoked(key: string): void {
    this.#invoked.add(key)
  }

  /** Records that the object changed: the callees invoked so far must be reinvoked. */
  changed(): void {
    for (const key of this.#invoked) this.#due.add(key)
    this.#invoked.clear()
  }

  isDue(key: string): boolean {
    return this.#due.has(key)
  }
}
