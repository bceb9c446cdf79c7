/**
 * Process-wide metrics of fair sharing between clusters, for the host administrator.
 *
 * A tenant's `/metrics` covers only that tenant's requests. These metrics are on the host's `/metrics`, or on the port
 * of `tenantry manager --metrics-port`.
 */
import type { Registry } from './registry.ts'

/** Seconds. */
const WAITS = [0.001, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15] as const

export interface WaitMetrics {
  /** Wait in the fair share's queue, in seconds. A cluster has a series from its first wait until {@link forget}. */
  waited(cluster: string, seconds: number): void
  recordStall(cluster: string, seconds: number): void
  recordRejection(cluster: string, why: string): void
  /** Drops the series of a cluster that is deleted or idle. */
  forget(cluster: string): void
}

/** Registers the metrics. @throws TypeError when the registry has them already */
export function waitMetrics(registry: Registry): WaitMetrics {
  const waits = registry.histogram({
    name: 'tenantry_fairshare_wait_seconds',
    help: 'Seconds that requests waited for their fair share. For a virtual cluster, the label cluster is virtual/ID, with the ID of its stored data.',
    labels: ['cluster'],
    buckets: WAITS,
  })
  const rejections = registry.counter({
    name: 'tenantry_fairshare_refused_total',
    help: 'Requests rejected with 429, by cluster and reason.',
    labels: ['cluster', 'reason'],
  })
  const stalls = registry.counter({
    name: 'tenantry_fairshare_stalled_seconds_total',
    help: 'Seconds for which a cluster had waiting work and got no time slice. Only gaps of a second or more count.',
    labels: ['cluster'],
  })
  const reasons = new Map<string, Set<string>>()
  return {
    waited: (cluster, seconds) => waits.observe(seconds, [cluster]),
    recordStall: (cluster, seconds) => stalls.add([cluster], seconds),
    recordRejection(cluster, why) {
      rejections.add([cluster, why])
      const known = reasons.get(cluster)
      if (known === undefined) reasons.set(cluster, new Set([why]))
      else known.add(why)
    },
    forget(cluster) {
      waits.delete([cluster])
      stalls.delete([cluster])
      for (const why of reasons.get(cluster) ?? []) rejections.delete([cluster, why])
      reasons.delete(cluster)
    },
  }
}
