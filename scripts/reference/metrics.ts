/** Collects metric names and help strings from the registries and from the metrics derived from a cluster's objects. */
import assert from 'node:assert/strict'
import { AccessMetrics } from '../../src/apiserver/metrics/access.ts'
import { AccountMetrics } from '../../src/apiserver/metrics/accounts.ts'
import { AdmissionMetrics } from '../../src/apiserver/metrics/admission.ts'
import { ConversionMetrics } from '../../src/apiserver/metrics/conversions.ts'
import type { Counter, Gauge, Histogram } from '../../src/apiserver/metrics/family.ts'
import { FlowMetrics } from '../../src/apiserver/metrics/flow.ts'
import { Registry } from '../../src/apiserver/metrics/registry.ts'
import { RequestMetrics } from '../../src/apiserver/metrics/requests.ts'
import { waitMetrics } from '../../src/apiserver/metrics/waits.ts'
import { WatchMetrics } from '../../src/apiserver/metrics/watches.ts'
import { systemClock } from '../../src/client/clock.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { registerProcessMetrics } from '../../src/cluster/runtime/process-metrics.ts'
import { registerQueueMetrics } from '../../src/cluster/runtime/queue-metrics.ts'
import { registerEtcdFailures } from '../../src/cluster/upstream/etcd/metrics.ts'
import { createCluster } from '../../src/index.ts'
import { registerBackupMetrics } from '../../src/manager/backup/scheduled/metrics.ts'
import {
  budgetMetrics,
  registerAdmissionMetrics,
  registerEngineMetrics,
  registerExitMetric,
  registerClassMetric,
  registerOrphanMetric,
  registerReconcileMetric,
  registerWeakeningMetric,
  syncerMetrics,
} from '../../src/manager/metrics.ts'
import { registerThreadMetric } from '../../src/apiserver/large/thread.ts'
import { registerJobMetrics } from '../../src/cluster/jobs/limits.ts'
import { RelayPool } from '../../src/manager/ports/splicing/relay-pool.ts'
import { registerQuarantineMetrics } from '../../src/manager/quarantine/metrics.ts'
import { registerReplicaMetrics, registerShardLabelMetric } from '../../src/manager/replicas/metrics.ts'
import { WorkerMetrics } from '../../src/manager/supervisor/worker-metrics.ts'
import { InstallationMonitor } from '../../src/manager/state/monitor.ts'
import { registerTrafficMetrics } from '../../src/manager/traffic/metrics.ts'
import { registerHealthMetrics } from '../../src/serving/health-metrics.ts'
import { createHostVersionCheck } from '../../src/serving/host-version.ts'

export interface Metric {
  readonly name: string
  readonly labels: readonly string[]
  readonly help: string
}

/** Records registrations, because a metric without series does not appear in a scrape. */
class Recorder extends Registry {
  readonly metrics: Metric[] = []

  override add<M extends Counter | Gauge | Histogram>(metric: M): M {
    const { name, help, labels = [] } = metric.options
    this.metrics.push({ name, help, labels })
    return super.add(metric)
  }
}

/** The metrics of the manager's process. */
export function ofProcess(): readonly Metric[] {
  const registry = new Recorder()
  syncerMetrics(registry)
  registerOrphanMetric(registry, () => 0)
  registerClassMetric(registry, () => [])
  registerReconcileMetric(registry, () => 0)
  registerEngineMetrics(registry, () => 0)
  registerExitMetric(registry)
  registerWeakeningMetric(registry)
  registerAdmissionMetrics(registry, () => assert.fail('only names are read'))
  budgetMetrics(registry, () => assert.fail('only names are read'))
  registerReplicaMetrics(registry, assert.fail)
  registerShardLabelMetric(registry, assert.fail)
  void new WorkerMetrics({
    registry,
    clock: { after: () => assert.fail() },
    listWorkers: () => [],
    listUnplaced: () => [],
  })
  void new RelayPool({ metrics: registry, clock: systemClock, log: silentLog, reserveMemory: () => undefined })
  registerJobMetrics(registry)
  registerThreadMetric(registry)
  registerTrafficMetrics(registry)
  registerQuarantineMetrics(registry, () => [])
  registerBackupMetrics(registry, () => [])
  void new InstallationMonitor(registry, false)
  const check = { name: '', problem: () => undefined }
  const host = { client: undefined as never }
  const hostVersion = createHostVersionCheck(registry, host, { warn: () => {} })
  registerHealthMetrics(registry, { host: check, hostVersion, store: check, dataDir: '', steady: () => 0 })
  waitMetrics(registry)
  registerQueueMetrics(registry, () => 0)
  registerProcessMetrics(registry)
  return sorted(registry.metrics)
}

/** The per-cluster metrics, which use kube-apiserver's names. */
export async function ofClusters(): Promise<readonly Metric[]> {
  const registry = new Recorder()
  for (const Part of [
    RequestMetrics,
    AccessMetrics,
    AdmissionMetrics,
    FlowMetrics,
    WatchMetrics,
    AccountMetrics,
    ConversionMetrics,
  ])
    new Part(registry)
  registerEtcdFailures(registry)
  const own = new Set(ofProcess().map(({ name }) => name))
  const known = new Set(registry.metrics.map(({ name }) => name))
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  const page = await cluster.client.raw('GET', '/metrics')
  const read = [...page.matchAll(/^# HELP (\S+) (?:\[[A-Z]+\] )?(.*)$/gm)].flatMap(([, name, help]) => {
    if (own.has(name!) || known.has(name!)) return []
    const [, first = ''] = new RegExp(`^${name!}\\{(.*)\\} `, 'm').exec(page) ?? []
    return [{ name: name!, help: help!, labels: [...first.matchAll(/([a-z_]+)="/g)].map(([, label]) => label!) }]
  })
  return sorted([...registry.metrics, ...read])
}

const sorted = (metrics: readonly Metric[]): Metric[] => metrics.toSorted((a, b) => (a.name < b.name ? -1 : 1))
