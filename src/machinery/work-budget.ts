/**
 * Bounds work that is the product of two inputs, such as a schema and an object, or that expands a number. Each input is
 * within its size limit, but the work is not. Work is counted instead of timed, so the result is the same on every machine.
 *
 * A request passes its budget along. A reconciliation or a translation runs in `runWithBudget`, and the code that it calls
 * charges that budget with `chargeWork` and `chargeOutput`, also after an `await`.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { MAX_DECODED_BYTES, measureSize } from './codec/decoded-size.ts'
import { errors, StatusError } from './status.ts'

/** A step is about one property lookup. The limit takes about half a second. */
export const MAX_WORK_STEPS = 20_000_000
/** The decoded size of all objects that one reconciliation writes, or that one translation produces. */
export const MAX_OUTPUT_BYTES = 64 << 20
/** The bytes of a stored object that one step decodes. */
export const DECODED_BYTES_PER_STEP = 4
/** The reason of the Warning event on an object that has exceeded its budget. */
export const BUDGET_EXCEEDED_REASON = 'WorkBudgetExceeded'

/** What a charge pays for, in the words of the error message. */
export interface Cost {
  /** Follows "while": `matching label selectors`. */
  readonly cause: string
  /** An imperative: `use fewer or shorter selectors`. */
  readonly fix: string
}

/** 413 for work past the budget. */
export class WorkBudgetError extends StatusError {
  constructor(activity: string, limit: string, cost: Cost | undefined) {
    const rest = cost === undefined ? '; make either one smaller or simpler' : ` while ${cost.cause}; ${cost.fix}`
    super(errors.requestEntityTooLarge(`${activity} exceeds the limit of ${limit}${rest}`).status)
  }
}

export class WorkBudget {
  readonly #activity: string
  readonly #maxSteps: number
  #steps = 0
  #outputBytes = 0
  #error: WorkBudgetError | undefined

  /** @param activity the subject of the error message: `validating the object against its schema` */
  constructor(activity: string, maxSteps: number = MAX_WORK_STEPS) {
    this.#activity = activity
    this.#maxSteps = maxSteps
  }

  /** Set once a limit is exceeded. Every later charge throws it again, so code that catches it cannot continue for long. */
  get error(): WorkBudgetError | undefined {
    return this.#error
  }

  get steps(): number {
    return this.#steps
  }

  get outputBytes(): number {
    return this.#outputBytes
  }

  /** @throws WorkBudgetError */
  charge(steps: number, cost?: Cost): void {
    this.#steps += steps
    if (this.#steps > this.#maxSteps) this.#error ??= this.#exceed(`${this.#maxSteps} steps`, cost)
    if (this.#error !== undefined) throw this.#error
  }

  /** Charges the decoding of a stored object. @throws WorkBudgetError */
  chargeInput(bytes: number, cost: Cost): void {
    this.charge(bytes / DECODED_BYTES_PER_STEP, cost)
  }

  /** Returns the decoded size of the value. The walk stops at the limit. @throws WorkBudgetError */
  chargeOutput(value: unknown, cost: Cost, maxBytes: number): number {
    if (this.#error !== undefined) throw this.#error
    const bytes = measureSize(value, maxBytes)
    this.#outputBytes += bytes
    if (bytes > maxBytes) this.#error = this.#exceed(`${formatBytes(maxBytes)} for one object`, cost)
    else if (this.#outputBytes > MAX_OUTPUT_BYTES)
      this.#error = this.#exceed(`${formatBytes(MAX_OUTPUT_BYTES)} of output`, cost)
    if (this.#error !== undefined) throw this.#error
    return bytes
  }

  protected fail(error: WorkBudgetError): never {
    throw (this.#error ??= error)
  }

  #exceed(limit: string, cost: Cost | undefined): WorkBudgetError {
    return new WorkBudgetError(this.#activity, limit, cost)
  }
}

const formatBytes = (bytes: number): string => (bytes < 1 << 20 ? `${bytes / 1024} KiB` : `${bytes / 2 ** 20} MiB`)

/** A timer or a callback inherits its creator's scope, so the scope loses its budget when the work has ended. */
interface Scope {
  budget: WorkBudget | undefined
}

const scopes = new AsyncLocalStorage<Scope | undefined>()
let isEnforced = true

/**
 * For the amplification search, which must find the known faults without the budgets of `runWithBudget` and batches.
 * @internal
 */
export function setBudgetsEnforced(value: boolean): void {
  isEnforced = value
}

/**
 * Runs work, which may be asynchronous, with a current budget.
 * @throws WorkBudgetError if the work has exceeded the budget, even if the work has caught that error
 */
export function runWithBudget<T>(budget: WorkBudget, work: () => T): T {
  if (!isEnforced) return work()
  const scope: Scope = { budget }
  const end = (): void => {
    scope.budget = undefined
    if (budget.error !== undefined) throw budget.error
  }
  let result: T | undefined
  try {
    result = scopes.run(scope, work)
  } finally {
    if (!(result instanceof Promise)) end()
  }
  return result instanceof Promise ? (result.finally(end) as T) : result
}

/** Runs work that must not charge the current budget. A write needs this, because its commit notifies other tenants too. */
export function runOutsideBudget<T>(work: () => T): T {
  return scopes.run(undefined, work)
}

export const getCurrentBudget = (): WorkBudget | undefined => scopes.getStore()?.budget

/** Charges the current budget, if there is one. Call it before the work. @throws WorkBudgetError */
export function chargeWork(steps: number, cost: Cost): void {
  getCurrentBudget()?.charge(steps, cost)
}

/**
 * Measures a value before it is copied or serialized, and charges the current budget. Shared parts count each time.
 * @returns the decoded size, or 0 without a current budget
 * @throws WorkBudgetError
 */
export function chargeOutput(value: unknown, cost: Cost, maxBytes: number = MAX_DECODED_BYTES): number {
  return getCurrentBudget()?.chargeOutput(value, cost, maxBytes) ?? 0
}

/** Returns the number of items that one reconciliation or translation may expand. */
export const limitBatch = (maxItems: number): number => (isEnforced ? maxItems : Infinity)
