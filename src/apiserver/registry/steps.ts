/**
 * Runs stepwise work without blocking other requests.
 *
 * A write of 64 KiB or more yields between its steps (`yieldIfLarge` in `core.ts`), and deletecollection processes 256
 * KiB at a time. Other long tenant input is also processed in steps: a 100,000-character expression, a policy with
 * thousands of expressions, the rules of a role, the addresses of endpoints. The CEL lexer, checker and cost estimator
 * are generators, as are the validations of such kinds (`validateInSteps`). Regular expressions cannot be compiled in
 * steps, so those that would take more than about 25 ms are rejected as too large (`machinery/pattern-weight.ts`).
 *
 * `test/server/fuzz.test.ts` checks that no hostile request blocks the event loop for 50 ms.
 * `test/server/fuzz/costly.ts` lists requests that are accepted and slow.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Steps } from '../../machinery/schema/index.ts'
import type { Seat } from '../contract.ts'

/** Milliseconds of one time slice. */
const TIME_SLICE_MS = 8
/** Milliseconds of work that run synchronously before the first yield. */
const SHORT = 2

/**
 * Returns the result synchronously if the work is short, and otherwise a promise, yielding in between. With a seat, the
 * steps are charged to the tenant, and only one of its in-flight requests runs at a time.
 */
export function runSteps<T>(steps: Steps<T>, seat?: Pick<Seat, 'yieldIfDue'>): T | Promise<T> {
  const end = performance.now() + SHORT
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
    if (performance.now() > end) return seat === undefined ? goOn(steps) : runStepsForTenant(seat, steps)
  }
}

/** Milliseconds of one step within a tenant's time slice. */
const PIECE = 0.4

/** Like {@link runSteps}, within the tenant's time slices. */
export async function runStepsForTenant<T>(seat: Pick<Seat, 'yieldIfDue'> | undefined, steps: Steps<T>): Promise<T> {
  if (seat === undefined) return runSteps(steps)
  for (;;) {
    const end = performance.now() + PIECE
    do {
      const step = steps.next()
      if (step.done === true) return step.value
    } while (performance.now() < end)
    const pause = seat.yieldIfDue()
    if (pause !== undefined) await pause
  }
}

async function goOn<T>(steps: Steps<T>): Promise<T> {
  for (;;) {
    await nextTurn()
    const end = performance.now() + TIME_SLICE_MS
    while (performance.now() < end) {
      const step = steps.next()
      if (step.done === true) return step.value
    }
  }
}
