/** Metrics of the controllers' queue, under the names of client-go's work queue metrics. */
import type { Registry } from '../../apiserver/metrics/registry.ts'
import type { EngineMetrics } from '../../controllers/engine.ts'

/** Bucket bounds in seconds, with the rounding errors that client-go's have. */
const DURATION_BUCKETS = [
  1e-8, 1e-7, 1e-6, 9.999999999999999e-6, 9.999999999999999e-5, 1e-3, 1e-2, 1e-1, 1, 10,
] as const

export function registerQueueMetrics(registry: Registry, countDue: () => number): EngineMetrics {
  const shared = { labels: ['name'], stability: 'BETA' } as const
  const name = (rest: string): string => `workqueue_${rest}`
  const depth = registry.gauge({
    name: name('depth'),
    help: 'Number of keys of all controllers that wait for a worker.',
    ...shared,
  })
  registry.onRender(() => depth.set(countDue(), ['controllers']))
  const adds = registry.counter({
    name: name('adds_total'),
    help: 'Total number of keys that were processed.',
    ...shared,
  })
  const retries = registry.counter({
    name: name('retries_total'),
    help: 'Total number of keys that failed and were requeued.',
    ...shared,
  })
  const histogram = (rest: string, help: string) =>
    registry.histogram({ name: name(rest), help, buckets: DURATION_BUCKETS, ...shared })
  const waits = histogram('queue_duration_seconds', 'Seconds that a key waited in the queue.')
  const works = histogram('work_duration_seconds', 'Seconds that processing a key took.')
  const exceeded = registry.counter({
    name: 'tenantry_controller_budget_exceeded_total',
    help: 'Reconciliations that exceeded their work budget. The object has a `WorkBudgetExceeded` event.',
    labels: ['controller'],
  })
  return {
    exceededBudget: (controller) => exceeded.add([controller]),
    worked(_cluster, controller, waited, took, failed) {
      const labels = [controller]
      adds.add(labels)
      retries.add(labels, failed ? 1 : 0)
      waits.observe(waited / 1000, labels)
      works.observe(took / 1000, labels)
    },
  }
}
