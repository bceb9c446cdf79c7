/** Helpers for tests that measure time. */

/** A fixed workload, and the milliseconds that it takes on the reference machine. */
const WORK = JSON.stringify(
  Array.from({ length: 200 }, (_, i) => ({ name: `name-${i}`, labels: { a: `v${i}`, b: 'c' }, n: [i, i + 1] })),
)
const WORK_TIME = 0.08

/** How many times slower this thread is than the reference. Machines differ, and other load inflates CPU time too. */
export function slowness(): number {
  let least = Number.POSITIVE_INFINITY
  for (let i = 0; i < 5; i++) {
    const start = performance.now()
    JSON.parse(WORK)
    least = Math.min(least, performance.now() - start)
  }
  return Math.min(Math.max(least / WORK_TIME, 1), 4)
}

/** CPU milliseconds of this thread, excluding other work on a busy machine. */
export const spent = (): number => {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

/** The longest event-loop tick, in milliseconds, while `work` ran: the time that another request would wait. */
export async function longestTick<T>(work: () => Promise<T>): Promise<{ result: T; longest: number }> {
  let longest = 0
  let last = spent()
  let running = true
  const sample = (): void => {
    const now = spent()
    longest = Math.max(longest, now - last)
    last = now
    if (running) setImmediate(sample)
  }
  setImmediate(sample)
  const result = await work()
  running = false
  sample()
  return { result, longest }
}

/**
 * The CPU milliseconds of a call, scaled to the reference machine. It is the minimum of several calls, because the JIT
 * compiler and garbage collector add time, especially on a busy machine. Stops once a call takes less than `enough`.
 */
export function leastTime(enough: number, call: () => void): number {
  let least = Number.POSITIVE_INFINITY
  for (let i = 0; i < 8 && least >= enough; i++) {
    const before = process.cpuUsage()
    call()
    const { user, system } = process.cpuUsage(before)
    least = Math.min(least, (user + system) / 1000 / slowness())
  }
  return least
}
