/**
 * Limits concurrent writes to the host by additive increase and multiplicative decrease: a 429, a server error or a
 * timeout halves the limit, and a full round of successful responses raises it by one.
 *
 * Slow responses may be caused by too many writes or by slow admission webhooks. The limiter halves the limit as a
 * trial. If responses stay as slow, concurrency was not the cause, and the limit is restored.
 */

export interface ConcurrencyLimiterOptions {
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
const SPARE_WORKERS = 16
/** A response that takes at most this long never counts as slow. */
const SLOW_THRESHOLD_MS = 500
/** A response is slow if it takes more than this multiple of the baseline. */
const SLOW_FACTOR = 4
/** This many consecutive slow responses start a trial, and the median of this many responses decides it. */
const SAMPLE_SIZE = 9
/** A trial succeeds if latency drops to this fraction or less. */
const TRIAL_SUCCESS_RATIO = 0.75
/** A trial is abandoned after this time, because too few writes of its kind have occurred. */
const TRIAL_TIMEOUT_MS = 30_000

/** Latencies of one kind of write, in milliseconds. */
interface Latencies {
  /** The baseline: the lowest latency seen, or one that a trial showed to be independent of concurrency. */
  baseline: number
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

export class ConcurrencyLimiter {
  readonly #options: Required<ConcurrencyLimiterOptions>
  #limit: number
  #inFlight = 0
  #successes = 0
  #lastCut = Number.NEGATIVE_INFINITY
  readonly #times = new Map<string, Latencies>()
  #trial: Trial | undefined
  readonly #waiting: (() => void)[] = []
  #changed = Promise.withResolvers<void>()
  #closed = false

  constructor(options: ConcurrencyLimiterOptions) {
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
  async admitWorker(worker: number): Promise<void> {
    while (!this.#closed && worker >= this.#limit + SPARE_WORKERS) await this.#changed.promise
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
      this.#successes = 0
      // Halve at most once per round trip: the next responses still reflect the old limit.
      if (this.#options.steady() - this.#lastCut > Math.max(100, milliseconds)) this.#halve()
    } else {
      const trial = this.#trial
      if (trial !== undefined && this.#options.steady() - trial.since > TRIAL_TIMEOUT_MS) this.#restore(trial)
      this.#recordLatency(milliseconds, kind)
      if (++this.#successes >= this.#limit && this.#trial === undefined) this.#set(this.#limit + 1)
    }
    // The slot is reserved for the waiter, so that no other write takes it before the waiter runs.
    while (this.#waiting.length > 0 && this.#inFlight < this.#limit) {
      this.#inFlight++
      this.#waiting.shift()!()
    }
  }

  #halve(): void {
    this.#lastCut = this.#options.steady()
    this.#set(Math.floor(this.#limit / 2))
  }

  #set(limit: number): void {
    const before = this.#limit
    this.#successes = 0
    this.#limit = Math.min(this.#options.max, Math.max(this.#options.min, limit))
    if (this.#limit <= before) return
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
  }

  #recordLatency(milliseconds: number, kind: string): void {
    let times = this.#times.get(kind)
    if (times === undefined) this.#times.set(kind, (times = { baseline: milliseconds, slow: [] }))
    if (this.#trial?.kind === kind) this.#evaluateTrial(this.#trial, times, milliseconds)
    if (milliseconds <= SLOW_THRESHOLD_MS || milliseconds <= times.baseline * SLOW_FACTOR) {
      times.baseline = Math.min(times.baseline, milliseconds)
      times.slow = []
      return
    }
    times.slow.push(milliseconds)
    if (times.slow.length < SAMPLE_SIZE) return
    const before = median(times.slow)
    times.slow = []
    if (this.#trial !== undefined || this.#limit === this.#options.min) return
    this.#trial = { kind, since: this.#options.steady(), limit: this.#limit, before, after: [] }
    this.#halve()
  }

  #evaluateTrial(trial: Trial, times: Latencies, milliseconds: number): void {
    // Writes that started before the trial do not count.
    if (this.#options.steady() - milliseconds < trial.since) return
    trial.after.push(milliseconds)
    if (trial.after.length < SAMPLE_SIZE) return
    this.#trial = undefined
    times.slow = []
    const after = median(trial.after)
    if (after <= trial.before * TRIAL_SUCCESS_RATIO) return
    times.baseline = after
    this.#restore(trial)
  }

  #restore({ limit }: Trial): void {
    this.#trial = undefined
    this.#set(Math.max(this.#limit, limit))
  }
}

const median = (numbers: readonly number[]): number => numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!
