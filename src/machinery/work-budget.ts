/**
 * Bounds work that is the product of two inputs, such as a schema and an object. Each input is within its size limit, but
 * their product is not. Work is counted instead of timed, so a request has the same result on every machine.
 */
import { errors } from './status.ts'

/** A step is about one property lookup. The limit takes about half a second. */
export const MAX_WORK_STEPS = 20_000_000

export class WorkBudget {
  readonly #activity: string
  #steps = 0

  /** @param activity the subject of the error message: `validating the object against its schema` */
  constructor(activity: string) {
    this.#activity = activity
  }

  /** @throws StatusError 413 */
  charge(steps: number): void {
    this.#steps += steps
    if (this.#steps > MAX_WORK_STEPS)
      throw errors.requestEntityTooLarge(
        `${this.#activity} exceeds the limit of ${MAX_WORK_STEPS} steps; make either one smaller or simpler`,
      )
  }
}
