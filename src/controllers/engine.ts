/** The engine that runs the controllers of all clusters of a process: one fair queue, a few workers. */
import { isTerminating } from '../client/errors.ts'
import type { Client } from '../client/contract.ts'
import { systemClock, type Clock } from '../client/clock.ts'
import { createFairQueue } from '../client/fair-queue.ts'
import { Replays } from '../client/informer/replays.ts'
import { ActingClient } from '../client/middleware/acting.ts'
import type { FairQueue, Taken } from '../client/queue.ts'
import { StoreError } from '../store/error.ts'
import { TimeBudget } from '../store/time-budget.ts'
import { StatusError } from '../machinery/status.ts'
import { runOutsideBudget, WorkBudgetError } from '../machinery/work-budget.ts'
import { getControllerActor } from './actors.ts'
import { ClusterBudget, DeferredError } from './budget.ts'
import { BudgetedClient } from './budgeted-client.ts'
import type { Controller, ControllerContext, ControllerFactory, Log, Subject } from './contract.ts'
import { isQuotaRejection, QuotaRetries } from './quota-retries.ts'
import { recordOverBudget } from './recorder.ts'

/** The engine's metrics. All calls are cheap and synchronous. */
export interface EngineMetrics {
  /** Records a reconcile: the milliseconds that the key waited in the queue, and that the work took. */
  worked(cluster: string, controller: string, waited: number, took: number, failed: boolean): void
  /** Counts a reconcile that has exceeded its work budget. */
  exceededBudget?(controller: string): void
}

export interface EngineOptions {
  readonly log: Log
  /** Maximum concurrent reconciles across all clusters. @default 64 */
  readonly concurrency?: number
  /**
   * Maximum concurrent reconciles per cluster, so that a stalled cluster cannot block the others.
   * @default half of concurrency
   */
  readonly clusterConcurrency?: number
  /** @default the process's clock */
  readonly clock?: Clock
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number
  readonly metrics?: EngineMetrics
  /** Called right before a controller of a cluster starts or reconciles a key. */
  readonly onTurn?: (cluster: string) => void
  /** Milliseconds between two log lines about the same failing key. @default 60000 */
  readonly logInterval?: number
}

/** A cluster whose controllers run. `id` is unique in the engine. */
export interface EngineCluster {
  readonly id: string
  readonly client: Client
  /** The cluster's weight in the fair queue. @default 1 */
  readonly weight?: number
  /** Requests event-loop time before each key. Undefined means that work may continue. @default always continue */
  waitForSeat?(): Promise<void> | undefined
}

/** The controllers of a cluster. */
export interface RunningControllers {
  /** Starts another controller. If `old` is set, its initial objects are queued behind new work of any cluster. */
  start(factory: ControllerFactory, old?: boolean): void
  stop(): void
}

/** A cluster in the engine. */
interface Member {
  readonly cluster: EngineCluster
  readonly client: BudgetedClient
  readonly budget: ClusterBudget
  /** The existing objects that starting controllers have yet to see. */
  readonly replays: Replays
  /** Aborted when the cluster's controllers stop. */
  readonly signal: AbortSignal
}

interface Item {
  readonly member: Member
  readonly controller: Controller
  readonly key: string
  /** Runs in place of a reconcile: a step of a replay, or the fallback of {@link ControllerContext.search}. */
  readonly fallback?: () => void
}

/** The key of a cluster's replays in the queue. The keys of controllers contain a slash or a space. */
const REPLAY_KEY = 'replay'

/** Maximum number of failing keys whose last log line is tracked. The oldest is evicted first. */
const REMEMBERED_FAILURES = 10_000
/** A write that is too large is expensive, and fails again until an object changes, which enqueues its key anyway. */
const TOO_LARGE_RETRY_MS = 30_000
/** The same holds for a reconcile past its budget. This time follows its hold. */
export const OVER_BUDGET_RETRY_MS = 60_000
/** Deferred reconciles are spread over this time, so that they do not meet again. */
const MAX_DEFERRAL_MS = 1000

