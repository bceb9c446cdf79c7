/** The metrics of virtual clusters that have strikes. They are read at each scrape. */
import type { Registry } from '../../apiserver/metrics/registry.ts'
import type { BlamedCluster } from './trials.ts'

export function registerQuarantineMetrics(registry: Registry, listBlamed: () => Iterable<BlamedCluster>): void {
  const gauge = (name: string, help: string) =>
    registry.gauge({ name, help, labels: ['virtual_cluster'], series: Infinity })
  const quarantined = gauge(
    'tenantry_quarantined',
    '1 if the virtual cluster is quarantined, 2 if its sync is stopped as well, 3 if it does not start. Only for virtual clusters with strikes.',
  )
  const strikes = gauge('tenantry_quarantine_strikes', 'Exits of a manager that the virtual cluster has caused.')
  let shown: BlamedCluster[] = []
  registry.onRender(() => {
    for (const { name } of shown) for (const each of [quarantined, strikes]) each.delete([name])
    shown = [...listBlamed()]
    for (const cluster of shown) {
      quarantined.set({ none: 0, isolated: 1, unsynced: 2, stopped: 3 }[cluster.level], [cluster.name])
      strikes.set(cluster.strikes, [cluster.name])
    }
  })
}
