/**
 * The contract of controllers.
 *
 * A controller is level-triggered: `start` subscribes to informers and enqueues keys, and `reconcile` reads the current
 * state and takes one step toward the desired state. One engine (engine.ts) runs the controllers of all clusters of a
 * process on one fair queue, with one flow per cluster. An idle cluster costs no timer and no work.
 *
 * Each reconcile has a work budget (budget.ts). The client, informers, selectors and `sameValue` charge it. Any other loop
 * over the product of two inputs calls `chargeWork`, and a loop that expands a number works in batches. An event handler
 * takes time only in proportion to its own object, and looks for other objects through affected.ts.
 */
import type { Client, Resource } from '../client/contract.ts'
import type { WorkBudgetError } from '../machinery/work-budget.ts'

/** The dependencies of a controller. The clock, randomness and log are injected. */
export interface ControllerContext {
  readonly client: Client
  /** Enqueues a key of this controller, now or after `delay` milliseconds. */
  enqueue(key: string, delay?: number): void
  /**
   * Runs a search of an event handler now. If the cluster's handlers have searched too much, the search may stop at any point,
   * and `fallback` runs later instead, once for all searches of this controller with the same scope.
   */
  search(scope: string, search: () => void, fallback: () => void): void
  /** Reports an object that has exceeded a budget of its own within a reconcile. */
  reportOverBudget(subject: Subject, error: WorkBudgetError): void
  /** Milliseconds since the epoch. */
  now(): number
  /** Milliseconds of a monotonic clock, for durations. */
  steady(): number
  /** A number in [0, 1). */
  random(): number
  readonly log: Log
  /** Aborted when the cluster stops. */
  readonly signal: AbortSignal
}

/** The object that gets the Warning event when a reconcile exceeds its budget. */
export interface Subject {
  readonly resource: Resource
  /** `namespace/name`, or the name of a cluster-scoped object. */
  readonly key: string
}

export interface Controller {
  /** The lower-case name in metrics and logs, such as `replicaset`. */
  readonly name: string
  /** Whether its delayed keys only repeat a check, so that a cluster need not be in memory for them. @default false */
  readonly onlyResyncs?: boolean
  /** Returns the object that a key stands for. @default the namespace kube-system */
  findSubject?(key: string): Subject | undefined
  /** Subscribes to informers and enqueues keys. Called once; the subscriptions end when the client closes. */
  start(): void
  /** Reconciles one key. If the promise rejects, the key is retried with backoff. */
  reconcile(key: string): Promise<void>
}

/** Creates a controller for one cluster. */
export interface ControllerFactory {
  (context: ControllerContext): Controller
  /**
   * Whether pending pods depend on this controller. In a large cluster, other controllers start later. @default false
   */
  readonly urgent?: boolean
}

/** A controller that is started lazily, when an object of one of its kinds is written. */
export interface LazyController<Facts> {
  /** Returns undefined if a cluster with these settings does not run the controller. */
  of(facts: Facts): ControllerFactory | undefined
  /** Key prefixes, such as `core/pods/`. If absent, every kind starts the controller. */
  readonly kinds?: ReadonlySet<string>
  /** Only objects whose JSON contains one of these strings start the controller. */
  readonly words?: readonly string[]
  /** Whether the controller recreates missing objects, and must therefore run at every start. @default false */
  readonly restores?: boolean
}

/** Structured log: one JSON line with `msg` and the fields. */
export interface Log {
  debug(msg: string, fields?: Record<string, unknown>): void
  info(msg: string, fields?: Record<string, unknown>): void
  warn(msg: string, fields?: Record<string, unknown>): void
  error(msg: string, fields?: Record<string, unknown>): void
}
