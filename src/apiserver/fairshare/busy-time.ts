/** Measures how long the work of a cluster runs or waits for the event loop. A cluster is measured from its first sample on. */
export class BusyTime {
  readonly #clock: () => number
  readonly #periods = new Map<string, { readonly since: number; busyMs: number }>()

  /** @param clock returns monotonic milliseconds */
  constructor(clock: () => number) {
    this.#clock = clock
  }

  add(cluster: string, milliseconds: number): void {
    const period = this.#periods.get(cluster)
    if (period !== undefined) period.busyMs += milliseconds
  }

  /** Returns the busy share of the time since the previous call, or undefined for the first call. */
  sample(cluster: string): number | undefined {
    const now = this.#clock()
    const period = this.#periods.get(cluster)
    this.#periods.set(cluster, { since: now, busyMs: 0 })
    return period === undefined || now === period.since ? undefined : Math.min(1, period.busyMs / (now - period.since))
  }

  forget(cluster: string): void {
    this.#periods.delete(cluster)
  }
}
