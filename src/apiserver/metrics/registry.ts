/** The metrics of one cluster, or of a process. */
import {
  Counter,
  Gauge,
  Histogram,
  ListedGauge,
  type HistogramOptions,
  type ListSeries,
  type MetricOptions,
} from './family.ts'
import type { FamilyText } from './text.ts'

type Metric = Counter | Gauge | Histogram

export class Registry {
  readonly #metrics = new Map<string, Metric>()
  readonly #before: (() => void)[] = []

  /** @throws TypeError when the name is taken */
  add<M extends Metric>(metric: M): M {
    if (this.#metrics.has(metric.name)) throw new TypeError(`metric ${metric.name} is already registered`)
    this.#metrics.set(metric.name, metric)
    return metric
  }

  counter(options: MetricOptions, read?: () => number): Counter {
    return this.add(new Counter(options, read))
  }

  gauge(options: MetricOptions, read?: () => number): Gauge {
    return this.add(new Gauge(options, read))
  }

  addListedGauge(options: Omit<MetricOptions, 'series'>, list: ListSeries): void {
    this.add(new ListedGauge(options, list))
  }

  histogram(options: HistogramOptions): Histogram {
    return this.add(new Histogram(options))
  }

  /** Calls `work` before each scrape, for gauges whose labels depend on the current state. */
  onRender(work: () => void): void {
    this.#before.push(work)
  }

  /** Resets counters and histograms. */
  reset(): void {
    for (const metric of this.#metrics.values()) metric.reset()
  }

  /** The exposition of each metric by name, because one response can merge several registries. */
  texts(): FamilyText[] {
    for (const work of this.#before) work()
    return [...this.#metrics].map(([name, metric]) => [name, metric.render()])
  }

  /** Renders all metrics in the text format 0.0.4, ordered by name. */
  render(): string {
    return [...this.renderInPieces()].join('')
  }

  /** Like `render`, for a caller that lets other work run between the pieces. Some of them are empty. */
  *renderInPieces(): Generator<string> {
    for (const work of this.#before) work()
    for (const [, metric] of [...this.#metrics].toSorted(([a], [b]) => (a < b ? -1 : 1))) yield* metric.render()
  }
}

/** Yields the expositions of families in name order. The last family of a name wins. */
export function* inOrder(texts: readonly FamilyText[]): Generator<string> {
  for (const [, pieces] of [...new Map(texts)].toSorted(([a], [b]) => (a < b ? -1 : 1))) yield* pieces
}
