/**
 * How many writes may be under way towards the host at once. The host's answers decide: a 429 or a time-out halves the
 * number, a run of good answers adds one (additive increase, multiplicative decrease).
 *
 * Answers that have become slow may mean too many writes, or webhooks of the host that take their time. So the number is
 * halved to see: if answers stay as slow with fewer writes, it was not their number, and it is as before.
 */

export interface LimiterOptions {
  /** @default 32 */
  readonly initial?: number
  /** @default 2 */
  readonly min?: number
  /** @default 256 */
  readonly max?: number
  /** Milliseconds since some moment. */
  steady(): number
}

/** Workers beyond the limit, for work that turns out to write nothing. */
const SPARE = 16
/** Milliseconds. No answer that is faster is slow. */
const SLOW = 500
/** So many times the usual is slow. */
const FACTOR = 4
/** So many slow answers in a row are no accident, and so many tell whether fewer writes helped: by their middle. */
const RUN = 9
/** Fewer writes helped if answers take no more than this part of the time. */
const HELPED = 0.75
/** Milliseconds after which it is no longer asked whether they did: there are too few of that kind. */
const PATIENCE = 30_000

/** Milliseconds that one kind of write takes. */
interface Times {
  /** The fastest, or what is known not to come from the number of writes. */
  usual: number
  /** The last ones, as long as they are slow. */
  slow: number[]
}

/** Fewer writes, to see whether that makes answers faster. */
interface Trial {
  readonly kind: string
  readonly since: number
  /** The limit before. */
  readonly limit: number
  /** What an answer took before, and what those have taken that were asked for since. */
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

  /** Resolves when one more may start. */
  async acquire(): Promise<void> {
    if (this.#inFlight < this.#limit) this.#inFlight++
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
  }

  /**
   * Resolves when the worker of this number is wanted: little more work is taken from the fair queues than may go on,
   * because what was taken waits in no fair order.
   */
  async seat(worker: number): Promise<void> {
    while (!this.#closed && worker >= this.#limit + SPARE) await this.#changed.promise
  }

  /** Lets all workers go. */
  close(): void {
    this.#closed = true
    this.#changed.resolve()
  }

  /**
   * Ends one.
   * @param milliseconds how long it took
   * @param trouble whether the host refused or did not answer
   * @param kind such as `create pods`: writes that take alike. There are few
   */
  release(milliseconds: number, trouble: boolean, kind: string): void {
    this.#inFlight--
    if (trouble) {
      this.#trial = undefined
      this.#good = 0
      // One cut for each round trip: the answers that follow belong to the old number.
      if (this.#options.steady() - this.#lastCut > Math.max(100, milliseconds)) this.#cut()
    } else {
      const trial = this.#trial
      if (trial !== undefined && this.#options.steady() - trial.since > PATIENCE) this.#restore(trial)
      this.#time(milliseconds, kind)
      if (++this.#good >= this.#limit && this.#trial === undefined) this.#set(this.#limit + 1)
    }
    // A place is taken for the one who waits, so that nobody slips in before it runs.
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
    // Those that began before say nothing.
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