/** Milliseconds per event-loop tick in which keys are started, because many reconciles complete synchronously. */
const TIME_SLICE_MS = 4
/** The same budget for keys of objects that existed before startup. */
const OLD_KEY_BUDGET_MS = 1

/** One per process. */
export class ControllerEngine {
  readonly #options: EngineOptions
  readonly #clock: Clock
  readonly #queue: FairQueue<Item>
  readonly #stops = new Map<string, AbortController>()
  readonly #quotaRetries = new WeakMap<EngineCluster, QuotaRetries>()
  readonly #logged = new Map<string, number>()
  readonly #workers: Promise<void>[]
  readonly #stretches: TimeBudget
  readonly #oldStretches: TimeBudget

  constructor(options: EngineOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
    this.#stretches = new TimeBudget(TIME_SLICE_MS, () => this.#clock.steady())
    this.#oldStretches = new TimeBudget(OLD_KEY_BUDGET_MS, () => this.#clock.steady())
    const concurrency = options.concurrency ?? 64
    const flowConcurrency = options.clusterConcurrency ?? Math.max(1, concurrency >> 1)
    this.#queue = createFairQueue<Item>({ clock: this.#clock, flowConcurrency })
    this.#workers = Array.from({ length: concurrency }, () => this.#work())
  }

