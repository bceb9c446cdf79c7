/** The state of one evaluation: its remaining budget and its variables. */

/** Thrown when the budget is exhausted. Expressions cannot absorb it. */
export class LimitReachedError {}
const LIMIT_REACHED = new LimitReachedError()

/**
 * Upstream's cost units are coarse: comparing two lists costs a tenth of their length, whatever they contain. Work is
 * charged in addition, at roughly ten nanoseconds per unit, so that no evaluation can take long.
 */
const WORK_LIMIT = 1_000_000

export class Context {
  cost = 0
  work = 0
  readonly limit: number
  /** Variables of the program, then those of its loops. */
  readonly slots: unknown[]
  readonly #load: (context: Context, slot: number) => unknown

  /** @param load computes the value of a variable that is read for the first time */
  constructor(limit: number, slots: unknown[], load: (context: Context, slot: number) => unknown) {
    this.limit = limit
    this.slots = slots
    this.#load = load
  }

  load(slot: number): unknown {
    return (this.slots[slot] = this.#load(this, slot))
  }

  charge(units: number): void {
    this.cost += units
    if (this.cost > this.limit) throw LIMIT_REACHED
  }

  /** Charges work that upstream's cost does not account for. */
  labour(units: number): void {
    this.work += units
    if (this.work > WORK_LIMIT) throw LIMIT_REACHED
  }
}
