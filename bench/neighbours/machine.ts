/** Keeps two disturbances out of a tail latency: what the previous case has left running, and other virtual machines. */
import { readFileSync } from 'node:fs'
import { pause } from '../report.ts'

const IDLE_WINDOW_MS = 250
const MIN_IDLE_SHARE = 0.9
const MAX_IDLE_WINDOWS = 40
const MAX_STOLEN_SHARE = 0.01
/** After this many disturbed attempts the last one counts, and the controls decide. */
const MAX_ATTEMPTS = 4

/** Returns a function that gives the shares of the time of all CPUs since this call. */
function startCounting(): () => { idle: number; stolen: number } {
  // The columns are user, nice, system, idle, iowait, irq, softirq and steal.
  const read = (): number[] => readFileSync('/proc/stat', 'utf8').split(/\s+/, 9).slice(1).map(Number)
  const before = read()
  return () => {
    const ticks = read().map((count, column) => count - before[column]!)
    const total = ticks.reduce((sum, count) => sum + count)
    return { idle: ticks[3]! / total, stolen: ticks[7]! / total }
  }
}

export async function waitForIdleMachine(): Promise<void> {
  for (let window = 0; window < MAX_IDLE_WINDOWS; window++) {
    const readShares = startCounting()
    await pause(IDLE_WINDOW_MS)
    if (readShares().idle >= MIN_IDLE_SHARE) return
  }
  process.stderr.write('the machine does not become idle; stop other programs\n')
}

/** Repeats a measurement during which the hypervisor took the CPUs away. The result has no part in that decision. */
export async function measureUndisturbed(measure: () => Promise<number>): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    const readShares = startCounting()
    const result = await measure()
    const { stolen } = readShares()
    if (stolen <= MAX_STOLEN_SHARE) return result
    process.stderr.write(
      `the hypervisor took ${(stolen * 100).toFixed(1)} % of the CPU time of the result ${result.toFixed(2)}\n`,
    )
    if (attempt === MAX_ATTEMPTS) return result
  }
}
