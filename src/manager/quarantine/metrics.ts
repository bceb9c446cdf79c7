/** The metrics of virtual clusters that have strikes. They are read at each scrape. */
import type { Registry } from '../../apiserver/metrics/registry.ts'
import type { BlamedCluster } from './trials.ts'

export function registerQuarantineMetrics(registry: Registry, listBlamed: () => Iterable<BlamedCluster>): void {
  const register = (name: string, help: string, read: (cluster: BlamedCluster) => number): void =>
    registry.addListedGauge({ name, help, labels: ['virtual_cluster'] }, () =>
      Array.from(listBlamed(), (cluster) => [[cluster.name], read(cluster)]),
    )
  register(
    'tenantry_quarantined',
    '1 if the virtual cluster is quarantined, 2 if its sync is stopped as well, 3 if it does not start. Only for virtual clusters with strikes.',
    ({ level }) => ({ none: 0, isolated: 1, unsynced: 2, stopped: 3 })[level],
  )
  register(
    'tenantry_quarantine_strikes',
    'Exits of a manager that the virtual cluster has caused.',
    ({ strikes }) => strikes,
  )
}
