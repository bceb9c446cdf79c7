/** Request metrics of an API server, under upstream's names. */
import type { ResourceInfo } from '../../machinery/types/table.ts'
import type { Cell, Counter, Distribution, Gauge, Histogram } from './family.ts'
import type { Registry } from './registry.ts'

/** Upstream's, in seconds. */
const SLI = [0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60] as const
const DURATIONS = [0.005, 0.025, ...SLI] as const
const SIZES = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9] as const
const BODIES = Array.from({ length: 31 }, (_, i) => 50_000 + 100_000 * i)

/** Maximum number of label sets per histogram, because histograms are expensive. */
const SERIES = 500

const WHERE = ['component', 'group', 'resource', 'scope', 'subresource', 'verb', 'version'] as const
const DETAILED = ['component', 'dry_run', 'group', 'resource', 'scope', 'subresource', 'verb', 'version'] as const

/** The labels of one kind of request. All values come from the catalog or the server, never from the client. */
export interface Route {
  /** Undefined for paths. */
  readonly info: Pick<ResourceInfo, 'group' | 'version' | 'resource'> | undefined
  /** `GET`, `LIST`, `WATCH`, `POST`, `PUT`, `PATCH`, `APPLY`, `DELETE`, `CONNECT`. */
  readonly verb: string
  /** For non-resource requests, the path. */
  readonly subresource: string
  readonly scope: '' | 'resource' | 'namespace' | 'cluster'
  /** Whether the request is long-running, such as a watch. */
  readonly endless: boolean
}

export class RequestMetrics {
  readonly total: Counter
  readonly #durations: Histogram
  readonly #sli: Histogram
  readonly #sizes: Histogram
  readonly #bodies: Histogram
  readonly #terminations: Counter
  readonly #aborts: Counter
  readonly #late: Counter
  readonly #deprecated: Gauge
  readonly #validations: Histogram
  readonly #longRunning: Gauge
  readonly #inFlight: readonly [reading: Cell, mutating: Cell]
  readonly #inQueue: readonly [reading: Cell, mutating: Cell]
  readonly #routes = new WeakMap<object, Map<string, RouteMetrics>>()

