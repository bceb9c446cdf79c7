/**
 * Limits concurrent writes to the host by additive increase and multiplicative decrease: a 429, a server error or a
 * timeout halves the limit, and a full round of successful responses raises it by one.
 *
 * Slow responses may be caused by too many writes or by slow admission webhooks. The limiter halves the limit as a
 * trial. If responses stay as slow, concurrency was not the cause, and the limit is restored.
 */

export interface LimiterOptions {
  /** @default 32 */
  readonly initial?: number
  /** @default 2 */
  readonly min?: number
  /** @default 256 */
  readonly max?: number
  /** Monotonic milliseconds. */
  steady(): number
}

/** Workers allowed beyond the limit, because much work needs no write. */
const SPARE = 16
/** A response that takes at most this long never counts as slow. */
const SLOW = 500
/** A response is slow if it takes more than this multiple of the baseline. */
const FACTOR = 4
/** This many consecutive slow responses start a trial, and the median of this many responses decides it. */
const RUN = 9
/** A trial succeeds if latency drops to this fraction or less. */
const HELPED = 0.75
/** A trial is abandoned after this time, because too few writes of its kind have occurred. */
const PATIENCE = 30_000

/** Latencies of one kind of write, in milliseconds. */
interface Times {
  /** The baseline: the lowest latency seen, or one that a trial showed to be independent of concurrency. */
  usual: number
  /** The current run of slow responses. */
  slow: number[]
}

/** A temporary reduction of the limit, to test whether latency drops. */
interface Trial {
  readonly kind: string
  readonly since: number
  /** The limit before the trial. */
  readonly limit: number
  /** The median latency before the trial. `after` holds the latencies of the writes that started during it. */
  readonly before: number
  readonly after: number[]
}

export class Limiter {
  readonly #options: Required<LimiterOptions>
  #limit: number
  #inFlight = 0
  #good = 0
  #lastCut = Number.NEGATIVE_INFINITY
  readonly #times = new Map<string, Times>()
  #trial: Trial | undefined
  readonly #waiting: (() => void)[] = []
  #changed = Promise.withResolvers<void>()
  #closed = false

  constructor(options: LimiterOptions) {
    this.#options = { initial: 32, min: 2, max: 256, ...options }
    this.#limit = this.#options.initial
  }

  get limit(): number {
    return this.#limit
  }

  get inFlight(): number {
    return this.#inFlight
  }

  /** Resolves when another write may start. */
  async acquire(): Promise<void> {
    if (this.#inFlight < this.#limit) this.#inFlight++
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
  }

  /**
   * Resolves when the worker with this index may take work. Few workers beyond the limit are active, because work that
   * has left the fair queue no longer waits in a fair order.
   */
  async seat(worker: number): Promise<void> {
    while (!this.#closed && worker >= this.#limit + SPARE) await this.#changed.promise
  }

  /** Wakes all waiting workers. */
  close(): void {
    this.#closed = true
    this.#changed.resolve()
  }

  /**
   * Ends a write.
   *
   * @param milliseconds the latency of the write
   * @param overloaded whether the host throttled the write, failed or did not respond
   * @param kind a group of writes with similar latency, such as `create pods`. The number of groups must be small.
   */
  release(milliseconds: number, overloaded: boolean, kind: string): void {
    this.#inFlight--
    if (overloaded) {
      this.#trial = undefined
      this.#good = 0
      // Halve at most once per round trip: the next responses still reflect the old limit.
      if (this.#options.steady() - this.#lastCut > Math.max(100, milliseconds)) this.#cut()
    } else {
      const trial = this.#trial
      if (trial !== undefined && this.#options.steady() - trial.since > PATIENCE) this.#restore(trial)
      this.#time(milliseconds, kind)
      if (++this.#good >= this.#limit && this.#trial === undefined) this.#set(this.#limit + 1)
    }
    // The slot is reserved for the waiter, so that no other write takes it before the waiter runs.
    while (this.#waiting.length > 0 && this.#inFlight < this.#limit) {
      this.#inFlight++
      this.#waiting.shift()!()
    }
  }

  #cut(): void {
    this.#lastCut = this.#options.steady()
    this.#set(Math.floor(this.#limit / 2))
  }

  #set(limit: number): void {
    const before = this.#limit
    this.#good = 0
    this.#limit = Math.min(this.#options.max, Math.max(this.#options.min, limit))
    if (this.#limit <= before) return
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
  }

  #time(milliseconds: number, kind: string): void {
    let times = this.#times.get(kind)
    if (times === undefined) this.#times.set(kind, (times = { usual: milliseconds, slow: [] }))
    if (this.#trial?.kind === kind) this.#judge(this.#trial, times, milliseconds)
    if (milliseconds <= SLOW || milliseconds <= times.usual * FACTOR) {
      times.usual = Math.min(times.usual, milliseconds)
      times.slow = []
      return
    }
    times.slow.push(milliseconds)
    if (times.slow.length < RUN) return
    const before = middle(times.slow)
    times.slow = []
    if (this.#trial !== undefined || this.#limit === this.#options.min) return
    this.#trial = { kind, since: this.#options.steady(), limit: this.#limit, before, after: [] }
    this.#cut()
  }

  #judge(trial: Trial, times: Times, milliseconds: number): void {
    // Writes that started before the trial do not count.
    if (this.#options.steady() - milliseconds < trial.since) return
    trial.after.push(milliseconds)
    if (trial.after.length < RUN) return
    this.#trial = undefined
    times.slow = []
    const after = middle(trial.after)
    if (after <= trial.before * HELPED) return
    times.usual = after
    this.#restore(trial)
  }

  #restore({ limit }: Trial): void {
    this.#trial = undefined
    this.#set(Math.max(this.#limit, limit))
  }
}

const middle = (numbers: readonly number[]): number => numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!
