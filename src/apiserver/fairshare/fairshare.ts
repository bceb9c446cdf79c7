/**
 * Fair sharing of one process among its packed clusters. Every request that a tenant can send passes through it. A
 * request runs when it has its seats, otherwise waits in its tenant's queue, and gets 429 when that queue is full.
 * While it runs, it shares the event loop ({@link TimeSlicer}). Watches are counted separately, because they hold
 * memory rather than CPU, and are subject only to time slicing.
 *
 * Work requests a time slice when it starts and between its steps: requests, list items, selectors, watch flushes,
 * proxied bodies and compression (on one thread per CPU, minus one). A step that overruns its slice makes the tenant
 * wait longer, except for 20 ms per second, because garbage collection can hit any tenant. A response has one 64 KiB
 * chunk in flight to TLS, and chunks are reused (`http/chunks.ts`). Large bodies on many connections are interleaved
 * (`transport/throttle.ts`). A request does not hold a seat while it waits for a slow client. `bench/neighbours.ts`
 * measures the result.
 */
import { availableParallelism } from 'node:os'
import { errors, type StatusError } from '../../machinery/status.ts'
import type { Seat } from '../contract.ts'
import { BusyTime } from './busy-time.ts'
import { ClientMemory, CONNECTION_BYTES, LONG_RUNNING_BYTES } from './client-memory.ts'
import { SeatScheduler } from './seat-scheduler.ts'
import { TimeSlicer } from './time-slicer.ts'

export interface FairShareOptions {
  /** Requests (by cost) that run at a time in this process. @default 64 */
  readonly seats?: number
  /** Requests that one cluster may have waiting. @default 512 */
  readonly queue?: number
  /** Requests of all clusters that may wait. @default 16 384 */
  readonly total?: number
  /** Seats that a cluster gets each round. @default 4 */
  readonly quantum?: number
  /** Seats reserved for each cluster, and as many again for its urgent requests. @default 8 */
  readonly reserve?: number
  /** The time slice: milliseconds for which a cluster may use the event loop before others run. @default 0.5 */
  readonly slice?: number
  /** Longest wait in milliseconds. @default 15 000 */
  readonly maxWait?: number
  /** Watches and other long-running requests that one cluster may have open. @default 4096 */
  readonly longRunning?: number
  /** Returns the size of the pool for connections and long-running requests: see {@link ClientMemory}. @default no limit */
  readonly clientPoolBytes?: () => number
  /** Called with the seconds that an admitted request waited. Not called if it did not wait. @default none */
  readonly onWait?: (cluster: string, seconds: number) => void
  /** Called with the seconds for which no waiting work of a cluster got a time slice. @default none */
  readonly onStall?: (cluster: string, seconds: number) => void
  /** Called for each rejected request. @default none */
  readonly onReject?: (cluster: string, why: 'queue-full' | 'time-out' | 'long-running' | 'client-memory') => void
  /** Called right before work of a cluster starts or continues. @default none */
  readonly onTurn?: (cluster: string) => void
  /** Monotonic milliseconds. @default performance.now */
  readonly clock?: () => number
}

/** Releases the counted resource. Calling it again does nothing. */
export type Release = () => void

/** The seats that a request needs. */
export interface SeatRequest {
  /** Seats: 1 for one object, more for lists. @default 1 */
  readonly cost?: number
  /** Whether the request precedes its tenant's other requests. @default false */
  readonly urgent?: boolean
  /** The declared size of the body. @default 0 */
  readonly bodyBytes?: number
  /** Aborts the wait. Read only if the request has to wait. */
  readonly signal?: AbortSignal
}

/** The seat of an admitted request. */
export interface HeldSeat extends Seat {
  /** Releases the seats. Calling it again does nothing. */
  release(): void
}

interface Waiter {
  readonly since: number
  admit(): void
  reject(error: unknown): void
}

/** Defaults of the options. */
export const FAIR_SHARE_DEFAULTS = {
  seats: 64,
  queue: 512,
  total: 16_384,
  quantum: 4,
  reserve: 8,
  maxWait: 15_000,
  longRunning: 4096,
} as const satisfies FairShareOptions

const RETRY_AFTER = 1
const CLIENT_MEMORY_EXCEEDED =
  "the open connections and watches of this cluster use all of its share of the server's memory; close some, or ask the host administrator to raise the manager's memory limit"
const ADMITTED = 'no longer waiting'
/** Every waiter has already been admitted, so the wait has no limit. */
const HELPERS = { seats: Math.max(1, availableParallelism() - 1), reserve: 0, quantum: 1, queue: 1e6, maxWait: 300_000 }

/** A larger write takes many time slices. It keeps its urgent seat, but gets and Lease renewals may pass it. */
const MAX_URGENT_BODY_BYTES = 8 << 10

