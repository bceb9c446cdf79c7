/** Stops the parts of a process in groups. Each part registers its disposer where it starts. */

/**
 * - `handover`: other replicas take the clusters, while everything still runs.
 * - `intake`: no further work arrives.
 * - `work`: the work in progress ends.
 * - `endpoints`: the host stops sending clients here. This needs the Lease, and no reconciliation may undo it.
 * - `resources`: control planes, ports and the Lease.
 */
const GROUPS = ['handover', 'intake', 'work', 'endpoints', 'resources'] as const
export type ShutdownGroup = (typeof GROUPS)[number]

export class Shutdown {
  readonly #stopping = new AbortController()
  readonly #disposers = new Map<ShutdownGroup, (() => unknown)[]>(GROUPS.map((group) => [group, []]))
  #result: Promise<void> | undefined
  /** Aborted after the handover. */
  readonly signal: AbortSignal = this.#stopping.signal

  /** Within a group, what was added last stops first. */
  add(group: ShutdownGroup, ...disposers: readonly (() => unknown)[]): void {
    this.#disposers.get(group)!.push(...disposers)
  }

  /** A stop does not wait for the start, so nothing would stop what a later step of the start begins. */
  readonly step = <T>(work: T | Promise<T>): Promise<T> =>
    Promise.resolve(work).finally(() => this.signal.throwIfAborted())

  /** Runs every disposer once, even if others fail. Rejects with the first failure. */
  run(): Promise<void> {
    return (this.#result ??= this.#runGroups())
  }

  async #runGroups(): Promise<void> {
    const errors: unknown[] = []
    for (const [group, disposers] of this.#disposers) {
      if (group === 'intake') this.#stopping.abort(new Error('the manager is stopping'))
      while (disposers.length > 0) await Promise.try(disposers.pop()!).catch((error: unknown) => errors.push(error))
    }
    if (errors.length > 0) throw errors[0]
  }
}
