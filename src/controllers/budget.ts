/**
 * The work budgets of one cluster's controllers. Each reconcile has a budget of its own, and the reconciles that run
 * together share the limits of the event loop and of memory.
 */
import { computeBackoffMs } from '../machinery/backoff.ts'
import { MAX_WORK_STEPS, runWithBudget, WorkBudget, WorkBudgetError, type Cost } from '../machinery/work-budget.ts'

/** A reconcile within both of these sizes is never deferred. */
const SMALL_STEPS = 200_000
const SMALL_BYTES = 1 << 20
/** A large reconcile is deferred once the others of its cluster have taken this many steps in the same event-loop tick. */
export const MAX_TICK_STEPS = MAX_WORK_STEPS / 4
/** A large reconcile is deferred while the others of its cluster hold this many bytes that they have decoded or are writing. */
export const MAX_HELD_BYTES = 32 << 20

/** The steps that the event handlers of a cluster may spend on searches in each period: half of the time. */
const SEARCH_STEPS = 2_000_000
const SEARCH_PERIOD_MS = 100

/** A key that has exceeded its budget ignores changes for a time that doubles between these bounds. */
const FIRST_HOLD_MS = 1000
export const MAX_HOLD_MS = 30_000
/** Each further held key adds this time, so that all of them together leave most of the event loop to others. */
export const HOLD_MS_PER_KEY = 2000

/** Ends a reconcile that has to wait for others. Its object is not at fault. */
export class DeferredError extends WorkBudgetError {
  constructor() {
    super('reconciling several large objects', 'one virtual cluster', {
      cause: 'they run together',
      fix: 'the controller tries again',
    })
  }
}

/** What the reconciles of one cluster use together. */
interface Usage {
  heldBytes: number
  /** Exists from the first charge of a large reconcile to the end of that event-loop tick. */
  tick: { steps: number } | undefined
}

export class ReconcileBudget extends WorkBudget {
  readonly #usage: Usage
  #heldBytes = 0
  #tick: Usage['tick']
  #tickSteps = 0

  constructor(usage: Usage) {
    super('reconciling the object')
    this.#usage = usage
  }

  override charge(steps: number, cost?: Cost): void {
    super.charge(steps, cost)
    if (this.steps <= SMALL_STEPS) return
    const tick = (this.#usage.tick ??= startTick(this.#usage))
    if (tick !== this.#tick) this.#tickSteps = 0
    this.#tick = tick
    if (tick.steps - this.#tickSteps > MAX_TICK_STEPS) this.fail(new DeferredError())
    tick.steps += steps
    this.#tickSteps += steps
  }

  override chargeInput(bytes: number, cost: Cost): void {
    super.chargeInput(bytes, cost)
    this.hold(bytes)
  }

  /** @throws DeferredError */
  hold(bytes: number): void {
    const isLarge = this.#heldBytes + bytes > SMALL_BYTES
    if (isLarge && this.#usage.heldBytes - this.#heldBytes > MAX_HELD_BYTES) this.fail(new DeferredError())
    this.#heldBytes += bytes
    this.#usage.heldBytes += bytes
  }

  /** A write can end after its reconcile, which has then released everything. */
  release(bytes: number = Infinity): void {
    const released = Math.min(bytes, this.#heldBytes)
    this.#heldBytes -= released
    this.#usage.heldBytes -= released
  }
}

function startTick(usage: Usage): { steps: number } {
  setImmediate(() => (usage.tick = undefined))
  return { steps: 0 }
}

export class ClusterBudget {
  readonly #usage: Usage = { heldBytes: 0, tick: undefined }
  /** The keys that have exceeded their budget. Times are those of a monotonic clock. */
  #holds: Map<string, { readonly count: number; readonly until: number }> | undefined
  #search: { readonly budget: WorkBudget; readonly until: number } | undefined

  /** @throws WorkBudgetError (rejects) */
  async reconcile(work: () => Promise<void>): Promise<void> {
    const budget = new ReconcileBudget(this.#usage)
    try {
      await runWithBudget(budget, work)
    } finally {
      budget.release()
    }
  }

  /** Runs a search of an event handler. Returns false if it has not finished, because the handlers have searched too much. */
  search(work: () => void, now: number): boolean {
    if (this.#search === undefined || now >= this.#search.until)
      this.#search = { budget: new WorkBudget('searching', SEARCH_STEPS), until: now + SEARCH_PERIOD_MS }
    const { budget } = this.#search
    if (budget.error !== undefined) return false
    try {
      runWithBudget(budget, work)
      return true
    } catch (error) {
      if (!(error instanceof WorkBudgetError)) throw error
      return false
    }
  }

  /** Records that a key has exceeded its budget. Returns the milliseconds for which it is not reconciled. */
  hold(key: string, now: number): number {
    this.#holds ??= new Map()
    const count = this.#holds.get(key)?.count ?? 0
    this.#holds.delete(key)
    const holdMs = computeBackoffMs(count, FIRST_HOLD_MS, MAX_HOLD_MS) + this.#holds.size * HOLD_MS_PER_KEY
    this.#holds.set(key, { count: count + 1, until: now + holdMs })
    return holdMs
  }

  /** Returns the milliseconds that a key is still held, or 0. */
  getHoldMs(key: string, now: number): number {
    return Math.max(0, (this.#holds?.get(key)?.until ?? now) - now)
  }

  forget(key: string): void {
    this.#holds?.delete(key)
  }
}
