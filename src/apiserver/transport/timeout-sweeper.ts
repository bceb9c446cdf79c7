/**
 * One coarse timer for all connections of the process. Transport timeouts are seconds to minutes long and do not
 * justify a timer per connection. The timer runs only while a connection exists.
 */

/** Something with time-outs. `now` is monotonic, in milliseconds. */
export interface Sweepable {
  sweep(now: number): void
}

/** Milliseconds between sweeps: how late a time-out may come. */
export const SWEEP_INTERVAL_MS = 2_000

const all = new Set<Sweepable>()
let timer: NodeJS.Timeout | undefined

/** Calls `sweep` from now on until the returned function is called. */
export function registerForSweep(swept: Sweepable): () => void {
  all.add(swept)
  timer ??= setInterval(sweepAll, SWEEP_INTERVAL_MS).unref()
  return () => {
    all.delete(swept)
    if (all.size > 0 || timer === undefined) return
    clearInterval(timer)
    timer = undefined
  }
}

/** Monotonic milliseconds. */
export function monotonic(): number {
  return performance.now()
}

function sweepAll(): void {
  const now = monotonic()
  for (const swept of all) swept.sweep(now)
}
