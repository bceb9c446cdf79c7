/** The alert rules, run by promtool. monitoring.test.ts checks that a real manager has their series. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { renderObjects } from '../../src/install/objects.ts'
import { mergeSources, resolveOptions } from '../../src/install/values.ts'
import { MANAGER_SERVICE_NAME } from '../../src/manager/networking/installation.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { findPromtool } from '../support/prometheus.ts'

function renderRules(...set: string[]) {
  const options = resolveOptions(mergeSources({ set: ['prometheusRule.enabled=true', ...set] }))
  const objects = renderObjects(options, { namespace: 'here', version: '0.1.0', serves: () => true })
  return objects.find(({ kind }) => kind === 'PrometheusRule').spec.groups[0].rules
}

const RULES = { sqlite: renderRules(), postgres: renderRules('replicas=2,database.existingSecret=db') }

/** A key is a metric and its labels. A value is constant, or has promtool's notation with one sample a minute. */
type Series = Record<string, number | string>

const buildStatus = (phase: string, reason: string, value: number | string = 1, name = 'b'): Series => ({
  [`tenantry_virtual_cluster_status virtual_cluster="${name}" phase="${phase}" reason="${reason}"`]: value,
})
const BACKUP = 'tenantry_backup_failing virtual_cluster="a"'
const EXITS = 'tenantry_worker_exits_total worker="0" cause="Crash"'
const WORKER_UP = 'tenantry_worker_up worker="0"'
/** The time of promtool starts at 0. */
const YESTERDAY = -86_400

const COMMON = {
  up: 1,
  tenantry_host_reachable: 1,
  tenantry_data_volume_size_bytes: 100,
  tenantry_data_volume_available_bytes: 15,
  tenantry_memory_budget_bytes: 100,
  tenantry_memory_budget_used_bytes: 80,
  tenantry_memory_waiting_virtual_clusters: 0,
  tenantry_quarantined: 0,
  tenantry_suspected: 0,
  // This worker has restarted once, before the period of the test.
  [EXITS]: 1,
  [WORKER_UP]: 1,
  'tenantry_worker_up worker="starting"': '_x34 0 1',
  'tenantry_worker_up worker="retired"': '_x29 0 stale',
  tenantry_store_limit_bytes: 100,
  tenantry_store_used_bytes: 90,
  tenantry_orphaned_states: 0,
  tenantry_class_virtual_clusters_behind: 0,
  tenantry_blocked_deletions: 0,
  tenantry_store_restore_timestamp_seconds: YESTERDAY,
  tenantry_host_restore_timestamp_seconds: YESTERDAY,
  tenantry_settings_weakened_timestamp_seconds: YESTERDAY,
  [BACKUP]: 0,
  'tenantry_backup_failing virtual_cluster="deleted"': '0 stale',
  ...buildStatus('Running', 'Serving', 1, 'a'),
  ...buildStatus('Paused', 'Paused', 1, 'paused'),
  ...buildStatus('Sleeping', 'Sleeping', 1, 'sleeping'),
  ...buildStatus('Pausing', 'Pausing', '_x30 1+0x9', 'pausing'),
  ...buildStatus('Pending', '', '_x30 1+0x9', 'new'),
}
const HEALTHY = {
  sqlite: { ...COMMON, tenantry_store_writable: 1 },
  postgres: {
    ...COMMON,
    tenantry_replicas: 2,
    tenantry_replica_shards: 64,
    tenantry_replica_reaches_database: 1,
    tenantry_replica_reaches_host: 1,
  },
}

