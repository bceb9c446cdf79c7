/** Counts memory that the manager holds for tenants besides their stored data, such as the objects that specs refer to. */
import { computeSmallBytes, computeWritableBytes } from './shares.ts'

/** The manager's memory budget has no room. */
export class BudgetExceededError extends Error {}

interface Budget {
  totalBytes: number
  readonly usableBytes: number
  readonly isShort: boolean
  noteChange(): void
}

/** One amount in the budget. Disposing of it returns the amount. */
export interface Charge extends Disposable {
  readonly bytes: number
  /** @throws BudgetExceededError, and then keeps the previous amount */
  resize(bytes: number): void
}

/** The budget is notified when a holder's total passes a multiple of this. */
const NOTICE_BYTES = 256 << 10

export class Charges {
  readonly #budget: Budget
  readonly #bytesByHolder = new Map<string, number>()

  constructor(budget: Budget) {
    this.#budget = budget
  }

  /** The charges of one holder grow together like the data of one cluster, so they leave the reserve of small clusters. */
  open(holder: string): Charge {
    const charge = {
      bytes: 0,
      resize: (bytes: number): void => {
        this.#add(holder, bytes - charge.bytes)
        charge.bytes = bytes
      },
      [Symbol.dispose]: (): void => charge.resize(0),
    }
    return charge
  }

  #add(holder: string, bytes: number): void {
    const budget = this.#budget
    const before = this.#bytesByHolder.get(holder) ?? 0
    const after = before + bytes
    const computeMaxBytes = budget.isShort ? computeSmallBytes : computeWritableBytes
    if (bytes > 0 && after > computeMaxBytes(budget.usableBytes, budget.totalBytes - before))
      throw new BudgetExceededError(
        `${holder} exceeded the manager's memory budget; use less content, or raise the manager's memory limit`,
      )
    budget.totalBytes += bytes
    if (after === 0) this.#bytesByHolder.delete(holder)
    else this.#bytesByHolder.set(holder, after)
    if (Math.floor(before / NOTICE_BYTES) !== Math.floor(after / NOTICE_BYTES)) budget.noteChange()
  }
}
