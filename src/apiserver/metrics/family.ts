/** Metric families. The number of label sets is bounded; further ones are counted under `other`. */
import { wrapLabels, goFloat, formatHeader, formatLabels } from './text.ts'

export type Labels = readonly string[]

export interface MetricOptions {
  /** Such as `apiserver_request_total`. */
  readonly name: string
  readonly help: string
  /** Upstream's stability level, shown in the help string. @default none */
  readonly stability?: 'STABLE' | 'BETA' | 'ALPHA'
  /** Names of the labels; values are given in this order. @default none */
  readonly labels?: readonly string[]
  /** Maximum number of label sets. @default 2000 */
  readonly series?: number
}

export interface HistogramOptions extends MetricOptions {
  /** Upper bounds, ascending, without +Inf. */
  readonly buckets: readonly number[]
}

const SERIES = 2000

type KeyedSeries<C> = readonly [key: string, { readonly labels: Labels; readonly cell: C }]

/** One cell per label set. Hot paths may hold on to a cell. */
abstract class Family<C> {
  readonly name: string
  readonly options: MetricOptions
  readonly #cells = new Map<string, { readonly labels: Labels; readonly cell: C }>()

  constructor(options: MetricOptions) {
    this.name = options.name
    this.options = options
    // A metric without labels is exported from the start.
    if ((options.labels ?? []).length === 0) this.at()
  }

  /** The cell of a label set; of `other` when there are too many. @throws TypeError for another number of labels */
  at(labels: Labels = []): C {
    const { labels: names = [], series = SERIES } = this.options
    if (labels.length !== names.length) throw new TypeError(`${labels.length} labels for ${names.length}`)
    const key = labels.length === 1 ? labels[0]! : labels.join('\0')
    const known = this.#cells.get(key)
    if (known !== undefined) return known.cell
    const full = this.#cells.size >= series
    const others = full ? names.map(() => 'other') : labels
    const other = full ? others.join('\0') : key
    const found = this.#cells.get(other)
    if (found !== undefined) return found.cell
    const cell = this.create()
    this.#cells.set(other, { labels: others, cell })
    return cell
  }

  /** Removes one label set, whose subject no longer exists. */
  delete(labels: Labels): void {
    this.#cells.delete(labels.join('\0'))
  }

