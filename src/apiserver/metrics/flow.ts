/** Requests by flow schema and priority level, under the names of upstream's Priority and Fairness. */
import type { Cell, Counter, Distribution, Gauge, Histogram } from './family.ts'
import type { Registry } from './registry.ts'

/** Seconds. */
const DURATIONS = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30] as const
const QUEUES = [0, 10, 25, 50, 100, 250, 500, 1000] as const
const SEATS = [1, 2, 4, 8, 16, 32, 64, 100] as const

const FLOW = ['flow_schema', 'priority_level'] as const
/** Bounded, because tenants create FlowSchemas. */
const SERIES = 200

/** The reason why a request was rejected. */
export type Rejection = 'queue-full' | 'concurrency-limit' | 'time-out' | 'cancelled'

export class FlowMetrics {
  readonly dispatched: Counter
  readonly rejected: Counter
  readonly waiting: readonly [requests: Gauge, seats: Gauge]
  readonly executing: readonly [requests: Gauge, seats: Gauge]
  readonly waits: Histogram
  readonly executions: Histogram
  readonly queues: Histogram
  readonly seats: Histogram
  readonly #flows = new Map<string, FlowSeries>()

  constructor(registry: Registry) {
    const name = (rest: string): string => `apiserver_flowcontrol_${rest}`
    const more = { labels: FLOW, series: SERIES }
    this.dispatched = registry.counter({
      name: name('dispatched_requests_total'),
      stability: 'BETA',
      help: 'Requests that flow control admitted.',
      ...more,
    })
    this.rejected = registry.counter({
      name: name('rejected_requests_total'),
      stability: 'BETA',
      help: 'Requests that flow control rejected, by reason.',
      labels: [...FLOW, 'reason'],
      series: SERIES,
    })
    const pair = (what: string, help: string, seats: 'ALPHA' | 'BETA'): readonly [Gauge, Gauge] => [
      registry.gauge({ name: name(`${what}_requests`), help: `Requests that ${help}.`, stability: 'BETA', ...more }),
      registry.gauge({
        name: name(`${what}_seats`),
        help: `Seats of requests that ${help}.`,
        stability: seats,
        ...more,
      }),
    ]
    this.waiting = pair('current_inqueue', 'are queued', 'ALPHA')
    this.executing = pair('current_executing', 'are executing', 'BETA')
    this.waits = registry.histogram({
      name: name('request_wait_duration_seconds'),
      stability: 'BETA',
      help: 'Time in seconds that requests spent queued.',
      labels: ['execute', ...FLOW],
      buckets: DURATIONS,
      series: SERIES,
    })
    this.executions = registry.histogram({
      name: name('request_execution_seconds'),
      stability: 'ALPHA',
      help: 'Execution time in seconds of admitted requests. For a watch, only its start is measured.',
      labels: [...FLOW, 'type'],
      buckets: DURATIONS,
      series: SERIES,
    })
    this.queues = registry.histogram({
      name: name('request_queue_length_after_enqueue'),
      stability: 'ALPHA',
      help: 'Queue length after a request was enqueued.',
      buckets: QUEUES,
      ...more,
    })
    this.seats = registry.histogram({
      name: name('work_estimated_seats'),
      stability: 'ALPHA',
      help: 'Seats that each request occupies.',
      buckets: SEATS,
      ...more,
    })
  }

  /** Returns the series for one FlowSchema and priority level. */
  flow(schema: string, level: string): FlowSeries {
    const key = `${schema} ${level}`
    let found = this.#flows.get(key)
    if (found === undefined) {
      found = new FlowSeries(this, schema, level)
      // Flows beyond the limit share their cells and are not cached.
      if (this.#flows.size < SERIES) this.#flows.set(key, found)
    }
    return found
  }
}

/** Requests of one schema. */
export class FlowSeries {
  readonly #metrics: FlowMetrics
  readonly #labels: readonly [schema: string, level: string]
  /** Requests of the exempt level are never queued. */
  readonly #exempt: boolean
  readonly #dispatched: Cell
  readonly #executing: readonly [Cell, Cell]
  readonly #waiting: readonly [Cell, Cell]
  readonly #seats: Distribution
  readonly #executions: { regular?: Distribution; watch?: Distribution } = {}
  #waits: Distribution | undefined
  #queues: Distribution | undefined

  constructor(metrics: FlowMetrics, schema: string, level: string) {
    const labels = (this.#labels = [schema, level])
    this.#metrics = metrics
    this.#exempt = level === 'exempt'
    this.#dispatched = metrics.dispatched.at(labels)
    this.#executing = [metrics.executing[0].at(labels), metrics.executing[1].at(labels)]
    this.#waiting = [metrics.waiting[0].at(labels), metrics.waiting[1].at(labels)]
    this.#seats = metrics.seats.at(labels)
  }

  /** Records that a request was queued. */
  queued(seats: number): void {
    this.#waiting[0].value++
    this.#waiting[1].value += seats
    this.#length.observe(this.#waiting[0].value)
  }

  /** Records that a request left the queue. */
  unqueued(seats: number): void {
    this.#waiting[0].value--
    this.#waiting[1].value -= seats
  }

  get #length(): Distribution {
    return (this.#queues ??= this.#metrics.queues.at(this.#labels))
  }

  /** Records a dispatched request. @param waited seconds in the queue; undefined if the request was not queued */
  start(seats: number, waited: number | undefined): void {
    this.#dispatched.value++
    this.#executing[0].value++
    this.#executing[1].value += seats
    this.#seats.observe(seats)
    if (this.#exempt) return
    if (waited === undefined) this.#length.observe(1)
    this.#waits ??= this.#metrics.waits.at(['true', ...this.#labels])
    this.#waits.observe(waited ?? 0)
  }

  /** Records that a request finished or a watch started. */
  end(seats: number, type: 'regular' | 'watch', seconds: number): void {
    this.#executing[0].value--
    this.#executing[1].value -= seats
    const durations = (this.#executions[type] ??= this.#metrics.executions.at([...this.#labels, type]))
    durations.observe(seconds)
  }

  /** Records a rejected request. */
  reject(why: Rejection, waited: number): void {
    this.#metrics.rejected.add([...this.#labels, why])
    this.#metrics.waits.observe(waited, ['false', ...this.#labels])
  }
}
