/**
 * Evaluates a tenant's CEL expressions synchronously while that is fast, and otherwise in time slices that let other
 * requests run.
 */
import { setImmediate } from 'node:timers/promises'
import { errors } from '../../../machinery/status.ts'
import type { Call } from '../../contract.ts'

/** Milliseconds of one time slice. A single expression is bounded by its cost. */
const SLICE = 1
/** Maximum milliseconds of work per request, regardless of its deadline. */
export const MAX_EVALUATION_MS = 10_000

/** A point at which work may be interrupted. The work waits for a promise, and a rejection aborts it. */
export type Pause = void | Promise<void>

/** Awaits a promise within time-sliced work. */
export function* waitFor<T>(wait: Promise<T>): Generator<Pause, T> {
  let value: T | undefined
  yield wait.then((given) => {
    value = given
  })
  return value as T
}

/**
 * Runs `work` to completion; it yields where it may be interrupted.
 * @throws StatusError 504 when it takes too long or the request is abandoned
 */
export function runInTimeSlices<T>(work: Generator<Pause, T>, call: Call): T | Promise<T> {
  const start = performance.now()
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
    const spent = performance.now() - start
    if (step.value instanceof Promise) return rest(work, call, spent, step.value)
    if (spent > SLICE) return rest(work, call, spent)
  }
}

async function rest<T>(
  work: Generator<Pause, T>,
  { seat, signal, deadline }: Call,
  before: number,
  first?: Promise<void>,
): Promise<T> {
  let spent = before
  let wait = first
  for (;;) {
    const pause = wait ?? (seat === undefined ? setImmediate() : seat.yieldIfDue())
    // A granted turn must be used synchronously, or the work is charged to nobody.
    if (pause !== undefined) await pause
    wait = undefined
    signal?.throwIfAborted()
    const start = performance.now()
    if (spent > MAX_EVALUATION_MS || (deadline !== undefined && start > deadline)) {
      throw errors.timeout('request did not complete within requested timeout - context deadline exceeded')
    }
    for (;;) {
      const step = work.next()
      if (step.done === true) return step.value
      const slice = performance.now() - start
      if (step.value instanceof Promise) wait = step.value
      else if (slice <= SLICE) continue
      spent += slice
      break
    }
  }
}