  /** Resets the values. Cells that callers hold stay valid. */
  reset(): void {
    for (const { cell } of this.#cells.values()) this.clear(cell)
  }

  *render(): Generator<string> {
    yield* this.renderSeries([...this.#cells])
  }

  /** Of several series with one key, the last one counts. */
  protected *renderSeries(series: readonly KeyedSeries<C>[]): Generator<string> {
    if (series.length === 0) return
    const { help, stability, labels = [] } = this.options
    yield formatHeader(this.name, stability === undefined ? help : `[${stability}] ${help}`, this.type)
    const sorted = series.toSorted((a, b) => (a[0] < b[0] ? -1 : Number(a[0] > b[0])))
    for (const [i, [key, { labels: values, cell }]] of sorted.entries())
      if (key !== sorted[i + 1]?.[0]) yield this.show(formatLabels(labels, values), cell)
  }

  protected abstract readonly type: string
  protected abstract create(): C
  protected abstract clear(cell: C): void
  protected abstract show(labels: string, cell: C): string
}

/** A number under a label set. */
export interface Cell {
  value: number
}

/** A gauge. One without labels can get its value from a function at scrape time. */
abstract class Numbers extends Family<Cell> {
  readonly #read: (() => number) | undefined

  /** @param read returns the value at scrape time, for a metric without labels */
  constructor(options: MetricOptions, read?: () => number) {
    super(options)
    this.#read = read
  }

  override render(): Generator<string> {
    if (this.#read !== undefined) this.at().value = this.#read()
    return super.render()
  }

  protected override create(): Cell {
    return { value: 0 }
  }

  protected override show(labels: string, { value }: Cell): string {
    return `${this.name}${wrapLabels(labels)} ${goFloat(value)}\n`
  }
}

/** A counter, which only increases. */
export class Counter extends Numbers {
  protected override get type(): string {
    return 'counter'
  }

  add(labels: Labels = [], by = 1): void {
    this.at(labels).value += by
  }

  protected override clear(cell: Cell): void {
    cell.value = 0
  }
}

/** A gauge, which can increase and decrease. */
export class Gauge extends Numbers {
  protected override get type(): string {
    return 'gauge'
  }

  set(value: number, labels: Labels = []): void {
    this.at(labels).value = value
  }

  add(by: number, labels: Labels = []): void {
    this.at(labels).value += by
  }

  /** A gauge describes the current state, so it is not reset. */
  protected override clear(): void {}
}

/** Returns the series of a gauge. A scrape may read them over several event-loop ticks. */
export type ListSeries = () => Iterable<readonly [labels: Labels, value: number]>

/** A gauge that keeps no series between scrapes. Its source bounds their number. */
export class ListedGauge extends Gauge {
  readonly #list: ListSeries

  constructor(options: MetricOptions, list: ListSeries) {
    super(options)
    this.#list = list
  }

  override *render(): Generator<string> {
    const series: KeyedSeries<Cell>[] = []
    for (const [labels, value] of this.#list()) {
      series.push([labels.join('\0'), { labels, cell: { value } }])
      yield ''
    }
    yield* this.renderSeries(series)
  }
}

/** How values are distributed. */
export class Distribution {
  readonly #bounds: readonly number[]
  readonly #counts: number[]
  #sum = 0
  #last = 0
  #bucket = 0
  #repeated = 0

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds
    this.#counts = Array.from<number>({ length: bounds.length + 1 }).fill(0)
  }

  /** @param times the number of observations of this value */
  observe(value: number, times = 1): void {
    this.#settle()
    const bounds = this.#bounds
    let at = 0
    while (at < bounds.length && value > bounds[at]!) at++
    this.#counts[at]! += times
    this.#sum += value * times
    this.#last = value
    this.#bucket = at
  }

  /** Records an unmeasured observation with the last measured value. */
  repeat(): void {
    this.#repeated++
  }

  #settle(): void {
    if (this.#repeated === 0) return
    this.#counts[this.#bucket]! += this.#repeated
    this.#sum += this.#repeated * this.#last
    this.#repeated = 0
  }

  clear(): void {
    this.#counts.fill(0)
    this.#sum = 0
    this.#repeated = 0
  }

  /** Counts by bucket, the last without a bound. */
  read(): { readonly counts: readonly number[]; readonly sum: number } {
    this.#settle()
    return { counts: this.#counts, sum: this.#sum }
  }
}

export class Histogram extends Family<Distribution> {
  readonly #buckets: readonly number[]

  constructor(options: HistogramOptions) {
    super(options)
    this.#buckets = options.buckets
  }

  protected override get type(): string {
    return 'histogram'
  }

  observe(value: number, labels: Labels = []): void {
    this.at(labels).observe(value)
  }

  protected override create(): Distribution {
    return new Distribution((this.options as HistogramOptions).buckets)
  }

  protected override clear(cell: Distribution): void {
    cell.clear()
  }

  protected override show(labels: string, cell: Distribution): string {
    const { counts, sum } = cell.read()
    const start = labels === '' ? '' : `${labels},`
    let text = ''
    let total = 0
    for (const [i, count] of counts.entries()) {
      total += count
      const bound = i < this.#buckets.length ? goFloat(this.#buckets[i]!) : '+Inf'
      text += `${this.name}_bucket{${start}le="${bound}"} ${total}\n`
    }
    return `${text}${this.name}_sum${wrapLabels(labels)} ${goFloat(sum)}\n${this.name}_count${wrapLabels(labels)} ${total}\n`
  }
}