export class FairShare {
  readonly #options: FairShareOptions
  readonly #rounds: SeatScheduler<Waiter>
  readonly #timeSlicer: TimeSlicer
  readonly #clock: () => number
  /** The total number of seats. */
  readonly seats: number
  readonly busyTime: BusyTime
  /** Only clusters that have some. */
  readonly #long = new Map<string, number>()
  readonly #clientMemory: ClientMemory
  #helpers: FairShare | undefined
  #armed = false

  constructor(options: FairShareOptions = {}) {
    this.#options = options
    this.#clock = options.clock ?? (() => performance.now())
    const { seats, queue, total, quantum, reserve } = { ...FAIR_SHARE_DEFAULTS, ...options }
    this.seats = seats
    this.#clientMemory = new ClientMemory(options.clientPoolBytes ?? (() => Infinity))
    this.#rounds = new SeatScheduler({ seats, queue, total, quantum, reserve })
    this.busyTime = new BusyTime(this.#clock)
    this.#timeSlicer = new TimeSlicer({
      onTurn: options.onTurn,
      onBusy: (cluster, milliseconds) => this.busyTime.add(cluster, milliseconds),
      onStall: (cluster, milliseconds) => options.onStall?.(cluster, milliseconds / 1000),
      ...(options.slice !== undefined && { slice: options.slice }),
    })
  }

  /** Seats in use and requests waiting, now. */
  get load(): { readonly seats: number; readonly waiting: number } {
    return { seats: this.#rounds.used, waiting: this.#rounds.waiting }
  }

  /**
   * Admits a request, immediately or after queueing.
   * @throws StatusError 429 with retryAfterSeconds when the queue is full or the wait times out; the signal's reason
   */
  admit(cluster: string, request: SeatRequest = {}): HeldSeat | Promise<HeldSeat> {
    const { cost = 1, urgent = false, bodyBytes = 0 } = request
    const runsFirst = urgent && bodyBytes <= MAX_URGENT_BODY_BYTES
    // Urgent and normal requests have separate queues, so that neither can starve the other.
    const line = urgent ? `${cluster}!` : cluster
    const seats = this.#rounds.seatsOf(cost)
    const held = new HeldSeats(this, cluster, line, seats, runsFirst)
    if (this.#rounds.enter(line, seats)) {
      const pause = this.#timeSlicer.enter(cluster, runsFirst)
      return pause === undefined ? held : pause.then(() => held)
    }
    return this.#queue(cluster, line, seats, request.signal)
      .then(() => this.#timeSlicer.enter(cluster, runsFirst))
      .then(() => held)
  }

  /** Requests event-loop time: see {@link TimeSlicer.enter}. */
  yieldIfDue(cluster: string, urgent = false): Promise<void> | undefined {
    return this.#timeSlicer.enter(cluster, urgent)
  }

  /** Requests event-loop time for background work: see {@link TimeSlicer.follow}. */
  follow(cluster: string, inFlight: number): Promise<void> | undefined {
    const pause = this.#timeSlicer.follow(cluster, inFlight)
    if (pause === undefined) this.beginTurn(cluster)
    return pause
  }

  /** See {@link TimeSlicer.reserve}. */
  reserve(cluster: string): void {
    this.#timeSlicer.reserve(cluster)
  }

  /** Announces work of a cluster that does not wait for a time slice. */
  beginTurn(cluster: string): void {
    this.#options.onTurn?.(cluster)
  }

  /** Acquires seats as soon as they are free. @throws as {@link admit} */
  async take(cluster: string, line: string, seats: number): Promise<void> {
    if (!this.#rounds.enter(line, seats)) await this.#queue(cluster, line, seats, undefined)
  }

  #queue(cluster: string, line: string, seats: number, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    const waiting = Promise.withResolvers<void>()
    // Pass an explicit reason; otherwise an error would be constructed for each waiter.
    const stop = signal && new AbortController()
    const waiter: Waiter = {
      since: this.#clock(),
      admit: () => {
        stop?.abort(ADMITTED)
        waiting.resolve()
      },
      reject: (error) => {
        stop?.abort(ADMITTED)
        waiting.reject(error)
      },
    }
    if (!this.#rounds.queue(line, seats, waiter)) {
      this.#options.onReject?.(cluster, 'queue-full')
      return Promise.reject(tooMany())
    }
    signal?.addEventListener(
      'abort',
      () => {
        if (this.#rounds.withdraw(line, waiter)) waiter.reject(signal.reason)
        this.#advance()
      },
      { once: true, signal: stop!.signal },
    )
    this.#arm()
    return waiting.promise
  }

  /** Runs work on helper threads, with a concurrency that leaves one CPU for the event loop. */
  async pack<T>(cluster: string, work: () => Promise<T>): Promise<T> {
    const helpers = (this.#helpers ??= new FairShare({ ...HELPERS, clock: this.#clock }))
    await helpers.take(cluster, cluster, 1)
    try {
      return await work()
    } finally {
      helpers.give(cluster, 1)
    }
  }

  /** Releases seats. */
  give(line: string, seats: number): void {
    this.#rounds.release(line, seats)
    this.#advance()
  }

  /** Counts a client connection. The caller releases it exactly once. @throws StatusError 429 */
  admitConnection(cluster: string): () => void {
    this.#takeClientMemory(cluster, CONNECTION_BYTES)
    return () => this.#clientMemory.release(cluster, CONNECTION_BYTES)
  }

  #takeClientMemory(cluster: string, bytes: number): void {
    if (this.#clientMemory.take(cluster, bytes)) return
    this.#options.onReject?.(cluster, 'client-memory')
    throw errors.tooManyRequests(CLIENT_MEMORY_EXCEEDED, RETRY_AFTER)
  }

  /**
   * Counts a watch or another request without an end.
   * @param requestBytes the memory that the request's headers and body may hold
   * @throws StatusError 429
   */
  admitLongRunning(cluster: string, requestBytes = 0): Release {
    const open = this.#long.get(cluster) ?? 0
    if (open >= (this.#options.longRunning ?? FAIR_SHARE_DEFAULTS.longRunning)) {
      this.#options.onReject?.(cluster, 'long-running')
      throw tooMany()
    }
    const bytes = LONG_RUNNING_BYTES + requestBytes
    this.#takeClientMemory(cluster, bytes)
    this.#long.set(cluster, open + 1)
    let over = false
    return () => {
      if (over) return
      over = true
      this.#clientMemory.release(cluster, bytes)
      const left = this.#long.get(cluster)! - 1
      if (left === 0) this.#long.delete(cluster)
      else this.#long.set(cluster, left)
    }
  }

  /** Long-running requests of a cluster. */
  longRunning(cluster: string): number {
    return this.#long.get(cluster) ?? 0
  }

  #advance(): void {
    if (this.#rounds.waiting === 0) return
    for (let next = this.#rounds.next(); next !== undefined; next = this.#rounds.next()) {
      this.#options.onWait?.(clusterOf(next.id), (this.#clock() - next.item.since) / 1000)
      next.item.admit()
    }
  }

  /** One timer serves all waiters, and none exists without waiters. */
  #arm(): void {
    if (this.#armed) return
    this.#armed = true
    const pause = Math.max(50, this.#maxWait / 4)
    setTimeout(() => {
      this.#armed = false
      this.#expire()
      if (this.#rounds.waiting > 0) this.#arm()
    }, pause).unref()
  }

  get #maxWait(): number {
    return this.#options.maxWait ?? FAIR_SHARE_DEFAULTS.maxWait
  }

  #expire(): void {
    const oldest = this.#clock() - this.#maxWait
    for (;;) {
      const late = [...this.#rounds.heads()].filter(({ item }) => item.since <= oldest)
      if (late.length === 0) break
      for (const { id, item } of late) {
        this.#rounds.withdraw(id, item)
        this.#options.onReject?.(clusterOf(id), 'time-out')
        item.reject(tooMany())
      }
    }
    this.#advance()
  }
}

class HeldSeats implements HeldSeat {
  readonly #share: FairShare
  readonly #cluster: string
  readonly #line: string
  readonly #seats: number
  readonly #urgent: boolean
  #state: 'held' | 'lent' | 'over' = 'held'

  constructor(share: FairShare, cluster: string, line: string, seats: number, urgent: boolean) {
    this.#share = share
    this.#cluster = cluster
    this.#line = line
    this.#seats = seats
    this.#urgent = urgent
  }

  release(): void {
    if (this.#state === 'held') this.#share.give(this.#line, this.#seats)
    this.#state = 'over'
  }

  yieldIfDue(): Promise<void> | undefined {
    return this.#share.yieldIfDue(this.#cluster, this.#urgent)
  }

  beginTurn(): void {
    this.#share.beginTurn(this.#cluster)
  }

  async without<T>(work: () => Promise<T>): Promise<T> {
    // In a nested wait, or after the request has ended, no seat is held that could be released.
    if (this.#state !== 'held') return work()
    this.#state = 'lent'
    this.#share.give(this.#line, this.#seats)
    try {
      return await work()
    } finally {
      await this.#back()
      this.beginTurn()
    }
  }

  pack<T>(work: () => Promise<T>): Promise<T> {
    return this.#share.pack(this.#cluster, work)
  }

  async #back(): Promise<void> {
    if (this.#isOver()) return
    await this.#share.take(this.#cluster, this.#line, this.#seats)
    if (this.#isOver()) this.#share.give(this.#line, this.#seats)
    else this.#state = 'held'
  }

  /** The seat may be released during the wait. */
  #isOver(): boolean {
    return this.#state === 'over'
  }
}

const clusterOf = (line: string): string => (line.endsWith('!') ? line.slice(0, -1) : line)

function tooMany(): StatusError {
  return errors.tooManyRequests('The apiserver is currently overloaded, please try again later.', RETRY_AFTER)
}
