/** How long changes of virtual clusters waited until the host was told, for their `status.waitMilliseconds`. */

/** Milliseconds below which nobody feels a difference. */
const SHORT = 10

export class Waits {
  /** Of those that something has waited for since they were told last. */
  readonly #sums = new Map<string, { total: number; count: number }>()

  /** @param id of the state of a virtual cluster */
  add(id: string, milliseconds: number): void {
    const sum = this.#sums.get(id) ?? { total: 0, count: 0 }
    sum.total += milliseconds
    sum.count++
    this.#sums.set(id, sum)
  }

  /** What to tell of it; `told` is good until it is twice or half of that, so that a busy one is not written all the time. */
  of(id: string, told: number | undefined): number | undefined {
    const sum = this.#sums.get(id)
    if (sum === undefined) return told
    const mean = Math.round(sum.total / sum.count)
    const ratio = Math.max(mean, SHORT) / Math.max(told ?? 0, SHORT)
    return told === undefined || ratio >= 2 || ratio <= 0.5 ? mean : told
  }

  /** It was told, or has gone. */
  forget(id: string): void {
    this.#sums.delete(id)
  }
}