  constructor(registry: Registry) {
    const name = (rest: string): string => `apiserver_${rest}`
    this.total = registry.counter({
      name: name('request_total'),
      stability: 'STABLE',
      help: 'Completed requests, by verb, resource and status code.',
      labels: ['code', ...DETAILED],
    })
    this.#durations = registry.histogram({
      name: name('request_duration_seconds'),
      stability: 'STABLE',
      help: 'Request latency in seconds, from arrival to response.',
      labels: DETAILED,
      buckets: DURATIONS,
      series: SERIES,
    })
    this.#sli = registry.histogram({
      name: name('request_sli_duration_seconds'),
      stability: 'ALPHA',
      help: 'Request latency in seconds, excluding time in webhooks and in the queue.',
      labels: WHERE,
      buckets: SLI,
      series: SERIES,
    })
    this.#sizes = registry.histogram({
      name: name('response_sizes'),
      stability: 'STABLE',
      help: 'Response size in bytes of read requests.',
      labels: WHERE,
      buckets: SIZES,
      series: SERIES,
    })
    this.#bodies = registry.histogram({
      name: name('request_body_size_bytes'),
      stability: 'ALPHA',
      help: 'Request body size in bytes.',
      labels: ['group', 'resource', 'verb'],
      buckets: BODIES,
      series: SERIES,
    })
    this.#terminations = registry.counter({
      name: name('request_terminations_total'),
      stability: 'ALPHA',
      help: 'Requests that the server terminated to protect itself.',
      labels: ['code', ...WHERE],
      series: SERIES,
    })
    this.#aborts = registry.counter({
      name: name('request_aborts_total'),
      stability: 'ALPHA',
      help: 'Requests that were aborted before a response was sent.',
      labels: WHERE.filter((label) => label !== 'component'),
      series: SERIES,
    })
    this.#late = registry.counter({
      name: name('request_post_timeout_total'),
      stability: 'ALPHA',
      help: 'Requests whose handler finished after the request timed out, by result.',
      labels: ['source', 'status'],
    })
    this.#deprecated = registry.gauge({
      name: name('requested_deprecated_apis'),
      stability: 'STABLE',
      help: 'Deprecated APIs that have been requested.',
      labels: ['group', 'removed_release', 'resource', 'subresource', 'version'],
      series: SERIES,
    })
    this.#validations = registry.histogram({
      name: 'field_validation_request_duration_seconds',
      stability: 'ALPHA',
      help: 'Request latency in seconds, by field validation mode.',
      labels: ['field_validation'],
      buckets: SLI,
    })
    this.#longRunning = registry.gauge({
      name: name('longrunning_requests'),
      stability: 'STABLE',
      help: 'Open watches and other long-running requests.',
      labels: WHERE,
      series: SERIES,
    })
    const pair = (rest: string, help: string, stability: 'STABLE' | 'ALPHA'): readonly [Cell, Cell] => {
      const gauge = registry.gauge({ name: name(rest), help, stability, labels: ['request_kind'] })
      return [gauge.at(['readOnly']), gauge.at(['mutating'])]
    }
    this.#inFlight = pair('current_inflight_requests', 'Requests in flight, by request kind.', 'STABLE')
    this.#inQueue = pair('current_inqueue_requests', 'Queued requests, by request kind.', 'ALPHA')
  }

  /** Returns the metrics of one kind of request. They are cached for as long as `owner` lives. */
  route(owner: object, { info, verb, subresource, scope, endless }: Route, dryRun = ''): RouteMetrics {
    let routes = this.#routes.get(owner)
    if (routes === undefined) this.#routes.set(owner, (routes = new Map<string, RouteMetrics>()))
    const key = `${verb} ${scope} ${subresource} ${dryRun} ${endless}`
    let found = routes.get(key)
    if (found === undefined) {
      const { group = '', resource = '', version = '' } = info ?? {}
      const component = info === undefined ? '' : 'apiserver'
      const detailed = [component, dryRun, group, resource, scope, subresource, verb, version]
      routes.set(key, (found = new RouteMetrics(this, detailed, endless)))
    }
    return found
  }

  durationsAt(detailed: readonly string[]): Distribution {
    return this.#durations.at(detailed)
  }

  sliAt(where: readonly string[]): Distribution {
    return this.#sli.at(where)
  }

  sizesAt(where: readonly string[]): Distribution {
    return this.#sizes.at(where)
  }

  bodiesAt(group: string, resource: string, verb: string): Distribution {
    return this.#bodies.at([group, resource, verb])
  }

  /** Records a request that was terminated with 429 or 504, or by a server failure. */
  terminated(route: RouteMetrics, code: number): void {
    this.#terminations.add([String(code), ...route.where])
  }

  /** Records a request that was rejected with 429. */
  dropped(route: RouteMetrics): void {
    this.total.at(['429', ...route.detailed]).value++
  }

  /** Records a client that disconnected before the response. */
  aborted(route: RouteMetrics): void {
    this.#aborts.add(route.where.slice(1))
  }

  /** Records that a request finished after it had timed out with 504. */
  late(source: 'rest-handler' | 'timeout-handler', status: 'ok' | 'error' | 'pending'): void {
    this.#late.add([source, status])
  }

  deprecated(route: RouteMetrics): void {
    const [, group, resource, , subresource, , version] = route.where as [string, ...string[]]
    this.#deprecated.set(1, [group!, '', resource!, subresource!, version!])
  }

  /** Upstream creates the series and observes nothing. */
  validated(how: string): void {
    this.#validations.at([how])
  }

  /** A long-running request starts (1) or ends (-1). */
  longRunning(route: RouteMetrics, by: 1 | -1): void {
    this.#longRunning.at(route.where).value += by
  }

  /** A short request starts or ends. */
  inFlight(mutating: boolean, by: 1 | -1): void {
    this.#inFlight[mutating ? 1 : 0].value += by
  }

  inQueue(mutating: boolean, by: 1 | -1): void {
    this.#inQueue[mutating ? 1 : 0].value += by
  }
}

/** Verbs whose response sizes are recorded. */
const READS: ReadonlySet<string> = new Set(['GET', 'LIST', 'WATCH'])

/** Requests of one kind. */
export class RouteMetrics {
  readonly #metrics: RequestMetrics
  /** The label values, except for the dry run label. */
  readonly where: readonly string[]
  readonly detailed: readonly string[]
  /** Whether response sizes are recorded. */
  readonly reads: boolean
  readonly #timed: boolean
  readonly #codes = new Map<number, Cell>()
  #durations: Distribution | undefined
  #sli: Distribution | undefined
  #sizes: Distribution | undefined
  #bodies: Distribution | undefined

  constructor(metrics: RequestMetrics, detailed: readonly string[], endless: boolean) {
    this.#metrics = metrics
    this.detailed = detailed
    this.where = detailed.toSpliced(1, 1)
    this.#timed = !endless && detailed[1] === ''
    this.reads = READS.has(detailed[6]!)
  }

  /**
   * Records a completed request.
   * @param seconds from its arrival to its response
   * @param externalSeconds the seconds of these that it spent queued or waiting for webhooks
   */
  done(code: number, seconds: number, externalSeconds: number): void {
    let cell = this.#codes.get(code)
    if (cell === undefined) {
      cell = this.#metrics.total.at([String(code), ...this.detailed])
      this.#codes.set(code, cell)
    }
    cell.value++
    ;(this.#durations ??= this.#metrics.durationsAt(this.detailed)).observe(seconds)
    if (!this.#timed) return
    ;(this.#sli ??= this.#metrics.sliAt(this.where)).observe(Math.max(0, seconds - externalSeconds))
  }

  /** Records the size in bytes of a response to a read. */
  observeResponse(bytes: number): void {
    ;(this.#sizes ??= this.#metrics.sizesAt(this.where)).observe(bytes)
  }

  /** Bytes of a request's body. */
  received(verb: string, bytes: number): void {
    this.#bodies ??= this.#metrics.bodiesAt(this.where[1]!, this.where[2]!, verb)
    this.#bodies.observe(bytes)
  }
}
