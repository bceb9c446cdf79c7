/**
 * Stepwise work: a generator that yields where other requests may run. The work itself reads no clock; its driver
 * decides when to pause.
 *
 * Validation of custom resources yields between rules and between expensive patterns, and the registry runs it for
 * eight milliseconds per time slice. Patterns are RE2. A pattern longer than 4,096 characters is rejected, as is a
 * string that would take more than 0.1 seconds to match.
 */
export type Steps<T> = Generator<undefined, T, undefined>

/** Runs all steps synchronously. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}
