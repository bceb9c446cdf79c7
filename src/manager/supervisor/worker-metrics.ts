/** The metrics of a supervisor: the state of its workers, and their scrapes. */
import type { Counter } from '../../apiserver/metrics/family.ts'
import type { Registry } from '../../apiserver/metrics/registry.ts'
import type { Clock } from '../../client/clock.ts'
import { MergedMetrics } from './merged-metrics.ts'
import type { WorkerExit, WorkerProcess } from './worker-process.ts'
import type { WorkerSlot } from './worker-slot.ts'

/** A worker that has not responded in this time is represented by its previous scrape. */
const SCRAPE_TIMEOUT_MS = 3000
const CAUSES = ['Crash', 'Stall', 'OutOfMemory', 'Unknown'] as const

export interface WorkerMetricsOptions {
  readonly registry: Registry
  readonly clock: Pick<Clock, 'after'>
  listWorkers(): readonly WorkerSlot[]
  listUnplaced(): Iterable<string>
}

export class WorkerMetrics {
  readonly #options: WorkerMetricsOptions
  readonly #scrapes = new Map<WorkerProcess, readonly string[]>()
  /** The counters of the processes that have exited. */
  readonly #exited = new MergedMetrics()
  readonly #exits: Counter
  #retaining: Promise<void> = Promise.resolve()

  constructor(options: WorkerMetricsOptions) {
    const { registry, listWorkers } = options
    this.#options = options
    registry.addListedGauge(
      {
        name: 'tenantry_worker_up',
        help: '1 if the worker serves its virtual clusters, 0 while it starts. Only with workers.',
        labels: ['worker'],
      },
      () => listWorkers().map(({ name, live }) => [[name], Number(live !== undefined)]),
    )
    registry.addListedGauge(
      {
        name: 'tenantry_worker_unplaced_virtual_clusters',
        help: '1 for each virtual cluster that needs a worker of its own, for which the manager has no memory. That worker has the name of the cluster.',
        labels: ['worker'],
      },
      () => Array.from(options.listUnplaced(), (name) => [[name], 1]),
    )
    this.#exits = registry.counter({
      name: 'tenantry_worker_exits_total',
      help: 'Exits of a worker that the supervisor did not ask for. See the event WorkerExited. Only with workers.',
      labels: ['worker', 'cause'],
      series: Infinity,
    })
  }

  /** Without a sample of zero, increase() would miss the first exit. */
  addWorker(name: string): void {
    for (const cause of CAUSES) this.#exits.add([name, cause], 0)
  }

  removeWorker(name: string): void {
    for (const cause of CAUSES) this.#exits.delete([name, cause])
  }

  countExit(name: string, cause: WorkerExit['cause']): void {
    this.#exits.add([name, cause ?? 'Unknown'])
  }

  follow(process: WorkerProcess): void {
    this.#scrapes.set(process, [])
    void process.exited.then(() => {
      const last = this.#scrapes.get(process)!
      this.#scrapes.delete(process)
      this.#retaining = this.#retaining.then(() => this.#exited.retain(last))
    })
  }

  async render(): Promise<Iterable<string>> {
    const { registry, clock, listWorkers } = this.#options
    const timeout = Promise.withResolvers<void>()
    const cancel = clock.after(SCRAPE_TIMEOUT_MS, timeout.resolve)
    await Promise.race([Promise.all(listWorkers().map(({ live }) => this.#scrape(live))), timeout.promise])
    cancel()
    for (let awaited: unknown; awaited !== this.#retaining;) await (awaited = this.#retaining)
    const merged = new MergedMetrics()
    for (const pieces of [[registry.render()], [...this.#exited.render()], ...this.#scrapes.values()])
      await merged.add(pieces)
    return merged.render()
  }

  async #scrape(process: WorkerProcess | undefined): Promise<void> {
    const pieces = await process?.link.call('renderMetrics', undefined, Infinity).catch(() => undefined)
    if (pieces !== undefined && this.#scrapes.has(process!)) this.#scrapes.set(process!, pieces)
  }
}
