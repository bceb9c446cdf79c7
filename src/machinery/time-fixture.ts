/** Helpers for tests that measure time. */

/** A fixed piece of work, and the milliseconds that it takes where times are told as they are. */
const WORK = JSON.stringify(
  Array.from({ length: 200 }, (_, i) => ({ name: `name-${i}`, labels: { a: `v${i}`, b: 'c' }, n: [i, i + 1] })),
)
const WORK_TIME = 0.08

/** How many times slower this thread is: machines differ, and others take part of the core's speed in processor time, too. */
export function slowness(): number {
  let least = Number.POSITIVE_INFINITY
  for (let i = 0; i < 5; i++) {
    const start = performance.now()
    JSON.parse(WORK)
    least = Math.min(least, performance.now() - start)
  }
  return Math.min(Math.max(least / WORK_TIME, 1), 4)
}

/** Processor milliseconds of this thread: other work of a busy machine does not count. */
export const spent = (): number => {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

/** The most that this thread did in one turn while something ran: what somebody else would wait, in milliseconds. */
export async function longestTurn<T>(work: () => Promise<T>): Promise<{ result: T; longest: number }> {
  let longest = 0
  let last = spent()
  let running = true
  const look = (): void => {
    const now = spent()
    longest = Math.max(longest, now - last)
    last = now
    if (running) setImmediate(look)
  }
  setImmediate(look)
  const result = await work()
  running = false
  look()
  return { result, longest }
}

/**
 * Milliseconds of processor time that a call takes on a machine of the usual speed: the least of some calls, because
 * compilers and collectors of the process work beside it, more so on a busy machine. No more are made once one took less
 * than `enough`.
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
