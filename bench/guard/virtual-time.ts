/**
 * Importing this module stops the clocks and timers of the process. Time then passes only through the
 * functions below, so the machine's load cannot change time slices, batches or periodic work.
 */
import { createHook } from 'node:async_hooks'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'
import { setImmediate as nextTick } from 'node:timers/promises'
import { Random } from '../../test/e2e/storms/random.ts'

const START_MS = Date.UTC(2030, 0, 1)
const STEP_MS = 10
const MAX_WAIT_MS = 600_000
/** The duration of an event-loop tick without work. Sums of a binary fraction are exact. */
const EMPTY_TICK_MS = 1 / 64

/** Time that has passed, and that the timers have not seen yet. */
let spentMs = 0

mock.timers.enable({ apis: ['Date', 'setTimeout', 'setInterval'], now: START_MS })
syncBuiltinESMExports()
performance.now = () => Date.now() - START_MS + spentMs
performance.eventLoopUtilization = () => ({ idle: performance.now(), active: 0, utilization: 0 })
// Timers have random jitter.
const random = new Random(1)
Math.random = () => random.next()

/** Cryptographic jobs in the thread pool, which `getActiveResourcesInfo` omits. Only asynchronous ones get `ondone`. */
const jobs = new Map<number, object>()
createHook({
  init: (id, type, _trigger, job) => void (type.endsWith('REQUEST') && jobs.set(id, job)),
  after: (id) => void jobs.delete(id),
}).enable()

function isBusy(): boolean {
  for (const [id, job] of jobs) if (!('ondone' in job)) jobs.delete(id)
  return jobs.size > 0 || process.getActiveResourcesInfo().some((type) => /Immediate|Req/.test(type))
}

/** Lets periods of this duration pass until `work` has ended, and returns its result. */
export async function runFor<T>(durationMs: number, work: Promise<T>): Promise<T> {
  let hasEnded = false
  void Promise.allSettled([work]).then(() => (hasEnded = true))
  for (let elapsedMs = STEP_MS; elapsedMs <= MAX_WAIT_MS; elapsedMs += STEP_MS) {
    do await nextTick()
    while (isBusy())
    mock.timers.tick(STEP_MS)
    if (hasEnded && elapsedMs % durationMs === 0) return work
  }
  throw new Error(`the work has not ended after ${MAX_WAIT_MS} ms of virtual time`)
}

/** Stands for CPU-bound work of this duration, within {@link runTicks}. */
export function spend(durationMs: number): void {
  spentMs += durationMs
}

/** Lets time pass with every event-loop tick until `work` has ended, also while the process is busy. */
export async function runTicks(work: Promise<unknown>): Promise<void> {
  let hasEnded = false
  void Promise.allSettled([work]).then(() => (hasEnded = true))
  for (const endMs = performance.now() + MAX_WAIT_MS; performance.now() < endMs;) {
    await nextTick()
    spentMs += EMPTY_TICK_MS
    const wholeMs = hasEnded ? Math.ceil(spentMs) : Math.floor(spentMs)
    spentMs = Math.max(0, spentMs - wholeMs)
    if (wholeMs > 0) mock.timers.tick(wholeMs)
    if (hasEnded) return void (await work)
  }
  throw new Error(`the work has not ended after ${MAX_WAIT_MS} ms of virtual time`)
}