  /**
   * Starts a cluster's controllers and queues their initial objects at low priority. The caller still owns the client
   * and must stop the controllers before closing it.
   * @throws Error when a cluster with this id is already running
   */
  add(cluster: EngineCluster, factories: readonly ControllerFactory[]): RunningControllers {
    if (this.#stops.has(cluster.id)) throw new Error(`controllers of cluster ${cluster.id} are already running`)
    const stop = new AbortController()
    this.#stops.set(cluster.id, stop)
    if (cluster.weight !== undefined) this.#queue.setWeight(cluster.id, cluster.weight)
    const member = {
      cluster,
      client: new BudgetedClient(cluster.client),
      budget: new ClusterBudget(),
      replays: new Replays(),
      signal: stop.signal,
    }
    const start = (factory: ControllerFactory, old = false): void => {
      if (!stop.signal.aborted) this.#start(member, factory, old)
    }
    for (const factory of factories) start(factory, true)
    return {
      start,
      stop: () => {
        if (stop.signal.aborted) return
        stop.abort()
        this.#stops.delete(cluster.id)
        this.#queue.removeFlow(cluster.id)
      },
    }
  }

  /** Changes a running cluster's weight in the fair queue. */
  setWeight(id: string, weight: number): void {
    this.#queue.setWeight(id, weight)
  }

  /** Resolves when every queued key of a cluster has been attempted. */
  settled(id: string): Promise<void> {
    return this.#queue.settled(id)
  }

  /** Returns the milliseconds until a cluster's controllers have work, or Infinity. */
  getDelayMs(id: string): number {
    return this.#queue.getDelayMs(id, ({ controller }) => controller.onlyResyncs !== true)
  }

  /** The number of queued keys of one cluster, or of all clusters. */
  backlog(id?: string): number {
    return this.#queue.length(id)
  }

  /** Counts the keys that wait for a worker. A delayed key, such as the next run of a CronJob, does not. */
  countDue(): number {
    return this.#queue.countDue()
  }

  /** Stops all clusters and waits for in-flight work. */
  async close(): Promise<void> {
    for (const stop of this.#stops.values()) stop.abort()
    this.#stops.clear()
    this.#queue.close()
    await Promise.all(this.#workers)
  }

  #start(member: Member, factory: ControllerFactory, old: boolean): void {
    const { cluster, signal } = member
    let finds = false
    /** A controller must not reconcile before its handlers have seen all existing objects. */
    let early: Map<string, readonly [key: string, delay: number]> | undefined = new Map()
    const context: ControllerContext = {
      client: new ActingClient(member.client, () => getControllerActor(controller.name)),
      enqueue: (key, delay = 0) => {
        if (signal.aborted) return
        if (early !== undefined) return void early.set(`${delay}/${key}`, [key, delay])
        const name = `${controller.name}/${key}`
        if (delay > 0) this.#queue.addAfter(cluster.id, name, { member, controller, key }, delay)
        else if (finds) this.#queue.addOld(cluster.id, name, { member, controller, key })
        else this.#queue.add(cluster.id, name, { member, controller, key })
      },
      search: (key, search, fallback) => {
        if (signal.aborted || member.budget.search(search, this.#clock.steady())) return
        this.#queue.add(cluster.id, `${controller.name} ${key}`, { member, controller, key, fallback })
      },
      reportOverBudget: (subject, error) => this.#reportOverBudget(member, controller, subject, error),
      now: () => this.#clock.now(),
      steady: () => this.#clock.steady(),
      random: this.#options.random ?? Math.random,
      log: withFields(this.#options.log, { cluster: cluster.id }),
      signal,
    }
    this.#options.onTurn?.(cluster.id)
    const controller = member.replays.collect(() => factory(context))
    member.replays.collect(() => controller.start())
    member.replays.afterAll(() => {
      const keys = early!
      early = undefined
      finds = old
      for (const [key, delay] of keys.values()) context.enqueue(key, delay)
      finds = false
    })
    this.#continueReplays(member, controller)
  }

  /** Each step is an item of the queue, so it gets a time slice, and the cluster does not count as idle. */
  #continueReplays(member: Member, controller: Controller): void {
    if (member.replays.isDone || member.signal.aborted) return
    const fallback = (): void => {
      if (!member.signal.aborted) member.replays.runStep()
      this.#continueReplays(member, controller)
    }
    this.#queue.add(member.cluster.id, REPLAY_KEY, { member, controller, key: REPLAY_KEY, fallback })
  }

  /** Each key has a call of its own, because a waiting loop would keep its last cluster in memory. */
  async #work(): Promise<void> {
    while (await this.#workOnNext());
  }

  /** Returns false once the queue is closed. */
  async #workOnNext(): Promise<boolean> {
    // Check the time budget before and after taking a key: a taken key can no longer be reordered, and a waiting
    // worker is woken in the middle of other work.
    for (let full = this.#stretches.waitIfExhausted(); full !== undefined; full = this.#stretches.waitIfExhausted())
      await full
    const taken = await this.#queue.take()
    if (taken === undefined) return false
    const stretches = taken.old ? this.#oldStretches : this.#stretches
    for (let full = stretches.waitIfExhausted(); full !== undefined; full = stretches.waitIfExhausted()) await full
    const pause = taken.old ? undefined : taken.item.member.cluster.waitForSeat?.()
    if (pause !== undefined) await pause
    await this.#one(taken)
    return true
  }

  async #one(taken: Taken<Item>): Promise<void> {
    const { member, controller, key, fallback } = taken.item
    const { cluster, budget } = member
    const holdMs = budget.getHoldMs(taken.key, this.#clock.steady())
    if (holdMs > 0) {
      if (!member.signal.aborted) this.#queue.addAfter(taken.flow, taken.key, taken.item, holdMs)
      return taken.done()
    }
    const retries = this.#quotaRetries.get(cluster)
    const quotaChanges = retries?.changes ?? 0
    retries?.delete(taken.key)
    const start = this.#clock.steady()
    let failed = false
    this.#options.onTurn?.(taken.flow)
    try {
      if (fallback === undefined) await budget.reconcile(() => controller.reconcile(key))
      else fallback()
      budget.forget(taken.key)
      this.#queue.forget(taken.flow, taken.key)
    } catch (error) {
      if (this.#stops.has(taken.flow)) {
        failed = true
        this.#retry(taken, error)
        if (isQuotaRejection(error)) this.#awaitQuota(taken, quotaChanges)
        this.#report(taken, error)
      }
    } finally {
      taken.done()
      this.#options.metrics?.worked(taken.flow, controller.name, taken.waited, this.#clock.steady() - start, failed)
    }
  }

  #retry({ flow, key, item }: Taken<Item>, error: unknown): void {
    const { member, controller } = item
    const retryAfter = (delayMs: number): void => this.#queue.addAfter(flow, key, item, delayMs)
    if (error instanceof DeferredError) retryAfter(1 + (this.#options.random ?? Math.random)() * MAX_DEFERRAL_MS)
    else if (error instanceof WorkBudgetError) {
      retryAfter(member.budget.hold(key, this.#clock.steady()) + OVER_BUDGET_RETRY_MS)
      this.#reportOverBudget(member, controller, controller.findSubject?.(item.key), error)
    } else if (error instanceof StatusError && error.code === 413) retryAfter(TOO_LARGE_RETRY_MS)
    else this.#queue.retry(flow, key, item)
  }

  #reportOverBudget({ cluster }: Member, { name }: Controller, subject: Subject | undefined, error: Error): void {
    this.#options.metrics?.exceededBudget?.(name)
    const client = new ActingClient(cluster.client, () => getControllerActor(name))
    const message = `${name} controller: ${error.message}`
    runOutsideBudget(() =>
      recordOverBudget(client, `${name}-controller`, subject, message, () => this.#clock.now()),
    ).catch((failure: unknown) =>
      this.#options.log.debug('event not written', { cluster: cluster.id, controller: name, error: String(failure) }),
    )
  }

  #awaitQuota({ flow, key, item }: Taken<Item>, seenChanges: number): void {
    const { cluster, signal } = item.member
    if (signal.aborted) return
    const retries = this.#quotaRetries.get(cluster) ?? new QuotaRetries(cluster.client, signal)
    this.#quotaRetries.set(cluster, retries)
    retries.add(key, seenChanges, (delayMs) => this.#queue.addAfter(flow, key, item, delayMs))
  }

  /** Conflicts and stops are expected and logged at debug level. Other errors are logged once per key and interval. */
  #report(taken: Taken<Item>, error: unknown): void {
    const fields = {
      cluster: taken.flow,
      controller: taken.item.controller.name,
      key: taken.item.key,
      error: error instanceof Error ? error.message : String(error),
      // Log the stack for programming errors, but not for API errors.
      ...(error instanceof Error && !(error instanceof StatusError) ? { stack: error.stack } : {}),
    }
    const isStopping = error instanceof StoreError && error.code === 'closed'
    const isConflict = error instanceof StatusError && error.code === 409
    if (isConflict || isTerminating(error) || isStopping || error instanceof DeferredError) {
      this.#options.log.debug('reconcile will be retried', fields)
      return
    }
    const id = `${taken.flow}\n${taken.key}`
    const now = this.#clock.steady()
    const last = this.#logged.get(id)
    if (last !== undefined && now - last < (this.#options.logInterval ?? 60_000)) return
    this.#logged.delete(id)
    this.#logged.set(id, now)
    if (this.#logged.size > REMEMBERED_FAILURES) this.#logged.delete(this.#logged.keys().next().value!)
    this.#options.log.warn('reconcile failed', fields)
  }
}

/** The same log with fields on every line. */
function withFields(log: Log, common: Record<string, unknown>): Log {
  return {
    debug: (msg, fields) => log.debug(msg, { ...common, ...fields }),
    info: (msg, fields) => log.info(msg, { ...common, ...fields }),
    warn: (msg, fields) => log.warn(msg, { ...common, ...fields }),
    error: (msg, fields) => log.error(msg, { ...common, ...fields }),
  }
}
