/** The metrics of virtual clusters that have strikes or are suspects. They are read at each scrape. */
import type { Registry } from '../../apiserver/metrics/registry.ts'
import type { BlamedCluster } from './trials.ts'

const RECENT_MS = 3_600_000

export function registerQuarantineMetrics(
  registry: Registry,
  listBlamed: () => Iterable<BlamedCluster>,
  now: () => number = Date.now,
): void {
  const register = (name: string, help: string, read: (cluster: BlamedCluster) => number): void =>
    registry.addListedGauge({ name, help, labels: ['virtual_cluster'] }, () =>
      [...listBlamed()].filter(({ strikes }) => strikes > 0).map((cluster) => [[cluster.name], read(cluster)]),
    )
  register(
    'tenantry_quarantined',
    '1 if the virtual cluster is quarantined, 2 if its sync is stopped as well, 3 if it does not start. Only for virtual clusters with strikes.',
    ({ level }) => ({ none: 0, isolated: 1, unsynced: 2, stopped: 3 })[level],
  )
  register(
    'tenantry_quarantine_strikes',
    'Exits of a manager or a worker, and series of long blocks, that the virtual cluster has caused.',
    ({ strikes }) => strikes,
  )
  const help =
    '1 while the virtual cluster is a suspect, and for an hour after a strike. The label `worker` names the worker that was affected, and is empty without workers.'
  registry.addListedGauge({ name: 'tenantry_suspected', help, labels: ['virtual_cluster', 'worker'] }, () =>
    [...listBlamed()]
      .filter(({ latest }) => now() - Date.parse(latest.time) <= RECENT_MS)
      .map(({ name, latest }) => [[name, latest.worker ?? ''], 1]),
  )
}