const FAULTS: [alert: string, fault: Series, onlyStore?: string][] = [
  ['ManagerDown', { up: 0 }],
  ['ReplicaMissing', { tenantry_replicas: 1 }, 'postgres'],
  ['ShardsUnassigned', { tenantry_replica_shards: 63 }, 'postgres'],
  ['DatabaseUnreachable', { tenantry_replica_reaches_database: 0 }, 'postgres'],
  ['HostUnreachable', { tenantry_replica_reaches_host: 0 }, 'postgres'],
  ['HostUnreachable', { tenantry_replica_reaches_host: 0, tenantry_host_reachable: 0 }, 'postgres'],
  ['HostUnreachable', { tenantry_host_reachable: 0 }],
  ['StoreNotWritable', { tenantry_store_writable: 0 }, 'sqlite'],
  ['VolumeAlmostFull', { tenantry_data_volume_available_bytes: 14 }],
  ['StateLost', buildStatus('Waiting', 'StateLost')],
  ['StateLost', buildStatus('Waiting', 'StateOutdated')],
  [
    'VirtualClusterNotServed',
    { ...buildStatus('Failed', 'Error', '1+0x30 stale'), ...buildStatus('Pending', '', '_x31 1+0x9') },
  ],
  ['VirtualClusterStuck', buildStatus('Pausing', 'Pausing')],
  ['DeletionBlocked', { tenantry_blocked_deletions: 1 }],
  ['SettingsWeakened', { tenantry_settings_weakened_timestamp_seconds: 60 }],
  ['StoreRestored', { tenantry_store_restore_timestamp_seconds: 60 }],
  ['HostRestored', { tenantry_host_restore_timestamp_seconds: 60 }],
  ['OrphanedData', { tenantry_orphaned_states: 1 }],
  ['MemoryBudgetHigh', { tenantry_memory_budget_used_bytes: 81 }],
  [
    'VirtualClustersWaiting',
    { tenantry_memory_waiting_virtual_clusters: 1, ...buildStatus('Waiting', 'InsufficientMemory') },
  ],
  ['WorkerExited', { [EXITS]: '0+0x10 1+0x24' }],
  ['WorkerDown', { [WORKER_UP]: 0 }],
  ['WorkerDown', { [WORKER_UP]: '0 0 1 '.repeat(12).trim() }],
  [
    'WorkerUnplaced',
    { 'tenantry_worker_unplaced_virtual_clusters worker="b"': 1, ...buildStatus('Waiting', 'InsufficientMemory') },
  ],
  ['VirtualClusterQuarantined', { tenantry_quarantined: 1 }],
  ['VirtualClusterSuspected', { tenantry_suspected: 1 }],
  ['ClassNotApplied', { tenantry_class_virtual_clusters_behind: 1 }],
  ['BackupFailing', { [BACKUP]: 1 }],
  ['BackupTurnedOff', { [BACKUP]: '0 stale' }],
  ['StoreAlmostFull', { tenantry_store_used_bytes: 91 }],
]

const buildTest = (series: Series, ...alerts: string[]) => ({
  interval: '1m',
  input_series: Object.entries(series).map(([key, value]) => {
    const [name, ...labels] = key.split(' ')
    return {
      series: `${name}{job="${MANAGER_SERVICE_NAME}",namespace="here",${labels.join()}}`,
      values: typeof value === 'number' ? `${value}+0x35` : value,
    }
  }),
  promql_expr_test: [
    {
      expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: '35m',
      exp_samples: alerts.map((alert) => ({ labels: `{alertname="Tenantry${alert}"}`, value: 1 })),
    },
    { expr: 'ALERTS{alertname=~"TenantryWorker.*",worker=""}', eval_time: '35m', exp_samples: [] },
  ],
})

const skip = skipWithout(findPromtool(), 'promtool', 'run "node scripts/promtool.ts"')

for (const [store, rules] of Object.entries(RULES))
  test(`each alert fires for its own fault and for no other, with ${store}`, { skip }, () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-alerts-'))
    const faults = FAULTS.filter(([, , only = store]) => only === store)
    const tests = [
      buildTest(HEALTHY[store]),
      ...faults.map(([alert, fault]) => buildTest({ ...HEALTHY[store], ...fault }, alert)),
    ]
    writeFileSync(join(directory.path, 'rules'), JSON.stringify({ groups: [{ name: 'tenantry', rules }] }))
    writeFileSync(
      join(directory.path, 'tests'),
      JSON.stringify({ rule_files: ['rules'], evaluation_interval: '5m', tests }),
    )
    const { status, stdout, stderr } = spawnSync(findPromtool(), ['test', 'rules', 'tests'], {
      cwd: directory.path,
      encoding: 'utf8',
    })
    assert.equal(status, 0, stdout + stderr)
  })

test('each alert has a fault, a row in the manual, and only metrics that the manager has', () => {
  const read = (page: string) => readFileSync(join(import.meta.dirname, '../../docs', page), 'utf8')
  const [manual, metrics] = [read('operations/monitoring.md'), read('reference/metrics.md')]
  for (const { alert, expr, annotations } of RULES.sqlite) {
    assert.ok(
      FAULTS.some(([name]) => alert === `Tenantry${name}`),
      alert,
    )
    assert.ok(manual.includes(`| \`${alert}\` | ${annotations.summary} |`), alert)
    for (const name of expr.match(/tenantry_\w+/g) ?? []) assert.ok(metrics.includes(`\`${name}\``), name)
  }
})

test('the advice of an alert names only the store in use', () => {
  for (const name of ['TenantryManagerDown', 'TenantryStateLost', 'TenantryStoreRestored']) {
    const findStores = (rules) => [
      ...new Set(rules.find(({ alert }) => alert === name).annotations.description.match(/volume|database/g)),
    ]
    assert.deepEqual([findStores(RULES.sqlite), findStores(RULES.postgres)], [['volume'], ['database']])
  }
})
