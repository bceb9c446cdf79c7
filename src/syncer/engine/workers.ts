/** Takes work from the queues within a time budget, and retries and tracks the work that fails. */
import { isTerminating } from '../../client/errors.ts'
import { TimeBudget } from '../../store/time-budget.ts'
import { isReason } from '../../machinery/status.ts'
import type { Session } from '../tenant/session.ts'
import type { ConcurrencyLimiter } from '../throttle/concurrency-limiter.ts'
import type { Tenant } from '../types.ts'
import { BlockedError, type Blocker, overBudget } from '../work/blocker.ts'
import type { Direction, Queues, Work } from '../work/queues.ts'
import type { Outcome, PendingTracker } from '../work/tracker.ts'
import { isTracked, type TrackedWork } from './pending/subjects.ts'
import { WorkBudgetError } from '../../machinery/work-budget.ts'

export interface WorkerOptions {
  /** Called when work fails, unless the host has only repeated its rejection. The work is retried. */
  onError?(message: string, fields: Record<string, unknown>): void
  /** Called with the time (milliseconds) that work of a tenant waited in a queue. */
  onWait?(direction: Direction, tenant: Tenant, milliseconds: number): void
  /**
   * Waits for the tenant's fair share of the event loop before each work item, as its API requests do. Returns
   * undefined if the item may start at once.
   *
   * @param inFlight the tenant's work items in flight, including this one
   * @default no waiting
   */
  waitForSeat?(tenant: Tenant, inFlight: number): Promise<void> | undefined
  /** Called right before a work item of a tenant runs. */
  readonly onTurn?: ((uid: string) => void) | undefined
  /** Workers per queue. The concurrency limiter restricts `down` further. @default 256, 256, 64 and 32 */
  readonly workers?: Partial<Record<Direction, number>>
}

export interface WorkerContext {
  readonly queues: Queues
  readonly limiter: ConcurrencyLimiter
  readonly pending: PendingTracker<TrackedWork>
  /** By tenant uid. */
  readonly sessions: ReadonlyMap<string, Session>
  run(direction: Direction, work: Work): Promise<Outcome | void>
  describeFailure(work: TrackedWork, error: unknown): Blocker
}

/** A worker waits for the commit of its write, so the workers of a queue bound the writes that share one commit. */
const DEFAULT_WORKERS: Record<Direction, number> = { down: 256, up: 256, events: 64, requests: 32 }

/** Time budget for starting work in one event-loop tick. */
const WORK_BUDGET_MS = 4
/** The same budget for objects that existed before the tenant's sync started. */
const INITIAL_SYNC_BUDGET_MS = 1

export class Workers {
  readonly #options: WorkerOptions
  readonly #context: WorkerContext
  readonly #running: Promise<void>[] = []
  readonly #workBudget = new TimeBudget(WORK_BUDGET_MS, () => performance.now())
  readonly #initialSyncBudget = new TimeBudget(INITIAL_SYNC_BUDGET_MS, () => performance.now())

  constructor(options: WorkerOptions, context: WorkerContext) {
    this.#options = options
    this.#context = context
  }

  start(): void {
    for (const direction of Object.keys(DEFAULT_WORKERS) as Direction[]) {
      const count = this.#options.workers?.[direction] ?? DEFAULT_WORKERS[direction]
      for (let i = 0; i < count; i++) this.#running.push(this.#runWorker(direction, i))
    }
  }

  /** Resolves when all workers have exited, which they do once the queues and the limiter are closed. */
  async waitForExit(): Promise<void> {
    await Promise.all(this.#running)
  }

  /** Each item has a call of its own, because a waiting loop would keep its last session and that tenant's data in memory. */
  async #runWorker(direction: Direction, worker: number): Promise<void> {
    while (await this.#runNext(direction, worker));
  }

  /** Returns false once the queue is closed. */
  async #runNext(direction: Direction, worker: number): Promise<boolean> {
    const { queues, limiter, pending, sessions } = this.#context
    const queue = queues.of(direction)
    if (direction === 'down') await limiter.admitWorker(worker)
    for (let full = this.#workBudget.waitIfExhausted(); full !== undefined; full = this.#workBudget.waitIfExhausted())
      await full
    const taken = await queue.take()
    if (taken === undefined) return false
    const { flow, key, item, waited, old } = taken
    const { session } = item
    // A start queues many existing objects. Most are in sync and finish without I/O, so they get a smaller budget.
    if (old) {
      const budget = this.#initialSyncBudget
      for (let full = budget.waitIfExhausted(); full !== undefined; full = budget.waitIfExhausted()) await full
    }
    // Cleanup work delays no tenant, so its wait time is not reported.
    else if (item.what !== 'namespace' && item.what !== 'initialSyncDone')
      this.#options.onWait?.(direction, session.tenant, waited)
    const tracked = direction === 'down' && isTracked(item) && !session.stopped ? item : undefined
    let outcome: Outcome
    try {
      session.inFlight++
      const seat = old ? undefined : this.#options.waitForSeat?.(session.tenant, session.inFlight)
      if (seat !== undefined) await seat
      if (sessions.get(flow) === session) {
        this.#options.onTurn?.(flow)
        if (tracked !== undefined) pending.noteStarted(flow, key, tracked)
        outcome = (await this.#context.run(direction, item)) ?? undefined
      }
      queue.forget(flow, key)
    } catch (error) {
      if (isObsolete(direction, item, error)) queue.forget(flow, key)
      else if (tracked !== undefined && error instanceof WorkBudgetError) {
        // A retry would only repeat the work. A change of the object, or a resync, queues it again.
        queue.forget(flow, key)
        outcome = overBudget(error.message)
      } else if (!session.stopped) {
        const blocker = tracked && this.#context.describeFailure(tracked, error)
        // A tenant can cause a lasting rejection, whose retries would fill the log.
        const isRepeated =
          blocker?.reason === 'SyncError' && blocker.message === pending.get(flow, key)?.blocker?.message
        if (!isRepeated && (!isTracked(item) || !isOrdinaryWait(error)))
          this.#options.onError?.(`sync ${direction} of ${key} failed`, {
            tenant: flow,
            error: error instanceof Error ? error.message : String(error),
          })
        queue.retry(flow, key, item)
        outcome = blocker
      }
    } finally {
      if (tracked !== undefined && !session.stopped) pending.noteFinished(flow, key, outcome)
      session.inFlight--
      taken.done()
    }
    return true
  }
}

/** Whether the work wrote to the tenant about an object that is being deleted with its namespace, so that no retry can succeed. */
function isObsolete(direction: Direction, { what }: Work, error: unknown): boolean {
  return direction !== 'down' && (what === 'object' || what === 'event') && isTerminating(error)
}

/** Whether work waits only for a cache, the end of a namespace or another object, and so needs no administrator. */
function isOrdinaryWait(error: unknown): boolean {
  if (error instanceof BlockedError) return error.cause === undefined && error.blocker.reason === 'SyncDelayed'
  return isReason(error, 'Conflict') || isTerminating(error)
}
